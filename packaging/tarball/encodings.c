/*
 * Linked into the tarball's kvctl, which has its own C library.
 *
 * That library must load the iconv modules beside it, and not the host's. It
 * reads GCONV_PATH once, at the first conversion. The variable is then restored
 * for the commands that kvctl starts.
 */
#include <iconv.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/auxv.h>

static void __attribute__((constructor)) use_own_modules(void)
{
	const char *previous = getenv("GCONV_PATH");
	char own[PATH_MAX];
	char modules[PATH_MAX + 8];

	snprintf(own, sizeof(own), "%s", (const char *)getauxval(AT_EXECFN));
	snprintf(modules, sizeof(modules), "%s/gconv", dirname(own));
	setenv("GCONV_PATH", modules, 1);
	/* This conversion is built in, so it loads no module. */
	iconv_close(iconv_open("UTF-8", "ASCII"));
	if (previous != NULL)
		setenv("GCONV_PATH", previous, 1);
	else
		unsetenv("GCONV_PATH");
}
