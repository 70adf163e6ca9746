# Prints those of its arguments that are not installed. A package that provides the name counts.
list_missing() {
  for name; do
    case $name in "" | -* | *[!A-Za-z0-9+.:=~_-]*) fail "\"$name\" is not the name of a package" ;; esac
    if [ "$manager" != apt ]; then
      rpm -q --quiet "$name" || rpm -q --quiet --whatprovides "$name" || echo "$name"
      continue
    fi
    state=$(dpkg-query -W -f "<\${db:Status-Status}>=\${Version}=" "${name%%=*}" 2>/dev/null) || [ "$?" = 1 ] ||
      fail "dpkg cannot read its database"
    case $name in *=*) version=${name#*=}= ;; *) version="" ;; esac
    case $state in *"<installed>=$version"*) continue ;; esac
    is_provided "$name" || echo "$name"
  done
}
is_provided() {
  providers=$(dpkg-query -W -f "\${db:Status-Status}: \${Provides},\n") || fail "dpkg cannot read its database"
  while read -r line; do
    case $line in installed:*" $1,"* | installed:*" $1 ("*) return 0 ;; esac
  done <<END
$providers
END
  return 1
}
