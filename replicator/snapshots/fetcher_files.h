/*
 * fetcher_files - what jobs do for a copy that comes in: the folder,
 * its parts and tables.
 *
 * Durability  fetcher_run_seal() returns when the copy is on disk, with the
 *             word that the store takes it over.
 * Threads     The executor's, or the loop's while there is no job.
 */
#ifndef REPLICATOR_SNAPSHOTS_FETCHER_FILES_H
#define REPLICATOR_SNAPSHOTS_FETCHER_FILES_H

#include "common/base/buffer.h"
#include "common/executor/executor.h"
#include "common/os/file_system.h"
#include "common/os/path.h"
#include "common/store/store_layout.h"
#include "replicator/snapshots/inventory.h"

#define FETCHER_SPACE_ADVICE \
	"free disk space, or stop the node and remove " STORE_ONLY_SHARD_NAME

struct fetcher_files {
	struct executor_job job; /* first: a job is cast back */
	void *context;
	struct file_system *fs;
	char data_directory[PATH_BYTES_MAX];
	char folder[PATH_BYTES_MAX];
	uint8_t store_id[STORE_ID_BYTES]; /* of this node's store */
	uint64_t source; /* the server that it is copied from */
	bool is_taken; /* the store has the copy */
	bool is_healing; /* nothing that the store has is to be used again */
	uint64_t disk_floor_bytes; /* of the disk, left free for the store */
	struct listing listing;
	struct inventory inventory; /* of the listing */
	size_t place; /* of the table that it is about */
	uint64_t number; /* that it gets */
	struct buffer bytes; /* a piece, or the manifest */
	struct error error; /* how it went */
};

void fetcher_files_init(struct fetcher_files *work, struct file_system *fs,
    const char *data_directory, const uint8_t store_id[STORE_ID_BYTES]);
void fetcher_files_deinit(struct fetcher_files *work);

/* Whose copy an earlier start has left; 0: there is none. */
uint64_t fetcher_files_find_source(const struct fetcher_files *work);

/* Appends the body of an ADOPT for what is whole. */
void fetcher_files_take(const struct fetcher_files *work, struct buffer *out);

/* Each is the job's run(). */

/*
 * Finds out what is here, and removes what nobody needs. NO_SPACE if there is
 * no room for the rest.
 */
void fetcher_run_survey(struct executor_job *job);
/* Writes `bytes` behind the part; NO_SPACE if the store needs the room. */
void fetcher_run_write(struct executor_job *job);
/* The part is whole: makes it a table of this store. */
void fetcher_run_finish(struct executor_job *job);
/* `bytes` are the manifest. */
void fetcher_run_manifest(struct executor_job *job);
void fetcher_run_seal(struct executor_job *job);
/* Removes the folder, and a damaged store for which the copy was made. */
void fetcher_run_clear(struct executor_job *job);

/* Whether the store can spare any disk space. This is not a job. */
bool fetcher_files_has_room(const struct fetcher_files *work);

#endif
