/*
 * Linked into the programs of the tarball, which have their own C library.
 *
 * That library would load the host's name service modules as /etc/nsswitch.conf
 * specifies. Each of them needs the host's C library, and two C libraries
 * cannot coexist in one process. The built-in lookups are sufficient.
 */
#include <nss.h>

static void __attribute__((constructor)) look_up_without_modules(void)
{
	(void)__nss_configure_lookup("hosts", "files dns");
	(void)__nss_configure_lookup("passwd", "files");
	(void)__nss_configure_lookup("group", "files");
}
