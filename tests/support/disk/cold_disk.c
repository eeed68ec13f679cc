/*
 * cold_disk - simulates a slow disk under tables that are initially not in
 * memory. It is preloaded into all processes of a node (LD_PRELOAD).
 *
 * The file that COLD_DISK names begins with the duration of a read in
 * microseconds (64 bits, signed, native byte order), which may be changed at
 * any time. While it is negative, reads hang. Data that one process has read is
 * in memory for all, until many other reads evict it. Reads through a mapping
 * take no time, and neither does the end of a file, which is read when it is
 * opened.
 *
 * Two counters of 64 bits follow the duration. The first counts storaged's
 * requests to read missing data ahead. The second counts its bursts of such
 * requests: a burst ends when storaged waits for a read.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define PAGE_BYTES 4096u
#define END_BYTES 8192
/* A request for data comes with one for its checksums, which is not counted. */
#define CHECKSUMS_BYTES_MAX 64
#define MAPPINGS_MAX 4096u
#define PAGES_MAX 65536u

struct mapping {
	_Atomic uint64_t address;
	_Atomic uint64_t size;
	_Atomic uint64_t inode;
};

/* The file, which all have mapped. */
struct disk {
	_Atomic int64_t delay_us;
	_Atomic uint64_t request_count;
	_Atomic uint64_t burst_count;
	_Atomic uint64_t pages[PAGES_MAX]; /* that are in memory */
};

static void *(*real_mmap)(void *, size_t, int, int, int, off_t);
static ssize_t (*real_pread)(int, void *, size_t, off_t);
static int (*real_mincore)(void *, size_t, unsigned char *);
static int (*real_fadvise)(int, off_t, off_t, int);
static struct disk *disk; /* NULL: this process has another one */
static struct mapping mappings[MAPPINGS_MAX];
static atomic_uint mapping_count;
static atomic_bool is_in_burst;

static bool
reads_tables(const char *program)
{
	return strcmp(program, "frontend") == 0 ||
	    strcmp(program, "storaged") == 0 || strcmp(program, "script") == 0;
}

static void __attribute__((constructor)) prepare(void)
{
	const char *path = getenv("COLD_DISK");
	int fd = path == NULL ? -1 : open(path, O_RDWR | O_CLOEXEC);
	void *file = MAP_FAILED;

	real_mmap = (void *(*)(void *, size_t, int, int, int, off_t))dlsym(
	    RTLD_NEXT, "mmap");
	real_pread =
	    (ssize_t(*)(int, void *, size_t, off_t))dlsym(RTLD_NEXT, "pread");
	real_mincore = (int (*)(void *, size_t, unsigned char *))dlsym(
	    RTLD_NEXT, "mincore");
	real_fadvise =
	    (int (*)(int, off_t, off_t, int))dlsym(RTLD_NEXT, "posix_fadvise");
	if (fd >= 0 && ftruncate(fd, sizeof(*disk)) == 0)
		file = real_mmap(NULL, sizeof(*disk), PROT_READ | PROT_WRITE,
		    MAP_SHARED, fd, 0);
	if (file == MAP_FAILED) {
		perror("COLD_DISK");
		abort();
	}
	close(fd);
	if (reads_tables(program_invocation_short_name))
		disk = file;
}

/* Where it is noted that a page is in memory, and by which number. */
static _Atomic uint64_t *
place_of(uint64_t inode, uint64_t page, uint64_t *number)
{
	*number = (inode << 32 | page) + 1;
	return &disk->pages[(*number * 0x9e3779b97f4a7c15u >> 40) % PAGES_MAX];
}

static bool
is_in_memory(uint64_t inode, uint64_t page)
{
	uint64_t number;
	const _Atomic uint64_t *place = place_of(inode, page, &number);

	return atomic_load(place) == number;
}

/* The newest that matches one of them: others have gone. NULL: none. */
static const struct mapping *
find_mapping(uint64_t address, uint64_t inode)
{
	unsigned count = mapping_count;

	for (unsigned i = count; i > 0 && count - i < MAPPINGS_MAX; i--) {
		const struct mapping *mapping =
		    &mappings[(i - 1) % MAPPINGS_MAX];

		if (address - mapping->address < mapping->size ||
		    mapping->inode == inode)
			return mapping;
	}
	return NULL;
}

void *
mmap(void *address, size_t size, int protection, int flags, int fd, off_t at)
{
	void *mapped = real_mmap(address, size, protection, flags, fd, at);
	struct mapping *mapping;
	struct stat status;

	if (disk == NULL || fd < 0 || mapped == MAP_FAILED ||
	    protection != PROT_READ || fstat(fd, &status) != 0)
		return mapped;
	mapping = &mappings[mapping_count++ % MAPPINGS_MAX];
	mapping->address = (uint64_t)(uintptr_t)mapped;
	mapping->size = size;
	mapping->inode = status.st_ino;
	return mapped;
}

int
mincore(void *address, size_t size, unsigned char *present)
{
	uint64_t start = (uint64_t)(uintptr_t)address;
	const struct mapping *mapping =
	    disk == NULL ? NULL : find_mapping(start, 0);

	if (mapping == NULL)
		return real_mincore(address, size, present);
	for (uint64_t at = 0; at < size; at += PAGE_BYTES)
		present[at / PAGE_BYTES] = is_in_memory(mapping->inode,
		    (start - mapping->address + at) / PAGE_BYTES);
	return 0;
}

int
posix_fadvise(int fd, off_t offset, off_t size, int advice)
{
	struct stat status;

	if (advice == POSIX_FADV_WILLNEED &&
	    strcmp(program_invocation_short_name, "storaged") == 0 &&
	    fstat(fd, &status) == 0 && size > CHECKSUMS_BYTES_MAX &&
	    !is_in_memory(status.st_ino, (uint64_t)offset / PAGE_BYTES)) {
		disk->request_count++;
		disk->burst_count += !atomic_exchange(&is_in_burst, true);
	}
	return real_fadvise(fd, offset, size, advice);
}

static void
sleep_us(int64_t time_us)
{
	struct timespec time = {time_us / 1000000, time_us % 1000000 * 1000};

	(void)nanosleep(&time, NULL);
}

ssize_t
pread(int fd, void *bytes, size_t size, off_t offset)
{
	uint64_t page = (uint64_t)offset / PAGE_BYTES;
	uint64_t end = ((uint64_t)offset + size + PAGE_BYTES - 1) / PAGE_BYTES;
	struct stat status;
	bool is_there = true;
	uint64_t number;

	if (disk == NULL || fstat(fd, &status) != 0 ||
	    find_mapping(0, status.st_ino) == NULL)
		return real_pread(fd, bytes, size, offset);
	if (offset + (off_t)size + END_BYTES < status.st_size)
		for (uint64_t i = page; i < end; i++)
			is_there &= is_in_memory(status.st_ino, i);
	if (!is_there) {
		is_in_burst = false;
		while (disk->delay_us < 0)
			sleep_us(1000);
		sleep_us(disk->delay_us);
	}
	for (uint64_t i = page; i < end; i++)
		atomic_store(place_of(status.st_ino, i, &number), number);
	return real_pread(fd, bytes, size, offset);
}
