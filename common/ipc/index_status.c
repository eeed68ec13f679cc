#include "common/ipc/index_status.h"

#include <sys/stat.h>
#include <time.h>

#include "common/os/small_file.h"

#define FRESH_S 30
#define FILE_BYTES_MAX (32U << 20)

bool
index_status_read(
    const char *runtime_directory, const char *name, struct buffer *out)
{
	char path[PATH_BYTES_MAX];
	struct error ignored;
	struct stat list;

	path_join(path, runtime_directory, INDEX_STATUS_LIST);
	/* Without indexes the list is "[]", and nothing is rewritten. */
	return stat(path, &list) == 0 &&
	    (list.st_size == 2 || list.st_mtime + FRESH_S > time(NULL)) &&
	    small_file_read(file_system_real(), runtime_directory, name,
		FILE_BYTES_MAX, out, &ignored) == STATUS_OK;
}
