/*
 * The tarball's bin/kvctl, a static program that starts the real kvctl.
 *
 * iconv's modules need a shared C library, so lib/kvctl has kvctl with its
 * shared libraries and their loader. A program can name its loader only by an
 * absolute path, so this one runs the loader explicitly. It sets no variable,
 * since the commands that kvctl starts would inherit that.
 */
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sysexits.h>
#include <unistd.h>

#define LOADER_WORDS 6

int
main(int count, char **words)
{
	char own[PATH_MAX];
	const char *folder;
	char loader[PATH_MAX + 32];
	char program[PATH_MAX + 32];
	char **command = calloc(LOADER_WORDS + (size_t)count, sizeof(*command));

	/* Unlike /proc/self/exe, this also works without /proc. */
	if (command == NULL ||
	    realpath((const char *)getauxval(AT_EXECFN), own) == NULL) {
		perror("kvctl: cannot find its own file");
		free(command);
		return EX_OSERR;
	}
	folder = dirname(own);
	/* Both files are named kvctl, for ps and pkill. */
	snprintf(
	    loader, sizeof(loader), "%s/../lib/kvctl/loader/kvctl", folder);
	snprintf(program, sizeof(program), "%s/../lib/kvctl/kvctl", folder);
	/* The loader would split a literal path at each colon. */
	memcpy(command,
	    (char *[LOADER_WORDS]){loader, "--library-path", "$ORIGIN",
		"--argv0", words[0], program},
	    LOADER_WORDS * sizeof(*command));
	memcpy(command + LOADER_WORDS, words + 1,
	    (size_t)count * sizeof(*command));
	execv(loader, command);
	fprintf(stderr,
	    "kvctl: cannot run %s: %s; keep the tarball's bin and lib side by "
	    "side, and link to bin/kvctl instead of copying it\n",
	    loader, strerror(errno));
	free(command);
	return EX_OSFILE;
}
