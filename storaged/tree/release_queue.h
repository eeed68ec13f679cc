/*
 * release_queue - frees the blocks of removed tables one table at a time.
 *
 * A file system that is mounted with `discard` keeps the disk busy while it
 * frees a file, and syncs of the journal wait. A virtual machine that returns
 * free pages to its host can stall them too. A file is freed when the last
 * process closes it, and a compaction removes many tables at once. So this
 * queue keeps them open until the readers have closed them, and then closes
 * them with pauses, in which the waiting writes catch up. On ext4 it also frees
 * each file in steps, so that the delay does not depend on the table's size.
 *
 * Failure  A table that cannot be queued is freed by its last reader.
 * Threads  The engine's thread; files are closed on the executor.
 */
#ifndef STORAGED_TREE_RELEASE_QUEUE_H
#define STORAGED_TREE_RELEASE_QUEUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define RELEASE_QUEUE_FILES_MAX 32u
#define RELEASE_QUEUE_FILE_BYTES_MIN (4u << 20)

/* An idle reader opens the next view within a second. */
#define RELEASE_QUEUE_DELAY_MS 1500u

/* Divided by the number of queued files, so that the pace follows the load. */
#define RELEASE_QUEUE_PAUSE_MS 4000u

struct executor;
struct file;
struct file_system;

struct queued_file {
	struct file *file;
	uint64_t due_ms;
};

/* Zeroed: empty and disabled. */
struct release_queue {
	struct queued_file files[RELEASE_QUEUE_FILES_MAX]; /* oldest first */
	size_t count;
	bool is_enabled;
	uint64_t now_ms; /* of the last tick */
	uint64_t pause_end_ms;
};

/* Closes all files on the caller's thread. */
void release_queue_deinit(struct release_queue *queue);

/* Call before the file is unlinked. */
void release_queue_add(
    struct release_queue *queue, struct file_system *fs, const char *path);

/* Enables the queue, and closes the oldest file if it is due. */
void release_queue_tick(
    struct release_queue *queue, struct executor *executor, uint64_t now_ms);

/* Closes all files and accepts no more: for a disk that needs their space. */
void
release_queue_disable(struct release_queue *queue, struct executor *executor);

#endif
