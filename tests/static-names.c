/* Part of the static program that `tests/package` builds.
 *
 * A static glibc still loads the plug-ins that /etc/nsswitch.conf names, such as sss or myhostname, and crashes in those
 * of another glibc. So this program uses only the sources that are built in. */
#include <nss.h>

__attribute__((constructor)) static void use_built_in_sources(void) {
    __nss_configure_lookup("passwd", "files");
    __nss_configure_lookup("group", "files");
    __nss_configure_lookup("services", "files");
    __nss_configure_lookup("hosts", "files dns");
}
