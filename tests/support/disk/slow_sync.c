/*
 * slow_sync - makes each fsync() and fdatasync() take 1 ms longer, as on a
 * network disk. It is preloaded into all processes of a server (LD_PRELOAD).
 *
 * The file that SLOW_SYNC names has 8 bytes: the number of delayed calls, in
 * native byte order. It shows whether a server's syncs come through here.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#define DELAY_NS 1000000

static int (*real_fsync)(int);
static int (*real_fdatasync)(int);
static _Atomic uint64_t *delayed_count;

static void __attribute__((constructor)) prepare(void)
{
	const char *path = getenv("SLOW_SYNC");
	int fd = path == NULL ? -1 : open(path, O_RDWR | O_CLOEXEC);
	void *file = mmap(NULL, sizeof(*delayed_count), PROT_READ | PROT_WRITE,
	    MAP_SHARED, fd, 0);

	if (file == MAP_FAILED) {
		perror("SLOW_SYNC");
		abort();
	}
	close(fd);
	delayed_count = file;
	real_fsync = (int (*)(int))dlsym(RTLD_NEXT, "fsync");
	real_fdatasync = (int (*)(int))dlsym(RTLD_NEXT, "fdatasync");
}

static void
delay(void)
{
	struct timespec left = {.tv_nsec = DELAY_NS};

	while (nanosleep(&left, &left) != 0)
		if (errno != EINTR)
			return;
	atomic_fetch_add(delayed_count, 1);
}

int
fsync(int fd)
{
	delay();
	return real_fsync(fd);
}

int
fdatasync(int fd)
{
	delay();
	return real_fdatasync(fd);
}
