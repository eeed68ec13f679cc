/*
 * account - the system user that prepares the store and runs the node.
 *
 * A container's root may lack any capability: without CAP_DAC_OVERRIDE it
 * cannot read the files of Redis's user, and without CAP_KILL it cannot signal
 * that user's processes. So the store is prepared as the node's user. Nothing
 * here has an effect unless root has started the program.
 */
#ifndef WORKERS_LAUNCHER_ACCOUNT_H
#define WORKERS_LAUNCHER_ACCOUNT_H

#include <stdio.h>

#include "common/base/status.h"

struct translation;

/*
 * Like fopen() for reading. If root is denied, retries as the user "redis".
 */
FILE *account_open(const char *path);

/*
 * Becomes the owner of the store, or else of the volume, as far as the
 * capabilities allow. First gives that user a volume of root, and Redis's
 * files. Root stays the saved user.
 */
enum status account_assume(const struct translation *translation,
    const char *store, struct error *err) MUST_CHECK;

/* Gives up the saved user, in a child process. */
void account_drop_root(void);

/*
 * Becomes root again if root can reach the store. The server then reads its
 * files and switches the user itself.
 */
void account_restore_root(void);

#endif
