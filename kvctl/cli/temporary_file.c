#include "kvctl/cli/temporary_file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/base/mem.h"
#include "common/base/spill.h"
#include "common/os/file.h"
#include "common/os/path.h"

const char *
temporary_directory(void)
{
	const char *chosen = getenv("TMPDIR");

	if (chosen != NULL && chosen[0] != '\0')
		return chosen;
	/* /tmp is often in memory. */
	if (access("/var/tmp", W_OK) == 0)
		return "/var/tmp";
	return access("/tmp", W_OK) == 0 ? "/tmp" : ".";
}

enum status
temporary_directory_create(char out[PATH_BYTES_MAX], struct error *err)
{
	snprintf(
	    out, PATH_BYTES_MAX, "%.500s/kvctl-XXXXXX", temporary_directory());
	return mkdtemp(out) != NULL
	    ? STATUS_OK
	    : error_set_errno(err, errno,
		  "cannot create a directory in %.150s (set TMPDIR)",
		  temporary_directory());
}

enum status
temporary_file_create(struct file **out, struct error *err)
{
	char path[PATH_BYTES_MAX];
	enum status status;
	int fd;

	snprintf(path, sizeof(path), "%s/kvctl-XXXXXX", temporary_directory());
	fd = mkstemp(path);
	if (fd < 0)
		return error_set_errno(err, errno,
		    "cannot create a temporary file in %.200s (set TMPDIR)",
		    temporary_directory());
	status = file_open_writable(file_system_real(), path, out, err);
	(void)unlink(path);
	(void)close(fd);
	return status;
}

void
temporary_files_enable_spill(void)
{
	mem_tune();
	spill_enable(temporary_directory(), spill_default_budget());
}
