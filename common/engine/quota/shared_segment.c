#include "common/engine/quota/shared_segment.h"

#include <errno.h>
#include <sys/shm.h>
#include <unistd.h>

#include "common/os/file.h"

/* A locator is the id plus 1. Returns NULL unless it leads to our segment. */
static void *
attach(const struct shared_segment_options *options, uint64_t locator)
{
	int id = (int)(locator - 1);
	struct shmid_ds info;
	uint64_t *words;

	if (locator == 0 || shmctl(id, IPC_STAT, &info) != 0 ||
	    info.shm_segsz != options->size || info.shm_perm.cuid != geteuid())
		return NULL;
	words = shmat(id, NULL, options->is_writable ? 0 : SHM_RDONLY);
	if ((intptr_t)words == -1)
		return NULL;
	if (words[0] == options->token)
		return words;
	file_unmap(words, options->size);
	return NULL;
}

static enum status
create(const struct shared_segment_options *options, uint64_t *locator,
    uint64_t **out, struct error *err)
{
	int id = shmget(IPC_PRIVATE, options->size, SHM_NORESERVE | 0600);
	int failure;

	if (id < 0)
		return error_set_errno(err, errno, "shmget");
	*out = shmat(id, NULL, 0);
	failure = errno;
	/* Linux lets others attach it until the last process has detached. */
	(void)shmctl(id, IPC_RMID, NULL);
	if ((intptr_t)*out == -1)
		return error_set_errno(err, failure, "shmat");
	**out = options->token;
	*locator = (uint64_t)id + 1;
	return STATUS_OK;
}

enum status
shared_segment_map(
    const struct shared_segment_options *options, void **out, struct error *err)
{
	uint64_t seen = *options->locator;
	uint64_t *created = NULL;
	uint64_t locator = 0;

	*out = attach(options, seen);
	if (*out != NULL)
		return STATUS_OK;
	if (create(options, &locator, &created, err) != STATUS_OK)
		return err->code;
	/* Workers start together. The first to publish its segment wins. */
	if (!atomic_compare_exchange_strong(options->locator, &seen, locator))
		locator = seen;
	*out = attach(options, locator);
	file_unmap(created, options->size);
	return *out != NULL
	    ? STATUS_OK
	    : error_set(err, STATUS_UNAVAILABLE,
		  "the shared memory segment cannot be attached");
}
