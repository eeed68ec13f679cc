#include "storaged/tree/release_queue.h"

#include <string.h>

#include "common/base/mem.h"
#include "common/executor/executor.h"
#include "common/os/file.h"
#include "storaged/options/lanes.h"

/* Freeing this much delays a sync by a few milliseconds. */
#define STEP_BYTES (2u << 20)

void
release_queue_deinit(struct release_queue *queue)
{
	while (queue->count > 0)
		file_close(queue->files[--queue->count].file);
}

void
release_queue_add(
    struct release_queue *queue, struct file_system *fs, const char *path)
{
	struct error ignored;
	uint64_t size_bytes;
	struct file *file;

	if (!queue->is_enabled || queue->count == RELEASE_QUEUE_FILES_MAX ||
	    file_open_writable(fs, path, &file, &ignored) != STATUS_OK)
		return;
	if (file_size(file, &size_bytes, &ignored) != STATUS_OK ||
	    size_bytes < RELEASE_QUEUE_FILE_BYTES_MIN) {
		file_close(file);
		return;
	}
	queue->files[queue->count++] =
	    (struct queued_file){file, queue->now_ms + RELEASE_QUEUE_DELAY_MS};
}

static void
close_file(struct executor_job *job)
{
	file_close(job->context);
	mem_free(job);
}

static void
free_file(struct executor_job *job)
{
	file_free_in_steps(job->context, STEP_BYTES);
	close_file(job);
}

static void
release_oldest(struct release_queue *queue, struct executor *executor)
{
	struct executor_job *job = mem_new(sizeof(*job));

	*job = (struct executor_job){.name = "remove",
	    /* A disabled queue has to free the space at once. */
	    .run = queue->is_enabled ? free_file : close_file,
	    .context = queue->files[0].file};
	queue->count--;
	memmove(queue->files, queue->files + 1,
	    queue->count * sizeof(*queue->files));
	executor_submit(executor, LANE_REMOVE, job);
}

void
release_queue_disable(struct release_queue *queue, struct executor *executor)
{
	queue->is_enabled = false;
	while (queue->count > 0)
		release_oldest(queue, executor);
}

void
release_queue_tick(
    struct release_queue *queue, struct executor *executor, uint64_t now_ms)
{
	queue->is_enabled = true;
	queue->now_ms = now_ms;
	if (queue->count == 0 || now_ms < queue->files[0].due_ms ||
	    now_ms < queue->pause_end_ms)
		return;
	queue->pause_end_ms = now_ms + RELEASE_QUEUE_PAUSE_MS / queue->count;
	release_oldest(queue, executor);
}
