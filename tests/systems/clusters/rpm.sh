# shellcheck shell=bash disable=SC2034,SC2154,SC2115,SC2119,SC2120 # `bed` and `distributions` share these; they run on hosts
# Hosts whose packages belong to dnf (dnf1, dnf2), zypper (suse1, suse2) or apt (apt1). Each has a repository of its own in
# /srv/repository, and runs `app` from a package. Their uname names the kernel that was newest at the boot.
hosts=(dnf1 dnf2 suse1 suse2 apt1)
files=(/usr/local/share/app.py)
module=systemd
console=yes

address() {
    case $1 in
    dnf*) echo "10.77.0.${1#dnf}" ;;
    suse*) echo "10.77.0.1${1#suse}" ;;
    apt*) echo "10.77.0.2${1#apt}" ;;
    esac
}

before_boot() { echo 2 >"$BED/off"; }

configure() {
    [[ $name == apt* ]] || rm /usr/bin/apt-get
    mkdir -p /etc/rpm /etc/yum.repos.d /etc/zypp/repos.d /etc/dnf/vars /boot
    # Debian keeps rpm's database in root's home.
    echo '%_dbpath /var/lib/rpm' >/etc/rpm/macros
    rm -f /usr/lib/python3/dist-packages/dnf-plugins/local.py /usr/lib/*/libdnf5/plugins/local.so /etc/dnf/libdnf5-plugins/local.conf
    rpm --initdb
    echo 1 >/etc/dnf/vars/releasever
    if [[ $name == dnf* ]]; then
        rm /usr/bin/zypper
        [ -e /usr/bin/dnf ] || ln -s dnf5 /usr/bin/dnf
    fi
    mv /usr/bin/uname /usr/local/bin/real-uname
    install /dev/stdin /usr/bin/uname <<'END'
#!/bin/bash
[ "$*" = -r ] && exec cat /run/kernel
exec -a uname /usr/local/bin/real-uname "$@"
END
    printf '%s\n' '[Service]' Type=oneshot "ExecStart=sh -c 'ls /boot | sed -n s/^vmlinuz-//p | grep -v debug | sort -V | tail -n 1 >/run/kernel'" \
        '[Install]' WantedBy=multi-user.target >/etc/systemd/system/kernel.service
    printf '%s\n' '[Service]' ExecStart=/usr/bin/app '[Install]' WantedBy=multi-user.target >/etc/systemd/system/app.service
    echo greeting=old >/etc/app.conf
    systemctl enable kernel app
    reset_packages
}

healthy() { timeout 2 bash -c 'exec 3<>/dev/tcp/127.0.0.1/8080 && echo GET / >&3 && cat <&3'; }

# package NAME VERSION [LINE…]: the lines go into its specification, before the sections.
package() {
    local spec=/tmp/$1-$2.spec line
    {
        printf '%s\n' "Name: $1" "Version: $2" 'Release: 1' 'Summary: a test' 'License: none' 'BuildArch: noarch' 'AutoReqProv: no'
        for line in "${@:3}"; do [[ $line == %* ]] || echo "$line"; done
        echo %description
        for line in "${@:3}"; do [[ $line != %* ]] || echo "$line"; done
        [[ "${*:3}" == *%files* ]] || echo %files
    } >"$spec"
    rpmbuild --quiet -bb --define '_rpmdir /srv/repository' --define '__os_install_post %{nil}' \
        --define '_rpmfilename %%{NAME}-%%{VERSION}.rpm' "$spec"
}

# script SECTION COMMAND: no package provides /bin/sh here, so Lua calls it.
script() { printf '%%%s -p <lua>\nif not os.execute([[%s]]) then error("the script has failed") end' "$1" "$2"; }

# app VERSION [broken]
app() {
    local edit=
    [ -z "${2:-}" ] || edit='s/^import os$/import no_such_library/'
    package app "$1" "$(script post 'systemctl try-restart app || true')" \
        $'%install\n'"mkdir -p %{buildroot}/usr/bin; sed '$edit' /usr/local/share/app.py >%{buildroot}/usr/bin/app" \
        $'%files\n%attr(755,root,root) /usr/bin/app'
}

# kernel VERSION [COMMAND]: the command makes its initramfs.
kernel() {
    local release=$1.0-1.el9.x86_64
    package kernel-core "$1" 'Provides: installonlypkg(kernel)' 'Provides: multiversion(kernel)' \
        "$(script posttrans "${2:-echo image >/boot/initramfs-$release.img}")" \
        $'%install\n'"install -D /dev/null %{buildroot}/boot/vmlinuz-$release" $'%files\n'"/boot/vmlinuz-$release"
}

# publish [NAME-VERSION[:FLAG]…]: these are security updates. A flag is `restart` or `reboot`.
publish() (
    cd /srv/repository || exit
    rm -rf repodata
    createrepo_c --quiet --general-compress-type=gz .
    for fix; do
        file=${fix%:*}
        echo "<update from=\"bed\" status=\"stable\" type=\"security\" version=\"1\"><id>fix-${file%-*}</id><title>a fix</title>"
        echo '<issued date="1700000000"/><description>a fix</description><pkglist><collection>'
        echo "<package name=\"${file%-*}\" epoch=\"0\" version=\"${file##*-}\" release=\"1\" arch=\"noarch\"><filename>$file.rpm</filename>"
        [ "$file" = "$fix" ] || echo "<${fix#*:}_suggested>True</${fix#*:}_suggested>"
        echo '</package></collection></pkglist></update>'
    done | sed -e '1i <updates>' -e '$a </updates>' >/tmp/updateinfo.xml
    [ $# = 0 ] || modifyrepo_c --compress-type=gz /tmp/updateinfo.xml repodata
)

# Version 1 of every package, and no update.
reset_packages() {
    [ ! -e /srv/daemons ] || xargs systemctl disable --quiet </srv/daemons
    dpkg-query -Wf '${Package}\n' 'q-*' 2>/dev/null | xargs -r dpkg --purge --force-all
    rm -f /srv/daemons /etc/dnf/versionlock.toml /etc/apt/{preferences.d,apt.conf.d}/q*
    rpm -qa | xargs -r rpm -e --nodeps --noscripts
    rm -rf /srv/repository /boot/* /etc/{yum.repos.d,zypp/repos.d,needrestart/conf.d}/* /etc/zypp/{locks,zypp.conf.d} \
        /run/reboot-needed /var/tmp/quorate-* /var/cache/{zypp,dnf,libdnf5}
    mkdir /srv/repository
    printf '%s\n' '[base]' name=base baseurl=file:///srv/repository gpgcheck=0 enabled=1 |
        tee /etc/yum.repos.d/base.repo >/etc/zypp/repos.d/base.repo
    printf '%s\n' '[main]' enabled=1 locklist=/etc/dnf/locks | install -D -m 644 /dev/stdin /etc/dnf/plugins/versionlock.conf
    : >/etc/dnf/locks
    printf '%s\n' '[main]' best=True >/etc/dnf/dnf.conf
    printf '%s\n' '[main]' 'multiversion = provides:multiversion(kernel)' >/etc/zypp/zypp.conf
    if [ -d /srv/first ]; then
        cp /srv/first/* /srv/repository
    else
        app 1
        kernel 1
        package lib 1
        package tool 1 'Requires: lib = 1'
        package fix 1
        # zypper insists on it.
        package glibc 1
        cp -r /srv/repository /srv/first
    fi
    rpm -i /srv/repository/*.rpm
    publish
    systemctl reset-failed
    systemctl restart kernel app
}

installed() { rpm -qa --qf '%{NAME}-%{VERSION}\n' | grep -v gpg-pubkey | sort | xargs; }

# deb SUITE NAME VERSION [FIELD]
deb() (
    mkdir -p "/srv/repository/dists/$1/main/binary-all" /tmp/deb/DEBIAN
    cd /srv/repository || exit
    printf '%s\n' "Package: $2" "Version: $3" 'Architecture: all' 'Maintainer: bed' 'Description: a test' "${@:4}" >/tmp/deb/DEBIAN/control
    dpkg-deb -Znone --build /tmp/deb "$2_$3.deb" >/dev/null
    list=dists/$1/main/binary-all/Packages
    cat /tmp/deb/DEBIAN/control - >>"$list" <<<"Filename: $2_$3.deb
Size: $(stat -c %s "$2_$3.deb")
SHA256: $(sha256sum <"$2_$3.deb" | cut -c -64)
"
    printf '%s\n' 'Origin: Ubuntu' "Suite: $1" "Date: $(date -Ru)" 'Architectures: all' 'Components: main' SHA256: \
        " $(sha256sum <"$list" | cut -c -64) $(stat -c %s "$list") main/binary-all/Packages" >"dists/$1/Release"
    for suite in dists/*; do echo "deb [trusted=yes arch=all] copy:/srv/repository ${suite#*/} main"; done >/etc/apt/sources.list
    rm -r /tmp/deb
)

debs() { dpkg-query -Wf '${Package}-${Version}\n' 'q-*' | xargs; }

# old_daemon UNIT [LINE]: a service whose program has been replaced since its start.
old_daemon() {
    cp /usr/bin/sleep "/usr/bin/q-$1"
    printf '%s\n' '[Service]' Type=exec "ExecStart=/usr/bin/q-$1 infinity" "${@:2}" '[Install]' WantedBy=multi-user.target \
        >"/etc/systemd/system/$1.service"
    echo "$1" >>/srv/daemons
    systemctl enable --quiet --now "$1"
    cp --remove-destination /usr/bin/sleep "/usr/bin/q-$1"
}
