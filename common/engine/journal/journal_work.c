#include "common/engine/journal/journal_work.h"

#include "common/base/mem.h"
#include "common/engine/journal/journal_directory.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/store/store_files.h"

/* Prefaulting blocks other threads' mmap and munmap, so keep it short. */
#define PREFAULT_BYTES ((size_t)256 << 10)

/* One does what the writer is about to need, the other waits for the disk. */
enum lane {
	LANE_PAGES,
	LANE_DISK,
	LANE_COUNT
};

struct chore {
	struct executor_job job; /* first: a job is cast back */
	struct file_system *fs;
	struct file *file;
	uint8_t *bytes; /* of a mapping */
	uint64_t offset;
	size_t size_bytes;
	char *path; /* owned */
};

struct executor *
journal_work_create(void)
{
	return executor_create((int[LANE_COUNT]){0}, LANE_COUNT);
}

static void
submit(struct executor *executor, enum lane lane, const struct chore *wanted)
{
	struct chore *chore = mem_new(sizeof(*chore));

	*chore = *wanted;
	executor_submit(executor, lane, &chore->job);
}

static void
run_prefault(struct executor_job *job)
{
	struct chore *chore = (struct chore *)job;

	for (size_t done = 0; done < chore->size_bytes;
	     done += PREFAULT_BYTES) {
		size_t rest = chore->size_bytes - done;

		file_prefault(chore->bytes + done,
		    rest < PREFAULT_BYTES ? rest : PREFAULT_BYTES);
	}
	mem_free(chore);
}

void
journal_work_prefault(struct executor *executor, void *pages, size_t size_bytes)
{
	submit(executor, LANE_PAGES,
	    &(struct chore){
		.job = {.name = "journal pages", .run = run_prefault},
		.bytes = pages,
		.size_bytes = size_bytes});
}

static void
run_write_out(struct executor_job *job)
{
	struct chore *chore = (struct chore *)job;

	file_leave_pages(chore->bytes, chore->size_bytes);
	file_write_out(chore->file, chore->offset, chore->size_bytes);
	mem_free(chore);
}

void
journal_work_write_out(struct executor *executor, struct file *file,
    void *pages, uint64_t offset, uint64_t size_bytes)
{
	submit(executor, LANE_DISK,
	    &(struct chore){
		.job = {.name = "journal write", .run = run_write_out},
		.file = file,
		.bytes = pages,
		.offset = offset,
		.size_bytes = (size_t)size_bytes});
}

static void
run_leave(struct executor_job *job)
{
	struct chore *chore = (struct chore *)job;

	file_unmap(chore->bytes, chore->size_bytes);
	file_close(chore->file);
	mem_free(chore);
}

void
journal_work_leave(struct executor *executor, struct file *file, void *mapping,
    size_t size_bytes)
{
	/* Behind the pages that were asked for in it. */
	submit(executor, LANE_PAGES,
	    &(struct chore){.job = {.name = "journal unmap", .run = run_leave},
		.file = file,
		.bytes = mapping,
		.size_bytes = size_bytes});
}

static void
run_evict(struct executor_job *job)
{
	struct chore *chore = (struct chore *)job;
	struct error ignored;
	struct file *file;

	if (file_open(chore->fs, chore->path, &file, &ignored) == STATUS_OK) {
		file_forget_pages(file, 0, JOURNAL_SEGMENT_BYTES_MAX);
		file_close(file);
	}
	mem_free(chore->path);
	mem_free(chore);
}

void
journal_work_evict(
    struct executor *executor, struct file_system *fs, const char *path)
{
	submit(executor, LANE_PAGES,
	    &(struct chore){.job = {.name = "journal evict", .run = run_evict},
		.fs = fs,
		.path = mem_dup_string(path)});
}

static void
run_remove(struct executor_job *job)
{
	struct chore *chore = (struct chore *)job;
	struct error ignored;

	(void)!path_remove(chore->fs, chore->path, &ignored);
	mem_free(chore->path);
	mem_free(chore);
}

void
journal_work_remove(
    struct executor *executor, struct file_system *fs, const char *path)
{
	submit(executor, LANE_DISK,
	    &(struct chore){
		.job = {.name = "journal remove", .run = run_remove},
		.fs = fs,
		.path = mem_dup_string(path)});
}

static enum status
sync_old(const struct journal_change *change, struct error *err)
{
	if (change->is_synced)
		return STATUS_OK;
	/* Or the sync would interrupt all processors for each page. */
	if (change->mapping != NULL)
		file_leave_pages(change->mapping, change->size_bytes);
	return file_sync(change->file, err);
}

static void
run_change(struct executor_job *job)
{
	struct journal_change *change = (struct journal_change *)job;
	const struct journal_options *options = change->options;
	struct error *err = &change->error;
	char passing[PATH_BYTES_MAX];
	char path[PATH_BYTES_MAX];

	store_file_path(
	    passing, options->directory, STORE_SEGMENT_NEXT, change->number);
	store_file_path(
	    path, options->directory, STORE_SEGMENT, change->number);
	if (sync_old(change, err) == STATUS_OK &&
	    path_rename(options->fs, passing, path, err) == STATUS_OK)
		(void)!directory_sync(options->fs, options->directory, err);
}

void
journal_change_begin(struct journal_change *change, struct executor *executor)
{
	change->job.name = "journal sync";
	change->job.run = run_change;
	change->is_under_way = true;
	executor_submit(executor, LANE_DISK, &change->job);
}
