#include "common/net/spool_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/mem.h"

#define READ_BYTES (64u << 10)

/* Room is reserved and returned in multiples of this. */
#define STEP_BYTES (256u << 10)

struct spool_file {
	int fd;
	uint64_t bytes; /* reserved by all buffers */
	unsigned region_count;
	bool is_region_used[SPOOL_BUFFERS_MAX];
	uint8_t read_bytes[READ_BYTES];
};

/* Offsets within the region: freed <= start <= end <= reserved <= capacity. */
struct spool_buffer {
	struct spool_file *spool;
	int fd; /* the spool's, or its own if the buffer is inherited */
	unsigned region;
	bool is_passed; /* another process owns the region now */
	uint64_t freed;
	uint64_t start;
	uint64_t end;
	uint64_t reserved;
	uint64_t capacity;
	const uint8_t *mapping; /* read-only, so a full disk raises no signal */
};

static int
punch_hole(int fd, uint64_t offset, uint64_t size)
{
	return fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
	    (off_t)offset, (off_t)size);
}

/* A write beyond RLIMIT_FSIZE would kill the process. */
static unsigned
count_regions(void)
{
	struct rlimit limit;

	CHECK(getrlimit(RLIMIT_FSIZE, &limit) == 0);
	return limit.rlim_cur / SPOOL_REGION_BYTES < SPOOL_BUFFERS_MAX
	    ? (unsigned)(limit.rlim_cur / SPOOL_REGION_BYTES)
	    : SPOOL_BUFFERS_MAX;
}

enum status
spool_file_open(
    const char *directory, struct spool_file **out, struct error *err)
{
	int fd = open(directory, O_TMPFILE | O_EXCL | O_RDWR | O_CLOEXEC, 0600);

	*out = NULL;
	if (fd < 0 || punch_hole(fd, 0, STEP_BYTES) != 0) {
		error_set(err, STATUS_IO,
		    "cannot create a sparse temporary file in %s: %s",
		    directory, strerror(errno));
		if (fd >= 0)
			(void)close(fd);
		return err->code;
	}
	*out = mem_new(sizeof(**out));
	(*out)->fd = fd;
	(*out)->region_count = count_regions();
	return STATUS_OK;
}

void
spool_file_close(struct spool_file *spool)
{
	if (spool == NULL)
		return;
	CHECK(spool->bytes == 0);
	(void)close(spool->fd);
	mem_free(spool);
}

uint64_t
spool_file_bytes(const struct spool_file *spool)
{
	return spool != NULL ? spool->bytes : 0;
}

static uint64_t
round_up(uint64_t bytes)
{
	return (bytes + STEP_BYTES - 1) / STEP_BYTES * STEP_BYTES;
}

static uint64_t
file_offset(const struct spool_buffer *buffer, uint64_t offset)
{
	return buffer->region * SPOOL_REGION_BYTES + offset;
}

static bool
has_room(const struct spool_file *spool, uint64_t bytes)
{
	uint64_t total = spool->bytes + bytes;
	struct statvfs disk;

	return total <= SPOOL_BYTES_MAX && fstatvfs(spool->fd, &disk) == 0 &&
	    total <=
	    (uint64_t)disk.f_bavail * disk.f_frsize / SPOOL_DISK_DIVISOR;
}

/* Reserves room up to offset `end`. */
static bool
reserve(struct spool_buffer *buffer, uint64_t end)
{
	uint64_t reserved = round_up(end);

	if (end <= buffer->reserved)
		return true;
	if (reserved > buffer->capacity ||
	    !has_room(buffer->spool, reserved - buffer->reserved))
		return false;
	buffer->spool->bytes += reserved - buffer->reserved;
	buffer->reserved = reserved;
	return true;
}

/* Returns the room before offset `end`, a multiple of STEP_BYTES. */
static void
release(struct spool_buffer *buffer, uint64_t end)
{
	if (end == buffer->freed)
		return;
	/* After a failure, the region's next buffer reuses the blocks. */
	(void)punch_hole(buffer->fd, file_offset(buffer, buffer->freed),
	    end - buffer->freed);
	buffer->spool->bytes -= end - buffer->freed;
	buffer->freed = end;
}

struct spool_buffer *
spool_buffer_create(struct spool_file *spool)
{
	for (unsigned i = 0; spool != NULL && i < spool->region_count; i++) {
		struct spool_buffer *buffer;

		if (spool->is_region_used[i])
			continue;
		spool->is_region_used[i] = true;
		buffer = mem_new(sizeof(*buffer));
		buffer->spool = spool;
		buffer->fd = spool->fd;
		buffer->region = i;
		buffer->capacity = SPOOL_REGION_BYTES;
		return buffer;
	}
	return NULL;
}

static bool
map_region(struct spool_buffer *buffer)
{
	void *mapping = mmap(NULL, (size_t)buffer->capacity, PROT_READ,
	    MAP_SHARED, buffer->fd, (off_t)file_offset(buffer, 0));

	if (mapping != MAP_FAILED)
		buffer->mapping = mapping;
	return mapping != MAP_FAILED;
}

struct spool_buffer *
spool_buffer_create_mapped(struct spool_file *spool, struct slice bytes,
    size_t expected_bytes, size_t bytes_max)
{
	struct spool_buffer *buffer = spool_buffer_create(spool);

	if (buffer == NULL)
		return NULL;
	if (bytes_max < SPOOL_REGION_BYTES)
		buffer->capacity = round_up(bytes_max);
	if (reserve(buffer,
		expected_bytes < bytes_max ? expected_bytes : bytes_max) &&
	    map_region(buffer) && spool_buffer_append(buffer, bytes))
		return buffer;
	spool_buffer_close(buffer);
	return NULL;
}

void
spool_buffer_close(struct spool_buffer *buffer)
{
	if (buffer == NULL)
		return;
	if (buffer->mapping != NULL)
		(void)munmap((void *)(uintptr_t)buffer->mapping,
		    (size_t)buffer->capacity);
	if (buffer->is_passed)
		buffer->spool->bytes -= buffer->reserved - buffer->freed;
	else
		release(buffer, buffer->reserved);
	if (buffer->fd != buffer->spool->fd)
		(void)close(buffer->fd);
	else if (!buffer->is_passed)
		buffer->spool->is_region_used[buffer->region] = false;
	mem_free(buffer);
}

struct spool_range
spool_buffer_range(const struct spool_buffer *buffer)
{
	if (buffer == NULL)
		return (struct spool_range){.fd = -1};
	return (struct spool_range){buffer->fd,
	    file_offset(buffer, buffer->start), spool_buffer_size(buffer)};
}

void
spool_buffer_mark_passed(struct spool_buffer *buffer)
{
	if (buffer != NULL)
		buffer->is_passed = true;
}

struct spool_room
spool_buffer_room(const struct spool_buffer *buffer)
{
	return (struct spool_room){buffer->reserved, buffer->capacity};
}

/* A mapping beyond the end of the file would raise SIGBUS. */
static bool
can_inherit(const struct spool_file *spool, const struct spool_range *range,
    struct spool_room room)
{
	struct stat info;

	return spool != NULL &&
	    range->offset / SPOOL_REGION_BYTES < spool->region_count &&
	    range->offset % SPOOL_REGION_BYTES + range->size <= room.reserved &&
	    room.reserved <= room.capacity &&
	    room.capacity <= SPOOL_REGION_BYTES &&
	    fstat(range->fd, &info) == 0 &&
	    range->offset + range->size <= (uint64_t)info.st_size;
}

static struct spool_buffer *
inherit_range(struct spool_file *spool, const struct spool_range *range,
    struct spool_room room)
{
	uint64_t start = range->offset % SPOOL_REGION_BYTES;
	struct spool_buffer *buffer;

	if (!can_inherit(spool, range, room)) {
		(void)close(range->fd);
		return NULL;
	}
	buffer = mem_new(sizeof(*buffer));
	*buffer = (struct spool_buffer){.spool = spool,
	    .fd = range->fd,
	    .region = (unsigned)(range->offset / SPOOL_REGION_BYTES),
	    .freed = start / STEP_BYTES * STEP_BYTES,
	    .start = start,
	    .end = start + range->size,
	    .reserved = room.reserved,
	    .capacity = room.capacity};
	spool->bytes += buffer->reserved - buffer->freed;
	return buffer;
}

struct spool_buffer *
spool_buffer_inherit(struct spool_file *spool, const struct spool_range *range,
    struct spool_room room)
{
	struct spool_buffer *buffer;

	if (range->offset % SPOOL_REGION_BYTES != 0) {
		(void)close(range->fd);
		return NULL;
	}
	buffer = inherit_range(spool, range, room);
	if (buffer == NULL || map_region(buffer))
		return buffer;
	spool_buffer_close(buffer);
	return NULL;
}

struct spool_buffer *
spool_buffer_inherit_queue(
    struct spool_file *spool, const struct spool_range *range)
{
	uint64_t end = range->offset % SPOOL_REGION_BYTES + range->size;

	return inherit_range(spool, range,
	    (struct spool_room){round_up(end), SPOOL_REGION_BYTES});
}

size_t
spool_buffer_size(const struct spool_buffer *buffer)
{
	return buffer != NULL ? (size_t)(buffer->end - buffer->start) : 0;
}

bool
spool_buffer_append(struct spool_buffer *buffer, struct slice bytes)
{
	if (!reserve(buffer, buffer->end + bytes.size))
		return false;
	for (size_t done = 0; done < bytes.size;) {
		ssize_t written =
		    pwrite(buffer->fd, bytes.data + done, bytes.size - done,
			(off_t)file_offset(buffer, buffer->end + done));

		if (written > 0)
			done += (size_t)written;
		else if (written == 0 || errno != EINTR)
			return false;
	}
	buffer->end += bytes.size;
	return true;
}

struct slice
spool_buffer_slice(const struct spool_buffer *buffer)
{
	CHECK(buffer->mapping != NULL);
	return slice_of(
	    buffer->mapping + buffer->start, spool_buffer_size(buffer));
}

struct slice
spool_buffer_read(struct spool_buffer *buffer)
{
	struct spool_file *spool = buffer->spool;
	size_t size = spool_buffer_size(buffer);
	ssize_t got;

	do
		got = pread(buffer->fd, spool->read_bytes,
		    size < READ_BYTES ? size : READ_BYTES,
		    (off_t)file_offset(buffer, buffer->start));
	while (got < 0 && errno == EINTR);
	return slice_of(spool->read_bytes, got > 0 ? (size_t)got : 0);
}

void
spool_buffer_consume(struct spool_buffer *buffer, size_t size)
{
	CHECK(size <= spool_buffer_size(buffer));
	buffer->start += size;
	if (buffer->mapping == NULL)
		release(buffer, buffer->start / STEP_BYTES * STEP_BYTES);
}

void
spool_buffer_discard(struct spool_buffer *buffer, size_t size)
{
	spool_buffer_consume(buffer, size);
	release(buffer, buffer->start / STEP_BYTES * STEP_BYTES);
}
