# Prints those of its arguments that are not installed. A package that provides the name counts.
list_missing() {
  for name; do
    case $name in "" | -* | *[!A-Za-z0-9+.:=~_-]*) fail "\"$name\" is not the name of a package" ;; esac
    if [ "$manager" != apt ]; then
      rpm -q --quiet "$name" || rpm -q --quiet --whatprovides "$name" || echo "$name"
      continue
    fi
    state=$(dpkg-query -W -f "<\${db:Status-Status}>" "$name" 2>/dev/null) || [ "$?" = 1 ] || fail "dpkg cannot read its database"
    case $state in *"<installed>"*) continue ;; esac
    planned=$(apt-get -s install "$name" 2>/dev/null) || planned="Inst "
    case $planned in *"Inst "* | *"Conf "*) echo "$name" ;; esac
  done
}
