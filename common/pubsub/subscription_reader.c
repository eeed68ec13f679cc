#include "common/pubsub/subscription_reader.h"

#include <stdio.h>
#include <sys/stat.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/os/file.h"
#include "common/os/file_lock.h"
#include "common/os/path.h"
#include "common/pubsub/subscription_format.h"

/* Passed subscribers count for this long if no successor ever starts. */
#define PASSED_MS_MAX 60000U

/* A position has the index of a file above the link of the last entry. */
#define LINK_BITS 32U

struct worker_file {
	struct file *file;
	struct subscription_header *header; /* NULL: it has none yet */
	struct subscription_mapping mapping; /* only if the file counts */
	/* As of the refresh: */
	bool is_locked;
	bool has_started;
	uint64_t started_ms;
};

struct subscription_reader {
	char *directory;
	uint64_t worker_count;
	struct worker_file *files;
	unsigned count;
	unsigned next_number; /* of the first file that is not open */
	bool is_fresh;
	bool is_complete;
};

struct subscription_reader *
subscription_reader_create(const char *directory, uint64_t worker_count)
{
	struct subscription_reader *reader = mem_new(sizeof(*reader));

	reader->directory = mem_dup_string(directory);
	reader->worker_count = worker_count;
	return reader;
}

static void
close_file(struct worker_file *worker)
{
	subscription_unmap(&worker->mapping);
	if (worker->header != NULL)
		file_unmap(worker->header, sizeof(*worker->header));
	file_close(worker->file);
}

void
subscription_reader_close(struct subscription_reader *reader)
{
	if (reader == NULL)
		return;
	for (unsigned i = 0; i < reader->count; i++)
		close_file(&reader->files[i]);
	mem_free(reader->files);
	mem_free(reader->directory);
	mem_free(reader);
}

/* Returns false if a file exists but cannot be opened. */
static bool
open_new_files(struct subscription_reader *reader)
{
	char path[PATH_BYTES_MAX];
	struct file *file;
	struct error err;

	for (;; reader->next_number++) {
		(void)snprintf(path, sizeof(path), SUBSCRIPTION_FILE,
		    reader->directory, reader->next_number);
		if (file_open(file_system_real(), path, &file, &err) !=
		    STATUS_OK)
			return err.code == STATUS_NOT_FOUND;
		reader->files = mem_resize(reader->files,
		    (reader->count + 1) * sizeof(*reader->files));
		reader->files[reader->count++] =
		    (struct worker_file){.file = file};
	}
}

static bool
has_size(struct file *file, uint64_t size_min)
{
	struct error ignored;
	uint64_t size;

	return file_size(file, &size, &ignored) == STATUS_OK &&
	    size >= size_min;
}

static bool
has_lock_below(struct file *file, uint64_t end)
{
	uint64_t first = end;

	return !file_lock_find_first(file, &first) || first < end;
}

static void
read_header(struct worker_file *worker)
{
	size_t size = sizeof(*worker->header);
	struct error ignored;
	void *header;

	worker->is_locked = has_lock_below(worker->file, 1);
	if (worker->header == NULL && has_size(worker->file, size) &&
	    file_map(worker->file, size, false, &header, &ignored) == STATUS_OK)
		worker->header = header;
	if (worker->header == NULL)
		return;
	worker->has_started = worker->header->has_started != 0;
	worker->started_ms = worker->header->started_ms;
}

/* Returns true if its subscribers are connected, and in no other file. */
static bool
is_current(const struct subscription_reader *reader,
    const struct worker_file *worker, uint64_t now_ms)
{
	uint64_t passed_ms;

	/* A running worker has had no space for its header. */
	if (worker->header == NULL)
		return worker->is_locked;
	passed_ms = worker->header->passed_ms;
	if (passed_ms == 0)
		return worker->is_locked && worker->started_ms != 0;
	for (unsigned i = 0; i < reader->count; i++)
		if (reader->files[i].started_ms > worker->started_ms &&
		    reader->files[i].header->worker == worker->header->worker)
			return false;
	return now_ms < passed_ms + PASSED_MS_MAX;
}

static bool
map_table(struct worker_file *worker)
{
	struct file *file = worker->file;
	struct error ignored;
	uint32_t size = 0;
	uint64_t offset;
	size_t got;

	if (worker->header == NULL)
		return false;
	if (worker->header->table_offset == worker->mapping.offset)
		return worker->mapping.table != NULL;
	subscription_unmap(&worker->mapping);
	/* The lock comes first, so that the table cannot be freed meanwhile. */
	if (!file_lock_from(file, SUBSCRIPTION_ALIGNMENT))
		return false;
	offset = worker->header->table_offset;
	return offset != 0 && file_unlock_below(file, offset) &&
	    file_read_at(file, offset, &size, sizeof(size), &got, &ignored) ==
	    STATUS_OK &&
	    size >= SUBSCRIPTION_BYTES_PER_BUCKET &&
	    has_size(file, offset + size) &&
	    subscription_map(
		file_descriptor(file), offset, size, false, &worker->mapping);
}

/*
 * An upgrade empties the directory, and one worker may run scripts before
 * another has adopted its subscribers.
 */
static bool
has_all_workers(const struct subscription_reader *reader)
{
	const struct worker_file *files = reader->files;
	unsigned count = 0;

	for (unsigned i = 0; i < reader->count; i++) {
		bool is_new = files[i].has_started;

		for (unsigned j = 0; is_new && j < i; j++)
			is_new = !files[j].has_started ||
			    files[j].header->worker != files[i].header->worker;
		count += is_new;
	}
	return count >= reader->worker_count;
}

bool
subscription_reader_refresh(struct subscription_reader *reader, uint64_t now_ms)
{
	bool has_table = false;

	if (reader->is_fresh)
		return reader->is_complete;
	reader->is_fresh = true;
	reader->is_complete = open_new_files(reader);
	for (unsigned i = 0; i < reader->count; i++)
		read_header(&reader->files[i]);
	for (unsigned i = 0; i < reader->count; i++) {
		struct worker_file *worker = &reader->files[i];

		if (is_current(reader, worker, now_ms))
			reader->is_complete &= map_table(worker);
		else
			subscription_unmap(&worker->mapping);
		has_table |= worker->mapping.table != NULL;
	}
	/* A leader runs other nodes' scripts while its TCP workers are down. */
	reader->is_complete &= has_table && has_all_workers(reader);
	return reader->is_complete;
}

void
subscription_reader_invalidate(struct subscription_reader *reader)
{
	reader->is_fresh = false;
}

/*
 * If the runtime directory is removed, its writers keep their files, and cannot
 * create others. So a file stays open until its writer has exited.
 */
void
subscription_reader_release(struct subscription_reader *reader)
{
	unsigned linked_count = 0;

	for (unsigned i = reader->count; i-- > 0;) {
		struct worker_file *worker = &reader->files[i];
		struct stat info;

		subscription_unmap(&worker->mapping);
		(void)!file_unlock_all(worker->file);
		if (fstat(file_descriptor(worker->file), &info) != 0 ||
		    info.st_nlink > 0) {
			linked_count++;
			continue;
		}
		if (has_lock_below(worker->file, 1))
			continue;
		close_file(worker);
		*worker = reader->files[--reader->count];
	}
	/* The numbers in a new directory begin at 0 again. */
	if (linked_count == 0)
		reader->next_number = 0;
	reader->is_fresh = false;
	(void)open_new_files(reader);
}

/* Each worker has the counts of the other nodes, so those are not added up. */
static uint64_t
count_in_files(const struct worker_file *files, size_t file_count,
    enum subscription kind, struct slice name)
{
	uint64_t remote = 0;
	uint64_t local = 0;

	for (size_t i = 0; i < file_count; i++) {
		const struct subscription_entry *entry =
		    subscription_find(&files[i].mapping, kind, name);

		if (entry == NULL)
			continue;
		local += entry->own_count;
		remote = u64_max(remote, entry->remote_count);
	}
	return local + remote;
}

uint64_t
subscription_reader_count(const struct subscription_reader *reader,
    enum subscription kind, struct slice name)
{
	return count_in_files(reader->files, reader->count, kind, name);
}

/* Advances *link, which is 0 at first. Returns NULL after the last entry. */
static const struct subscription_entry *
next_entry(const struct subscription_mapping *mapping, enum subscription kind,
    uint32_t *link)
{
	const struct subscription_entry *last =
	    subscription_entry_at(mapping, *link);

	if (mapping->table == NULL)
		return NULL;
	*link =
	    last != NULL ? last->next_of_kind : mapping->table->newest[kind];
	return subscription_entry_at(mapping, *link);
}

bool
subscription_reader_next(const struct subscription_reader *reader,
    enum subscription kind, size_t *position, struct slice *name)
{
	uint32_t link = (uint32_t)*position;

	for (size_t i = *position >> LINK_BITS; i < reader->count; i++) {
		const struct subscription_mapping *mapping =
		    &reader->files[i].mapping;
		const struct subscription_entry *entry;

		while ((entry = next_entry(mapping, kind, &link)) != NULL) {
			*name = slice_of(entry->name, entry->name_size);
			*position = i << LINK_BITS | link;
			if ((entry->own_count > 0 || entry->remote_count > 0) &&
			    count_in_files(reader->files, i, kind, *name) == 0)
				return true;
		}
		link = 0;
	}
	return false;
}
