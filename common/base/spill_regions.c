#include "common/base/spill_regions.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"

/* Larger than the largest allocation, the key table of a transaction. */
#define REGION_BYTES ((size_t)256 << 20)

/* The rest of the disk is for the writes that the buffers hold. */
#define DISK_DIVISOR 4U

/* Frees the blocks of a region from offset `kept` on. */
static bool
punch_hole(const struct spill_regions *regions, unsigned region, size_t kept)
{
	return fallocate(regions->fd,
		   FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
		   (off_t)(region * REGION_BYTES + kept),
		   (off_t)(REGION_BYTES - kept)) == 0;
}

bool
spill_regions_open(struct spill_regions *regions, const char *directory)
{
	struct rlimit limit;

	*regions = (struct spill_regions){.fd = -1};
	/* Extending a file beyond this limit would kill the process. */
	CHECK(getrlimit(RLIMIT_FSIZE, &limit) == 0);
	if (limit.rlim_cur < SPILL_REGIONS_MAX * REGION_BYTES) {
		errno = EFBIG;
		return false;
	}
	regions->fd =
	    open(directory, O_TMPFILE | O_EXCL | O_RDWR | O_CLOEXEC, 0600);
	if (regions->fd < 0)
		return false;
	if (!punch_hole(regions, 0, 0)) {
		(void)close(regions->fd);
		return false;
	}
	regions->is_open = true;
	return true;
}

bool
spill_regions_have_room(const struct spill_regions *regions, size_t bytes)
{
	struct statvfs disk;

	return regions->is_open && fstatvfs(regions->fd, &disk) == 0 &&
	    regions->bytes + bytes <=
	    (disk.f_bavail * disk.f_frsize + regions->bytes) / DISK_DIVISOR;
}

bool
spill_regions_extend(
    struct spill_regions *regions, unsigned region, size_t size)
{
	size_t added = u64_excess(size, regions->sizes[region]);
	int result;

	if (size > REGION_BYTES || !spill_regions_have_room(regions, added))
		return false;
	/* Without its blocks, a write to the mapping could raise SIGBUS. */
	do
		result = fallocate(regions->fd, 0,
		    (off_t)(region * REGION_BYTES), (off_t)size);
	while (result != 0 && errno == EINTR);
	if (result != 0) {
		(void)punch_hole(regions, region, regions->sizes[region]);
		return false;
	}
	regions->sizes[region] += added;
	regions->bytes += added;
	return true;
}

void *
spill_regions_map(struct spill_regions *regions, size_t size, unsigned *region)
{
	void *memory;

	*region = 0;
	while (*region < SPILL_REGIONS_MAX && regions->sizes[*region] > 0)
		++*region;
	if (*region == SPILL_REGIONS_MAX ||
	    !spill_regions_extend(regions, *region, size))
		return NULL;
	memory = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED,
	    regions->fd, (off_t)(*region * REGION_BYTES));
	if (memory != MAP_FAILED)
		return memory;
	spill_regions_release(regions, *region);
	return NULL;
}

void
spill_regions_release(struct spill_regions *regions, unsigned region)
{
	/* A region that keeps its old bytes must not be used again. */
	if (!punch_hole(regions, region, 0))
		return;
	regions->bytes -= regions->sizes[region];
	regions->sizes[region] = 0;
}
