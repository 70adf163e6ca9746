# Installs the plan. The last line of a failure says why.
task=install
refresh
# The folder of the upgrade may list the only versions that it is to install.
if [ -s "$QUORATE_FOLDER/expected" ]; then
  "${manager}_plan"
  versions=$("${manager}_versions") &&
    other=$(echo "$versions" | awk "NR == FNR { is_known[\$1 \$3]; next }
      NF && !(\$1 \$3 in is_known) { printf \" %s %s\", \$1, \$3 }" "$QUORATE_FOLDER/expected" -) || exit 1
  [ -z "$other" ] || fail "nothing was installed, because the repository has just changed; it now offers$other"
fi
note_for_rollback
"${manager}_install"
"${manager}_plan"
set -- $planned
[ "$#" = 0 ] || fail "$manager reported success, but these updates are still pending: $*"
