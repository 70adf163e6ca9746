apt_get() { call apt-get -c "$work/apt.conf" "$@"; }
apt_refresh() {
  export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 APT_LISTCHANGES_FRONTEND=none UCF_FORCE_CONFFOLD=1
  paths=$(apt-config shell lists Dir::State::Lists/d preferences Dir::Etc::Preferences/f archives Dir::Cache::Archives/d) || fail "apt cannot read its configuration"
  eval "$paths"
  # apt reads this after the configuration of the host, which may have it print in another way.
  # Nobody could answer a script that finds a terminal, and a name is no regular expression.
  printf "%s\n" "DPkg::Use-Pty 0;" "APT::Cmd::Pattern-Only 1;" \
    "DPkg::Options { \"--force-confdef\"; \"--force-confold\"; };" "quiet 1;" "APT::Color 0;" \
    "APT::Output-Version 0;" "APT::Get::Show-Versions 0;" "APT::Get::List-Columns 0;" >"$work/apt.conf" || exit 1
  if [ "$task" = look ]; then
    # apt fetches as the user _apt. The copy spares the mirror the lists that have not changed.
    chmod 755 "$work" && mkdir -p "$work/lists/partial" "$work/cache/archives/partial" || exit 1
    find "$lists" -maxdepth 1 -type f ! -name lock -exec cp -p -t "$work/lists" {} + 2>/dev/null
    printf "%s\n" "Dir::State::Lists \"$work/lists\";" "Dir::Cache \"$work/cache\";" \
      "Dir::Cache::pkgcache pkgcache.bin;" "#clear APT::Update::Pre-Invoke;" "#clear APT::Update::Post-Invoke;" \
      "#clear APT::Update::Post-Invoke-Success;" >>"$work/apt.conf" || exit 1
  fi
  # Before version 2.1.16, apt only warns of a mirror that fails.
  apt_get -o APT::Update::Error-Mode=any update && ! search "^W: Failed to fetch" ||
    give_up "apt cannot refresh its lists"
  keep_warnings "^W: Download is performed unsandboxed"
  grep -Eq "^(Hit|Get)" "$said" || fail "apt has no package sources"
}
# Sets $broken to the packages whose installation was begun and not finished, and $on_hold.
apt_audit() {
  states=$(dpkg-query -W -f "\${Status} \${Package}\n") || fail "dpkg cannot read its database"
  broken=$(echo "$states" | sed -E "/ ok (installed|not-installed|config-files) /d; s/.* //") &&
    on_hold=$(echo "$states" | sed -n "s/^hold .* //p") || exit 1
}
apt_simulate() {
  apt_get -s --no-remove "$@" && grep -Eq "^[0-9]+ upgraded, " "$said" || give_up "apt cannot plan the upgrade"
  planned=$(sed -n "s/^Inst \([^ ]*\) .*/\1/p" "$said") || exit 1
}
apt_add_offers() {
  apt_simulate "$@" --ignore-hold ${broken:+-f} upgrade --with-new-pkgs
  offered="$offered $(sed -n -e "s/^Inst \([^ ]*\) \[.*/\1/p" -e "/have been kept back/,/^[^ ]/s/^  //p" \
    -e "/deferred due to phasing/,/^[^ ]/s/^  //p" "$said")" || exit 1
}
apt_offer() {
  apt_audit
  offered=""
  # apt does not mention an update that a pin rules out.
  apt_add_offers -o Dir::Etc::Preferences=/dev/null -o Dir::Etc::PreferencesParts=/dev/null
  apt_add_offers
  possible=$planned possible_fixes=$planned
}
# The first pin that fits a version counts, so ours go before those of the host.
apt_pin() {
  names=$(apt-cache -c "$work/apt.conf" pkgnames) && foreign=$(dpkg --print-foreign-architectures) ||
    fail "apt cannot list its packages"
  for name in $names; do
    is_excluded "$name" || continue
    for architecture in "" $foreign; do
      printf "Package: %s\nPin: version *\nPin-Priority: -1\n\n" "$name${architecture:+:$architecture}" || exit 1
    done
  done >"$work/preferences" || exit 1
  [ ! -e "$preferences" ] || cat "$preferences" >>"$work/preferences" || exit 1
  echo "Dir::Etc::Preferences \"$work/preferences\";" >>"$work/apt.conf" || exit 1
}
# Reads `apt-cache policy`. A fix also counts if a later version from another suite has superseded it.
apt_fixed() {
  while IFS= read -r line; do
    case $line in
    [!\ ]*:) name=${line%:} is_newer=yes ;;
    " *** "* | "  Installed: (none)") is_newer="" ;;
    *" "*-security/*" Packages" | *" "*/updates/*" Packages") [ -z "$is_newer" ] || echo "$name" ;;
    esac
  done | sort -u
}
apt_security() { apt-cache -c "$work/apt.conf" policy "$@" >"$said" && urgent=$(apt_fixed <"$said"); }
apt_plan() {
  [ -z "$patterns" ] || [ -e "$work/preferences" ] || apt_pin
  apt_audit
  fixed=""
  action="${broken:+-f} upgrade --with-new-pkgs"
  apt_simulate $action
  # A pin above 1000 asks for a downgrade, and apt would then refuse the whole upgrade.
  lower=$(sed -n "/will be DOWNGRADED/,/^[^ ]/s/^  //p" "$said") || exit 1
  if [ -n "$lower" ]; then
    for name in $lower; do patterns="$patterns ${name%%:*}"; done
    apt_pin
    apt_simulate $action
  fi
  keep_warnings "^\$"
  if [ "$security" = yes ]; then
    apt-cache -c "$work/apt.conf" policy >"$said" && grep -Eq "(-security|/updates)/[^ ]* [^ ]* Packages" "$said" ||
      fail "apt has no source of security updates, such as bookworm-security"
    urgent=""
    [ -z "$planned" ] || apt_security $planned || fail "apt cannot determine which repositories the updates come from"
    fixed=$urgent
    action="${broken:+-f} install --only-upgrade $fixed"
    apt_simulate $action
  fi
  for name in $planned; do
    ! is_excluded "$name" || fail "apt cannot exclude $name from the upgrade"
  done
  planned="$planned $broken"
}
# The source is the last one in "(2 Debian-Security:12/stable-security, Debian:12.5/stable [all])", without its version.
apt_versions() {
  sed -n -E -e "s/^Inst ([^ ]+) [(]/Inst \1 [-] (/" -e "s/^Inst ([^ ]+) .([^] ]+). [(]([^ )]+)([^[)]*).*/\1 \2 \3 \4/; t found" -e d -e ":found" \
    -e "s/^([^ ]+ [^ ]+ [^ ]+) +(.*, )?([^ :]*)(:[^/]*)?([^ ]*).*/\1 \3\5/p" "$said"
}
apt_install() {
  # If this fails, the upgrade may still bring a version that works.
  call dpkg --force-confdef --force-confold --configure -a
  apt_plan
  # `install` takes every package that it is given for one that the user wants to keep.
  automatic=""
  [ -z "$fixed" ] || automatic=$(apt-mark showauto $fixed) || fail "apt-mark cannot list the automatically installed packages"
  apt_get -y --no-remove $action
  [ -z "$automatic" ] || apt-mark auto $automatic || fail "apt-mark cannot restore the automatically installed status of the packages"
  [ "$status" = 0 ] || give_up "apt-get failed with status $status"
}
# A mirror drops old versions, but the host may still have the file. Sets $file to that of NAME=VERSION, if any.
apt_find_cached() {
  name=${1%%=*} version=$(echo "${1#*=}" | sed "s/:/%3a/") || exit 1
  case $name in *:*) stem=${name%:*}_${version}_${name#*:} ;; *) stem="${name}_${version}_*" ;; esac
  file=$(find "$archives" -maxdepth 1 -name "$stem.deb" 2>/dev/null | sed -n 1p)
}
# Sets $irreversible to the packages in $versions whose installed version could not be installed again.
apt_find_irreversible() {
  replaced=$(echo "$versions" | awk "NF && \$2 != \"-\" { print \$1 \"=\" \$2 }") || exit 1
  [ -n "$replaced" ] || return 0
  names=$(for item in $replaced; do echo "${item%%=*}"; done)
  apt-cache -c "$work/apt.conf" madison $names >"$said" || fail "apt cannot list the versions in its repositories"
  available=$(awk "/ Packages\$/ { printf \" %s=%s \", \$1, \$3 }" "$said") || exit 1
  for item in $replaced; do
    case $available in *" $item "*) continue ;; esac
    apt_find_cached "$item"
    [ -n "$file" ] || irreversible="$irreversible $name"
  done
}
apt_plan_downgrade() {
  items="" names=""
  for item in $wanted; do
    apt_find_cached "$item"
    items="$items ${file:-$item}" names="$names $name"
  done
  apt_get -s --allow-downgrades install $items || { search "^E: " && echo "$found" >"$said"; give_up "apt"; }
  removed=$(sed -n "s/^Remv \([^ :]*\).*/\1/p" "$said") || exit 1
  for name in $removed; do
    is_among "$name" $added || fail "apt would remove $name"
  done
}
apt_downgrade() {
  automatic=$(apt-mark showauto $names) || fail "apt-mark cannot list the automatically installed packages"
  apt_get -y --allow-downgrades install $items
  [ -z "$automatic" ] || apt-mark auto $automatic || fail "apt-mark cannot restore the automatically installed status of the packages"
  [ "$status" = 0 ] || give_up "apt-get failed with status $status"
}
