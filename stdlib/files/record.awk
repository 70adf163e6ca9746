# Reads the record of a run, and says what is left to take back.
#
# A record is the file /var/tmp/quorate-changes.RUN.NODE.UID. It only grows, and hosts keep it across releases. Each
# step has an entry, whose lines begin with its key. A path is absolute, after a dot; `%25` is `%`, `%0A` a line end and
# `%20` a blank.
#
#   KEY begin                 begins an entry; `adopted` begins one of an earlier run, which comes before all others
#   KEY at FOLDER DIGEST      where the old versions are, and the name of the note of the pending change
#   KEY item HOW PLACE PATH   HOW is `new`, `old`, or `old:COUNT` for a folder with so many entries. PLACE is where its
#                             old version is in FOLDER, or `-` for FOLDER itself. If only a mode and an owner have
#                             changed, HOW and PLACE are MODE:UID:GID, before and after
#   KEY left LISTING          a file, link or folder as the step has left it
#   KEY restored, KEY drop    the block has failed; its rollback is complete
#   KEY kept FOLDER           the commit has moved the old versions there, or has kept none (`-`)
#   - back KIND PATH          a rollback has taken this path back, or its `mode`
#   - open, - closed          a rollback has begun here; it has passed its check
#   - commands                the runbook has commands that nothing takes back
#   - account NAME            the run has also changed paths as this user
#   - order …                 a unit that the run has restarted or reloaded
#
# It reads `task`, and `only`, the beginning of the keys that count.
# `names` prints the paths to look at. `judge` also reads their listing, and prints the items, the newest first.
function name_after(count,  text) {
  text = $0
  while (count--) text = substr(text, index(text, " ") + 1)
  sub(/\/$/, "", text)
  gsub(/ /, "%20", text)
  return text
}
function parent(name) { sub(/\/[^\/]*$/, "", name); return name }
# Of a folder only its existence counts.
function describe(at) { return $at == "folder" ? $at : $at " " $(at + 1) " " $(at + 2) " " $(at + 3) " " $(at + 4) }
function is_covered(name) {
  for (; index(name, "/"); name = parent(name)) if (("path " name) in live) return 1
}
# Whether a later step has replaced or removed a path, or a folder above it.
function is_outdated(name, since) {
  for (; index(name, "/"); name = parent(name)) if (name in replaced && replaced[name] > since) return 1
}
function take_line(entry,  name, kind) {
  tick++
  if ($2 == "back") { delete live[$3 " " $4]; return }
  if ($2 == "left") { name = name_after(7); expected[name] = describe(3); seen[name] = tick; return }
  kind = $3 ~ /^[0-9]/ ? "mode" : "path"
  if (kind == "path") replaced[$5] = tick; else { mode[$5] = $4; mode_seen[$5] = tick }
  # The oldest change of a path has the version from before the run.
  if (is_covered($5) || (kind " " $5) in live) return
  live[kind " " $5] = ++items
  item_kind[items] = kind; how[items] = $3; inside[items] = $4; path[items] = $5; item_entry[items] = entry
}
function is_live(at,  name) { name = item_kind[at] " " path[at]; return name in live && live[name] == at }
function compare(name,  differs) {
  differs = (name in expected ? expected[name] : "") != (name in found ? found[name] : "")
  for (; index(name, "/"); name = parent(name)) if (("path " name) in live) { count[name]++; if (differs) changed[name] }
}
function print_item(at,  name, state, phase) {
  name = path[at]
  state = name in changed ? "changed" : "same"
  if (how[at] == "new" && !(name in found)) state = "absent"
  if (item_kind[at] == "mode") { state = "same"; inside[at] = mode[name] }
  if (is_covered(parent(name)) || (item_kind[at] == "mode" && is_outdated(name, mode_seen[name]))) state = "hidden"
  # A service may still use a new folder, such as a release. What it might read as configuration must go before its restart.
  phase = how[at] == "new" && name in expected && expected[name] == "folder" && name !~ /^[.]\/etc\// ? "last" : "first"
  print "item", state, phase, how[at], count[name] + 0, item_entry[at], inside[at], folder[item_entry[at]], name
}
FILENAME != ARGV[1] { if (NF > 5) found[name_after(5)] = describe(1); next }
$1 == "-" && $2 == "back" { line[++newest, 1] = $0; lines[newest] = 1 }
$1 == "-" && $2 == "open" { is_open = 1 }
$1 == "-" && $2 == "closed" { is_open = 0; is_closed = 1; for (entry in restored) dropped[entry] }
$2 == "begin" || $2 == "adopted" {
  # A step that was repeated.
  if ($1 in current) dropped[current[$1]]
  current[$1] = $2 == "begin" ? ++newest : --oldest
  key[current[$1]] = $1
  folder[current[$1]] = "-"
}
!($1 in current) { next }
{ entry = current[$1] }
$2 == "at" { folder[entry] = $3; digest[entry] = $4 }
$2 == "item" || $2 == "left" { line[entry, ++lines[entry]] = $0 }
$2 == "restored" { restored[entry] }
$2 == "kept" { folder[entry] = $3 }
$2 == "drop" || ($2 == "kept" && entry in restored) { dropped[entry] }
$2 == "kept" || $2 == "drop" { delete current[$1] }
END {
  for (entry = oldest + 0; entry <= newest; entry++) {
    if (entry in dropped) continue
    # The service may still run what was restored.
    if (entry in restored) is_open = 1
    else for (at = 1; at <= lines[entry]; at++) { $0 = line[entry, at]; take_line(entry) }
  }
  for (name in seen) if (is_outdated(name, seen[name])) delete expected[name]
  for (name in expected) if (is_covered(name)) wanted[name]
  for (at = 1; at <= items; at++) if (is_live(at) && item_kind[at] == "path") wanted[path[at]]
  if (task == "names") {
    for (name in wanted) { gsub(/%20/, " ", name); print "- - -", name }
    exit
  }
  for (name in wanted) compare(name)
  for (at = items; at > 0; at--) {
    if (!is_live(at)) continue
    if (how[at] != "new") has_old[item_entry[at]]
    if (substr(key[item_entry[at]], 1, length(only)) == only) print_item(at)
  }
  for (name in current) {
    entry = current[name]
    if (digest[entry] != "" && !(entry in has_old)) print "pending", name, digest[entry], folder[entry]
  }
  if (is_open) print "open"
  if (is_closed) print "closed"
}
