#include "workers/indexer/segment_writer.h"

#include <inttypes.h>
#include <sys/stat.h>

#include "common/base/arithmetic.h"
#include "common/base/memory_budget.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/loop/loop_executor.h"
#include "common/os/file_system.h"
#include "common/store/store_layout.h"
#include "workers/indexer/search/segment/segment_add.h"
#include "workers/indexer/search/segment/segment_file.h"

#define BYTES_MAX ((size_t)192 << 20)
#define SEGMENT_BYTES_MAX ((size_t)64 << 20)
/* Most of this is page tables, for about 60 GiB of files. */
#define OPEN_FILES_BYTES_MAX ((size_t)128 << 20)
/* An idle segment is written, so that a restart need not index it again. */
#define IDLE_TICKS_MAX 60U

static void write_next(struct segment_writer *writer);

static void
run_job(struct executor_job *job)
{
	struct segment_writer *writer = job->context;

	writer->job_result.code = segment_write(
	    writer->job_segment, &writer->job_bytes, &writer->job_result);
}

static void
note_result(struct segment_writer *writer, const struct error *result)
{
	if (result->code != STATUS_OK && writer->failure.code == STATUS_OK)
		log_event(LOG_WARN, "segment_not_written", "reason=\"%s\"",
		    result->text);
	writer->failure = *result;
}

static void
remove_sealed(struct segment_writer *writer, struct segment *segment)
{
	TAILQ_REMOVE(&writer->sealed, segment, queue_link);
	writer->sealed_bytes -= segment->memory_bytes;
	segment_release(segment);
}

static void
finish_job(struct executor_job *job)
{
	struct segment_writer *writer = job->context;
	struct segment *segment = TAILQ_FIRST(&writer->sealed);
	bool is_written = writer->job_result.code == STATUS_OK;

	writer->is_writing = false;
	note_result(writer, &writer->job_result);
	if (is_written)
		segment_use_file(segment, writer->job_bytes);
	if (is_written || segment->is_obsolete) {
		remove_sealed(writer, segment);
		write_next(writer);
	}
}

uint64_t
segment_writer_floor_bytes(const struct segment_writer *writer)
{
	return writer->has_own_disk ? 0 : writer->usage.page->disk_floor_bytes;
}

/* A file is smaller than its segment was in memory. */
static enum status
check_space(struct segment_writer *writer, const struct segment *segment,
    struct error *err)
{
	uint64_t floor_bytes = segment_writer_floor_bytes(writer);
	struct directory_space space;

	if (directory_space(file_system_real(), writer->pool.directory, &space,
		err) != STATUS_OK)
		return err->code;
	if (space.free_bytes >= floor_bytes + segment->memory_bytes)
		return STATUS_OK;
	if (writer->has_own_disk)
		return error_set(err, STATUS_NO_SPACE,
		    "the disk of the indexes is full; free some space");
	return error_set(err, STATUS_NO_SPACE,
	    "the disk is short, and the store needs %" PRIu64
	    " free bytes to accept writes; free some space",
	    floor_bytes);
}

static void
write_next(struct segment_writer *writer)
{
	struct segment *segment = TAILQ_FIRST(&writer->sealed);
	struct error err = {0};

	if (writer->is_writing)
		return;
	if (segment == NULL ||
	    check_space(writer, segment, &err) != STATUS_OK) {
		note_result(writer, &err);
		return;
	}
	writer->is_writing = true;
	writer->job_segment = segment;
	executor_submit(writer->executor, 0, &writer->job);
}

void
segment_writer_init(struct segment_writer *writer, const char *data_directory,
    const char *runtime_directory, uint32_t segment_documents_max)
{
	char directory[PATH_BYTES_MAX];
	struct stat store;

	path_join(directory, data_directory, STORE_INDEX);
	segment_pool_init(&writer->pool, directory);
	writer->has_own_disk = stat(data_directory, &store) == 0 &&
	    stat(directory, &writer->directory) == 0 &&
	    store.st_dev != writer->directory.st_dev;
	segment_writer_read_budget(writer);
	writer->segment_documents_max = segment_documents_max;
	writer->next_number = 1;
	writer->job = (struct executor_job){.name = "segment",
	    .run = run_job,
	    .on_done = finish_job,
	    .context = writer};
	usage_reader_init(&writer->usage, runtime_directory);
	TAILQ_INIT(&writer->open);
	TAILQ_INIT(&writer->sealed);
}

void
segment_writer_start(struct segment_writer *writer, struct loop *loop)
{
	static const int nice[] = {0};

	writer->executor = executor_create(nice, 1);
	writer->watch = loop_executor_start(loop, writer->executor);
}

void
segment_writer_read_budget(struct segment_writer *writer)
{
	writer->bytes_max = memory_budget(BUDGET_OPEN_SEGMENTS, BYTES_MAX);
	writer->segment_bytes_max =
	    u64_min(SEGMENT_BYTES_MAX, writer->bytes_max / 2);
	segment_pool_limit(&writer->pool,
	    memory_budget(BUDGET_OPEN_FILES, OPEN_FILES_BYTES_MAX));
}

void
segment_writer_deinit(struct segment_writer *writer)
{
	loop_watch_close(writer->watch);
	executor_close(writer->executor);
	while (!TAILQ_EMPTY(&writer->sealed))
		remove_sealed(writer, TAILQ_FIRST(&writer->sealed));
	usage_reader_deinit(&writer->usage);
}

struct segment *
segment_writer_adopt(
    struct segment_writer *writer, const struct segment_identity *identity)
{
	struct segment *segment = segment_create(&writer->pool, identity);
	char path[PATH_BYTES_MAX];
	struct stat info = {0};

	segment_path(segment, path);
	(void)!stat(path, &info);
	/*
	 * An empty file gets a wrong size, and so fails to open like any other.
	 */
	segment_use_file(segment, u64_max((uint64_t)info.st_size, 1));
	segment->is_unverified = true;
	writer->next_number =
	    u64_max(writer->next_number, identity->number + 1);
	return segment;
}

struct segment *
segment_writer_open(
    struct segment_writer *writer, struct segment_identity identity)
{
	struct segment *segment;

	identity.number = writer->next_number++;
	segment = segment_create(&writer->pool, &identity);
	segment->is_open = true;
	TAILQ_INSERT_TAIL(&writer->open, segment, queue_link);
	return segment;
}

void
segment_writer_discard(struct segment_writer *writer, struct segment *segment)
{
	segment->is_obsolete = true;
	if (segment->is_open)
		TAILQ_REMOVE(&writer->open, segment, queue_link);
	else if (segment->file_bytes == 0 &&
	    !(writer->is_writing && writer->job_segment == segment))
		remove_sealed(writer, segment);
	segment_release(segment);
}

bool
segment_writer_has_lost_directory(const struct segment_writer *writer)
{
	struct stat now;

	/*
	 * A directory that a full disk prevented is retried once it is needed.
	 */
	if (stat(writer->pool.directory, &now) != 0)
		return writer->directory.st_ino != 0 ||
		    !segment_writer_has_room(writer);
	return now.st_dev != writer->directory.st_dev ||
	    now.st_ino != writer->directory.st_ino;
}

bool
segment_writer_has_room(const struct segment_writer *writer)
{
	return writer->pool.memory_bytes < writer->bytes_max ||
	    TAILQ_EMPTY(&writer->sealed);
}

static void
seal(struct segment_writer *writer, struct segment *segment)
{
	segment_seal(segment_retain(segment));
	segment->is_open = false;
	TAILQ_REMOVE(&writer->open, segment, queue_link);
	TAILQ_INSERT_TAIL(&writer->sealed, segment, queue_link);
	writer->sealed_bytes += segment->memory_bytes;
	if (writer->failure.code == STATUS_OK)
		write_next(writer);
}

/* Indexing needs room to continue while the oldest segment is written. */
static bool
is_crowded(const struct segment_writer *writer)
{
	const struct segment *oldest = TAILQ_FIRST(&writer->open);

	return oldest != NULL &&
	    writer->pool.memory_bytes - writer->sealed_bytes +
		u64_max(oldest->memory_bytes, writer->bytes_max / 8) >
	    writer->bytes_max;
}

void
segment_writer_note_added(
    struct segment_writer *writer, struct segment *segment)
{
	segment->idle_ticks = 0;
	if (segment->document_count >= writer->segment_documents_max ||
	    segment->memory_bytes >= writer->segment_bytes_max ||
	    segment_has_long_list(segment))
		seal(writer, segment);
	while (is_crowded(writer))
		seal(writer, TAILQ_FIRST(&writer->open));
}

void
segment_writer_seal_all(struct segment_writer *writer)
{
	while (!TAILQ_EMPTY(&writer->open))
		seal(writer, TAILQ_FIRST(&writer->open));
}

void
segment_writer_tick(struct segment_writer *writer)
{
	struct segment *next;

	usage_reader_refresh(&writer->usage);
	for (struct segment *segment = TAILQ_FIRST(&writer->open);
	     segment != NULL; segment = next) {
		next = TAILQ_NEXT(segment, queue_link);
		if (++segment->idle_ticks > IDLE_TICKS_MAX)
			seal(writer, segment);
	}
	write_next(writer);
}
