#include "common/os/file_lock.h"

#include <fcntl.h>

#include "common/base/check.h"
#include "common/os/file.h"

/* Each query skips one lock or more. Others must not keep the caller busy. */
#define QUERIES_MAX 256

/* A size of 0 has no end. */
static bool
set_lock(struct file *file, short type, uint64_t start, uint64_t size)
{
	struct flock lock = {.l_type = type,
	    .l_whence = SEEK_SET,
	    .l_start = (off_t)start,
	    .l_len = (off_t)size};

	return fcntl(file_descriptor(file), F_OFD_SETLK, &lock) == 0;
}

bool
file_lock_from(struct file *file, uint64_t start)
{
	return set_lock(file, F_RDLCK, start, 0);
}

bool
file_unlock_below(struct file *file, uint64_t end)
{
	CHECK(end > 0);
	return set_lock(file, F_UNLCK, 0, end);
}

bool
file_unlock_all(struct file *file)
{
	return set_lock(file, F_UNLCK, 0, 0);
}

/* The kernel reports any one of the locks in a range. */
bool
file_lock_find_first(struct file *file, uint64_t *offset)
{
	for (unsigned i = 0; i<QUERIES_MAX && * offset> 0; i++) {
		struct flock lock = {.l_type = F_WRLCK,
		    .l_whence = SEEK_SET,
		    .l_len = (off_t)*offset};

		if (fcntl(file_descriptor(file), F_OFD_GETLK, &lock) != 0)
			return false;
		if (lock.l_type == F_UNLCK)
			return true;
		*offset = (uint64_t)lock.l_start;
	}
	return *offset == 0;
}
