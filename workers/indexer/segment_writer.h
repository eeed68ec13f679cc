/*
 * segment_writer - bounds the segments in memory, by writing them to files.
 *
 * The budget covers the open segments, and those that are being written.
 * The oldest open segment is sealed first. If it were the largest, thousands of
 * idle indexes could keep the memory, and a busy index would write tiny files.
 *
 * Failure  A segment that cannot be written stays in memory, and is retried.
 *          Once the budget is used up, no document can be added.
 * Threads  One thread writes the files. All calls are on the loop's thread.
 */
#ifndef WORKERS_INDEXER_SEGMENT_WRITER_H
#define WORKERS_INDEXER_SEGMENT_WRITER_H

#include <sys/stat.h>

#include "common/executor/executor.h"
#include "common/engine/quota/usage_page.h"
#include "workers/indexer/search/segment/segment.h"

struct loop;

struct segment_writer {
	struct segment_pool pool;
	size_t bytes_max;
	size_t segment_bytes_max;
	uint32_t segment_documents_max;
	struct error failure; /* of the last write */
	bool is_writing;
	/* Private: */
	struct usage_reader usage;
	struct segment_queue open;
	struct segment_queue sealed; /* the first may be with the thread */
	size_t sealed_bytes;
	uint64_t next_number;
	struct executor *executor;
	struct loop_watch *watch;
	struct stat directory; /* that the sandbox allows; zeroes: none */
	bool has_own_disk;
	/* These belong to the job while it runs. */
	struct executor_job job;
	const struct segment *job_segment;
	struct error job_result;
	uint64_t job_bytes;
};

/* Call before the worker enters its sandbox. */
void
segment_writer_init(struct segment_writer *writer, const char *data_directory,
    const char *runtime_directory, uint32_t segment_documents_max);

/* Starts the thread. Call inside the sandbox. */
void segment_writer_start(struct segment_writer *writer, struct loop *loop);
void segment_writer_deinit(struct segment_writer *writer);

/* Applies a changed memory budget. */
void segment_writer_read_budget(struct segment_writer *writer);

/* Creates a segment for a file that was found. Its header is not read yet. */
struct segment *segment_writer_adopt(
    struct segment_writer *writer, const struct segment_identity *identity);

/* Creates an open segment, and gives it its number. */
struct segment *segment_writer_open(
    struct segment_writer *writer, struct segment_identity identity);

/* Releases the owner's reference, and has the file deleted. */
void
segment_writer_discard(struct segment_writer *writer, struct segment *segment);

/* Returns true if the directory was deleted or replaced since the start. */
bool segment_writer_has_lost_directory(const struct segment_writer *writer);

/* Returns the bytes that must stay free on the directory's disk. */
uint64_t segment_writer_floor_bytes(const struct segment_writer *writer);

/* Returns false while no document may be added. */
bool segment_writer_has_room(const struct segment_writer *writer);

/* Call after each document. May seal any open segment. */
void segment_writer_note_added(
    struct segment_writer *writer, struct segment *segment);

/* Seals all open segments, so that the next process finds their documents. */
void segment_writer_seal_all(struct segment_writer *writer);

/* Call once a second. Seals idle segments, and retries a failed write. */
void segment_writer_tick(struct segment_writer *writer);

#endif
