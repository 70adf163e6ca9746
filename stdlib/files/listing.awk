# The awk program behind folders.sh.
#
# Reads  `task`: list, plain, narrow or compare; `length_of_hash`; `user`, `group` and `trusts`; and from the environment
#        `owner` and `target`.
function keep(  field) {
  sub(/\/$/, "", name)
  sub(/\*$/, "", head)
  if (split(head, field, " ") == 1) hash[name] = field[1]
  if (field[1] != "is") return
  kind[name] = field[2] ~ /^8/ ? "file" : field[2] ~ /^4/ ? "folder" : field[2] ~ /^a/ ? "link" : "special"
  mode[name] = field[3]
  ids[name] = field[4] " " field[5]
}
function escape(text) { gsub(/%/, "%25", text); return text }
function unescape(text,  at, letter, plain) {
  while ((at = index(text, "\\")) > 0) {
    letter = substr(text, at + 1, 1)
    plain = plain substr(text, 1, at - 1) (letter == "n" ? "%0A" : letter == "r" ? "\r" : letter)
    text = substr(text, at + 2)
  }
  return plain text
}
function rest() { return substr($0, index($0, " ./") + 1) }
function has(mode, place, bit) { return int(int(mode / place) % 10 / bit) % 2 }
# The mode of a source, less what would open a file with the old mode to somebody new.
function narrow(new, old,  place, result) {
  result = int(new / 1000) * 1000
  for (place = 1; place <= 100; place *= 10) {
    if (has(new, place, 4) && has(old, place, 4)) result += 4 * place
    if (has(new, place, 2) && has(old, place, 2)) result += 2 * place
    if (has(new, place, 1) && (has(old, place, 4) || has(old, place, 1))) result += place
  }
  return result
}
function add(what) { change = change (change == "" ? "" : ", ") what }
function report(name,  at, above) {
  for (at = 2; at < length(name); at++) {
    above = substr(name, 1, at)
    if (substr(name, at, 1) == "/" && !sent[above]++) print "+folder - - " above
  }
  sent[name]++
  print "+" $0
  if (inside != "" && index(name, inside) == 1) return
  if ($1 == "folder") inside = name
  gsub(/%0A|[\001-\037]/, "?", name)
  gsub(/%25/, "%", name)
  if (++changes <= 1000) print "!" ENVIRON["target"] substr(name, 2) ": " change
}
task == "list" && !index($0, ".//.") { name = name "%0A" escape($0) }
task == "list" && index($0, ".//.") {
  keep()
  head = substr($0, 1, index($0, ".//.") - 1)
  name = escape(substr($0, length(head) + 4))
  if (sub(/^\\/, "", head)) name = unescape(name)
}
task == "narrow" && is_wanted { print narrow($1, mode[++wanted]) }
task == "narrow" && !is_wanted { mode[NR] = $1; is_wanted = $1 == "=" }
task == "plain" && NF { print $1, $2, ($3 == "-" ? "-" : length_of_hash ? substr($3, 1, length_of_hash) : "?"), rest() }
task == "compare" && is_wanted {
  name = rest()
  change = ""
  other = $1 == "folder" ? substr(name, 1, length(name) - 1) : name "/"
  if (other in kind) add("cannot replace a file with a folder, or a folder with a file")
  else if (!(name in kind)) add("new " $1 ($1 == "file" ? ", mode " narrow($2, 755) : ""))
  else if (kind[name] != $1) add("a " $1 " replaces a " kind[name] (kind[name] == "special" ? " file" : ""))
  else if ($1 != "folder") {
    if (!trusts && index(hash[name], $3) != 1) add($3 == "?" ? "may differ" : $1 == "link" ? "link gets a new target" : "existing file gets new content")
    if ($1 == "file" && mode[name] + 0 != narrow($2, mode[name])) add("mode " mode[name] " -> " narrow($2, mode[name]))
    split(ids[name], id, " ")
    if (user != "" && user != id[1] || group != "" && group != id[2]) add("owner " id[1] ":" id[2] " -> " ENVIRON["owner"])
  }
  if (change != "") report(name)
  next
}
task == "compare" && $0 == "=" { is_wanted = 1 }
task == "compare" && NF > 5 { name = rest(); kind[name] = $1; mode[name] = $2; hash[name] = $3; ids[name] = $4 " " $5 }
END {
  if (changes > 1000) print "!and " (changes - 1000) " more"
  if (task != "list") exit
  keep()
  for (name in kind) {
    is_file = kind[name] == "file"
    print kind[name], (is_file ? mode[name] : "-"), (name in hash ? hash[name] : is_file ? "unread" : "-"), ids[name],
      name (kind[name] == "folder" ? "/" : "")
  }
}
