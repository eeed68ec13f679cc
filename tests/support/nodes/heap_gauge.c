/*
 * heap_gauge - counts the bytes that a process has allocated and not freed.
 *
 * Resident memory hides a slow leak, which first fills the heap's free space.
 * This library is preloaded, and keeps the count as an int64_t in a file named
 * after the process id, in the directory HEAP_GAUGE.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <malloc.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

void *libc_malloc(size_t size) __asm__("__libc_malloc");
void *libc_calloc(size_t count, size_t size) __asm__("__libc_calloc");
void *libc_realloc(void *memory, size_t size) __asm__("__libc_realloc");
void *libc_memalign(size_t alignment, size_t size) __asm__("__libc_memalign");
void libc_free(void *memory) __asm__("__libc_free");

/* The loader and other libraries allocate before the file is open. */
static _Atomic int64_t early_bytes;
static _Atomic int64_t *bytes = &early_bytes;

static void
open_gauge(void)
{
	char path[PATH_MAX];
	_Atomic int64_t *shared = MAP_FAILED;
	int fd;

	snprintf(path, sizeof(path), "%s/%d", getenv("HEAP_GAUGE"), getpid());
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
	if (fd >= 0 && ftruncate(fd, sizeof(*shared)) == 0)
		shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE,
		    MAP_SHARED, fd, 0);
	if (shared == MAP_FAILED) {
		perror(path);
		abort();
	}
	close(fd);
	*shared = *bytes;
	bytes = shared;
}

static void __attribute__((constructor)) prepare(void)
{
	open_gauge();
	if (pthread_atfork(NULL, NULL, open_gauge) != 0)
		abort();
}

static void *
add(void *memory)
{
	*bytes += (int64_t)malloc_usable_size(memory);
	return memory;
}

void *
malloc(size_t size)
{
	return add(libc_malloc(size));
}

void *
calloc(size_t count, size_t size)
{
	return add(libc_calloc(count, size));
}

void *
realloc(void *memory, size_t size)
{
	size_t before = malloc_usable_size(memory);
	void *resized = libc_realloc(memory, size);

	if (resized != NULL || size == 0)
		*bytes -= (int64_t)before;
	return add(resized);
}

void *
aligned_alloc(size_t alignment, size_t size)
{
	return add(libc_memalign(alignment, size));
}

int
posix_memalign(void **out, size_t alignment, size_t size)
{
	*out = aligned_alloc(alignment, size);
	return *out == NULL ? ENOMEM : 0;
}

void
free(void *memory)
{
	*bytes -= (int64_t)malloc_usable_size(memory);
	libc_free(memory);
}
