#include "common/protocols/rdb/redis_guard.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/os/path.h"

/* Volumes store this text: workers/launcher/FORMAT.md. */
static void
format_target(char out[PATH_BYTES_MAX], const char *path, const char *name)
{
	snprintf(out, PATH_BYTES_MAX, "%s/first-run-kvctl-export-%s",
	    basename(path), basename(name));
}

enum status
redis_guard_create(const char *path, const char *export_name, struct error *err)
{
	char target[PATH_BYTES_MAX];

	format_target(target, path, export_name);
	return symlink(target, path) == 0 || errno == EEXIST
	    ? STATUS_OK
	    : error_set_errno(err, errno, "create the link %.150s", path);
}

bool
redis_guard_awaits(const char *path, const char *export_name)
{
	char expected[PATH_BYTES_MAX];
	char target[PATH_BYTES_MAX] = "";

	format_target(expected, path, export_name);
	return readlink(path, target, sizeof(target) - 1) > 0 &&
	    strcmp(target, expected) == 0;
}
