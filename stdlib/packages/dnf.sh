# dnf and yum would skip a mirror that fails, and wait for the lock without a limit. The host may have them print less.
dnf_call() {
  for name in $kept; do set -- "--exclude=$name" "$@"; done
  call "$manager" --setopt=skip_if_unavailable=0 "--setopt=*.skip_if_unavailable=0" --setopt=exit_on_lock=1 \
    --setopt=color=never --setopt=debuglevel=2 $options "$@"
}
dnf_refresh() {
  options=--setopt=best=0
  prepare_dnf
  dnf_call --refresh makecache || give_up "dnf cannot refresh its metadata"
  dnf_warnings
}
dnf_warnings() {
  keep_warnings "^(Last metadata|No security updates needed|Operation aborted|Updating and loading|Repositories loaded|Total size|After this)|[0-9]%.*[|]"
}
# Sets $listed to the names that have an update. Only recent versions of dnf 5 have JSON for that, and `repoquery`
# ignores version locks and priorities.
dnf_list() {
  case $generation in
  5) dnf_call -q check-upgrade --json "$@" || [ "$status" != 2 ] || dnf_call -q check-upgrade "$@" ;;
  *) dnf_call -q check-update "$@" ;;
  esac
  [ "$status" = 0 ] || [ "$status" = 100 ] || return 1
  listed=$(sed -n -e "s/^ \{1,6\}\"name\": *\"\([^\"]*\)\".*/\1/p" \
    -e "s/^\([^ ]*\)\.[a-z][a-z0-9_]*\( .*\)\{0,1\}\$/\1/p" "$said") || exit 1
}
dnf_offer() {
  dnf_list || give_up "$manager cannot list the updates"
  offered=$listed on_hold=""
  if [ "$generation" = 5 ]; then set -- "--setopt=disable_excludes=*"; else set -- --disableexcludes=all --disableplugin=versionlock; fi
  dnf_list "$@" || give_up "$manager cannot list the updates that are on hold"
  for name in $listed; do is_among "$name" $offered || on_hold="$on_hold $name"; done
  offered="$offered $on_hold"
  find_possible
}
dnf_security() { dnf_list --security && urgent=$listed; }
# Prints NAME ARCHITECTURE VERSION REPOSITORY for each package that a transaction installs, and NAME/OTHER if it replaces another. No
# version has a form of that for programs. A long name pushes the other cells to a line with more indentation.
dnf_rows() {
  awk "
    /^[^ ]/ { is_taken = /^(Installing|Upgrading|Updating|Downgrading)( .*(dependencies|packages))?:\$/; next }
    !is_taken || !NF { next }
    \$1 == \"replacing\" { print name \"/\" \$2; sub(/[.][^.]*\$/, \"\", \$2); print name \"/\" \$2; next }
    /^ [^ ]/ { name = \$1; count = 0 }
    { for (at = 1; at <= NF; at++) { cell[++count] = \$at; if (count == 4) { sub(/^0:/, \"\", cell[3]); print name, cell[2], cell[3], cell[4] } } }
  " "$said"
}
# The list of updates also has what cannot be installed, so only the transaction tells what is pending.
dnf_read() { rows=$(dnf_rows) && touched=$(echo "$rows" | sed "s/ .*//") || exit 1; }
dnf_try() {
  action=upgrade
  [ "$security" = no ] || action="upgrade --security"
  dnf_call --assumeno $action
  dnf_read
  if [ -n "$touched" ]; then
    grep -q "^Transaction Summary" "$said"
  else
    [ "$status" = 0 ] && grep -Eiq "^(Nothing to do|No packages (marked|needed) for|Packages skipped because)" "$said"
  fi || give_up "$manager cannot plan the upgrade"
}
dnf_plan() {
  narrow
  dnf_warnings
}
# The table has only the new versions. Of several kernels, rpm names the latest one last.
dnf_versions() {
  echo "$rows" | while read -r name architecture new source; do
    [ -n "$new" ] || continue
    old=$(rpm -q --qf "%{EVR} " "$name.$architecture" </dev/null) || old="- "
    old=${old% }
    echo "$name ${old##* } $new $source"
  done
}
dnf_install() {
  narrow
  dnf_call -y $action || give_up "$manager failed with status $status"
  check_scripts
}
dnf_plan_downgrade() {
  items=""
  for item in $wanted; do
    name=${item%%=*}
    items="$items ${name%.*}-${item#*=}.${name##*.}"
  done
  # Only `install` brings back a package that another has replaced.
  action=downgrade
  [ -z "$is_of_rollback" ] || action=install
  [ -z "$is_replaced" ] || [ "$manager" = yum ] || action="--setopt=obsoletes=0 install --allowerasing"
  # A version that is missing is no error for dnf.
  dnf_call --assumeno $action $items
  dnf_read
  for item in $wanted; do
    name=${item%%=*}
    is_among "${name%.*}" $touched || fail "$manager cannot install ${name%.*} ${item#*=}"
  done
  removed=$(awk "/^[^ ]/ { is_removed = /^Removing/ } is_removed && /^ [^ ]/ { print \$1 }" "$said") || exit 1
  for name in $removed; do
    case $added in *" $name."*) ;; *) fail "$manager would remove $name" ;; esac
  done
}
dnf_downgrade() {
  dnf_call -y $action $items || give_up "$manager failed with status $status"
  check_scripts
}
