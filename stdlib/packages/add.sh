# Installs new packages. Their names come in place of the patterns.
task=install wanted=$patterns patterns=""
refresh
# A new package may need a later version of one that is excluded or held.
if [ -n "$patterns" ]; then
  case $manager in
  apt) apt_simulate install $wanted && touched=$planned ;;
  zypper) zypper_ask install --dry-run $wanted; zypper_check_plan; zypper_read ;;
  *)
    dnf_call --assumeno install $wanted
    search "^Transaction Summary" || give_up "$manager cannot plan the installation"
    dnf_read
    ;;
  esac
  for package in $touched; do
    package=${package#*/}
    is_excluded "$package" || continue
    absent=$(list_missing "$package") || exit 1
    [ -n "$absent" ] || fail "nothing was installed, because it would upgrade $package, which is excluded or held"
  done
fi
case $manager in
apt) apt_get -y --no-remove install $wanted ;;
zypper) zypper_call --no-refresh install $wanted || case $status in 102 | 103) ;; *) false ;; esac ;;
*) dnf_call -y install $wanted ;;
esac || give_up "$manager failed with status $status"
[ "$manager" = apt ] || check_scripts
missing=$(list_missing $wanted) || exit 1
[ -z "$missing" ] || fail "$manager reported success, but has not installed" $missing
