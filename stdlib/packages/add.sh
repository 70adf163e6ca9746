# Installs new packages. Their names come in place of the patterns.
task=install wanted=$patterns patterns=""
refresh
case $manager in
apt) apt_get -y --no-remove install $wanted ;;
zypper) zypper_call --no-refresh install $wanted || case $status in 102 | 103) ;; *) false ;; esac ;;
*) dnf_call -y install $wanted ;;
esac || give_up "$manager failed with status $status"
[ "$manager" = apt ] || check_scripts
missing=$(list_missing $wanted) || exit 1
[ -z "$missing" ] || fail "$manager reported success, but has not installed" $missing
