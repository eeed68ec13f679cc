#include "common/pubsub/subscription_writer.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/vfs.h>

#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/os/file.h"
#include "common/os/file_lock.h"
#include "common/os/path.h"
#include "common/pubsub/subscription_format.h"

#define TABLE_BYTES_MIN 4096U

/* A table shrinks when it has this many times the size of its source. */
#define SHRINK_FACTOR 4U

struct subscription_writer {
	const struct subscriptions *source;
	struct file *file;
	uint64_t worker;
	uint64_t started_ms; /* 0 before the start, and once it has passed */
	struct subscription_header *header; /* NULL while it does not fit */
	struct subscription_mapping mapping;
	size_t used_bytes; /* of the table */
	uint64_t end_offset; /* of all tables so far */
};

static uint64_t
round_up(uint64_t size, uint64_t unit)
{
	return (size + unit - 1) / unit * unit;
}

static bool
map_header(struct subscription_writer *writer)
{
	size_t size = sizeof(*writer->header);
	struct error ignored;
	void *header;

	if (writer->header != NULL)
		return true;
	if (file_allocate(writer->file, size, &ignored) != STATUS_OK ||
	    file_map(writer->file, size, true, &header, &ignored) != STATUS_OK)
		return false;
	writer->header = header;
	/* Passed subscribers may be in transit; those of a crash are gone. */
	if (writer->header->passed_ms == 0)
		writer->header->started_ms = 0;
	writer->header->worker = writer->worker;
	return true;
}

/* Returns BUSY if the file belongs to another worker, or is in use. */
static enum status
claim_file(
    struct subscription_writer *writer, const char *path, struct error *err)
{
	struct flock lock = {
	    .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_len = 1};
	struct file_system *fs = file_system_real();
	enum status status = file_create_new(fs, path, &writer->file, err);
	uint64_t owner = 0;
	size_t size;

	if (status == STATUS_CONFLICT)
		status = file_open_writable(fs, path, &writer->file, err);
	if (status != STATUS_OK ||
	    file_read_at(writer->file, 0, &owner, sizeof(owner), &size, err) !=
		STATUS_OK)
		return err->code;
	if (owner != 0 && owner != writer->worker)
		return STATUS_BUSY;
	/* Readers take a locked file without a header for a lack of space. */
	(void)!file_allocate(writer->file, sizeof(*writer->header), err);
	if (fcntl(file_descriptor(writer->file), F_OFD_SETLK, &lock) != 0)
		return errno == EAGAIN
		    ? STATUS_BUSY
		    : error_set_errno(err, errno, "lock %s", path);
	return file_size(writer->file, &writer->end_offset, err);
}

enum status
subscription_writer_create(const char *directory, const char *worker,
    const struct subscriptions *source, struct subscription_writer **out,
    struct error *err)
{
	struct subscription_writer *writer = mem_new(sizeof(*writer));
	enum status status = STATUS_BUSY;
	char path[PATH_BYTES_MAX];

	writer->source = source;
	writer->worker = hash64(slice_of_string(worker));
	for (unsigned number = 0; status == STATUS_BUSY; number++) {
		file_close(writer->file);
		writer->file = NULL;
		(void)snprintf(
		    path, sizeof(path), SUBSCRIPTION_FILE, directory, number);
		status = claim_file(writer, path, err);
	}
	if (status != STATUS_OK) {
		subscription_writer_close(writer);
		return status;
	}
	writer->end_offset =
	    round_up(writer->end_offset + 1, SUBSCRIPTION_ALIGNMENT);
	(void)map_header(writer);
	*out = writer;
	return STATUS_OK;
}

void
subscription_writer_close(struct subscription_writer *writer)
{
	if (writer == NULL)
		return;
	subscription_unmap(&writer->mapping);
	if (writer->header != NULL)
		file_unmap(writer->header, sizeof(*writer->header));
	file_close(writer->file);
	mem_free(writer);
}

static size_t
entry_bytes(struct slice name)
{
	return sizeof(struct subscription_entry) +
	    round_up(name.size, sizeof(uint32_t));
}

/* The table must have room. The entry's counts are 0. */
static struct subscription_entry *
add_entry(struct subscription_writer *writer, enum subscription kind,
    struct slice name)
{
	struct subscription_table *table = writer->mapping.table;
	_Atomic uint32_t *bucket = subscription_bucket(&writer->mapping, name);
	uint32_t link = (uint32_t)writer->used_bytes;
	struct subscription_entry *entry = (void *)((uint8_t *)table + link);

	entry->next_in_bucket = *bucket;
	entry->next_of_kind = table->newest[kind];
	entry->kind = kind;
	entry->name_size = (uint32_t)name.size;
	if (name.size > 0)
		memcpy(entry->name, name.data, name.size);
	atomic_store_explicit(bucket, link, memory_order_release);
	atomic_store_explicit(&table->newest[kind], link, memory_order_release);
	writer->used_bytes += entry_bytes(name);
	return entry;
}

/* The node's other workers have their subscribers in their own files. */
static bool
needs_entry(const uint64_t *counts)
{
	return counts[SUBSCRIBER_OWN] > 0 || counts[SUBSCRIBER_CLUSTER] > 0;
}

static void
copy_counts(struct subscription_writer *writer, enum subscription kind)
{
	const uint64_t *counts;
	struct slice name;
	size_t position = 0;

	while (subscriptions_next(
	    writer->source, kind, &position, &name, &counts)) {
		struct subscription_entry *entry;

		if (!needs_entry(counts))
			continue;
		entry = add_entry(writer, kind, name);
		atomic_init(
		    &entry->own_count, (uint32_t)counts[SUBSCRIBER_OWN]);
		atomic_init(
		    &entry->remote_count, (uint32_t)counts[SUBSCRIBER_CLUSTER]);
	}
}

/*
 * Returns the size for a new table. A byte for each name of the other workers
 * makes rebuilds, which pass over those names too, rare enough.
 */
static size_t
measure_table(const struct subscriptions *source, size_t extra_bytes)
{
	size_t bytes = extra_bytes;

	for (unsigned kind = 0; kind < SUBSCRIPTION_KINDS; kind++) {
		const uint64_t *counts;
		struct slice name;
		size_t position = 0;

		while (
		    subscriptions_next(source, kind, &position, &name, &counts))
			bytes += needs_entry(counts) ? entry_bytes(name) : 1;
	}
	return TABLE_BYTES_MIN + 2 * bytes;
}

static bool
allocate_table(struct subscription_writer *writer, size_t size)
{
	int fd = file_descriptor(writer->file);
	uint64_t offset = writer->end_offset;
	struct statfs space;
	struct rlimit limit;
	int result;

	/* Growing a file beyond `ulimit -f` would end the process. */
	if (size > UINT32_MAX || getrlimit(RLIMIT_FSIZE, &limit) != 0 ||
	    offset + size > limit.rlim_cur || fstatfs(fd, &space) != 0)
		return false;
	/* A tmpfs without a size limit reports no blocks. */
	if (space.f_blocks > 0 &&
	    size > space.f_bavail * (uint64_t)space.f_bsize / 2)
		return false;
	writer->end_offset += round_up(size, SUBSCRIPTION_ALIGNMENT);
	do
		result = posix_fallocate(fd, (off_t)offset, (off_t)size);
	while (result == EINTR);
	return result == 0 &&
	    subscription_map(fd, offset, size, true, &writer->mapping);
}

/* Returns false if a reader still has a replaced table. */
static bool
free_old_tables(struct subscription_writer *writer)
{
	uint64_t end = writer->mapping.table != NULL ? writer->mapping.offset
						     : writer->end_offset;
	uint64_t locked = end;

	if (!file_lock_find_first(writer->file, &locked))
		return false;
	if (locked > SUBSCRIPTION_ALIGNMENT)
		(void)fallocate(file_descriptor(writer->file),
		    FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
		    SUBSCRIPTION_ALIGNMENT,
		    (off_t)(locked - SUBSCRIPTION_ALIGNMENT));
	return locked == end;
}

static void
rebuild_table(struct subscription_writer *writer, size_t extra_bytes)
{
	size_t size = measure_table(writer->source, extra_bytes);

	if (!map_header(writer))
		return;
	subscription_unmap(&writer->mapping);
	if (allocate_table(writer, size)) {
		writer->mapping.table->size_bytes = (uint32_t)size;
		writer->used_bytes = sizeof(struct subscription_table) +
		    size / SUBSCRIPTION_BYTES_PER_BUCKET * sizeof(uint32_t);
		for (unsigned kind = 0; kind < SUBSCRIPTION_KINDS; kind++)
			copy_counts(writer, kind);
	}
	writer->header->table_offset = writer->mapping.offset;
	writer->header->passed_ms = 0;
	writer->header->started_ms = writer->started_ms;
	writer->header->has_started = 1;
	(void)free_old_tables(writer);
}

void
subscription_writer_start(struct subscription_writer *writer, uint64_t now_ms)
{
	writer->started_ms = now_ms;
	rebuild_table(writer, 0);
}

void
subscription_writer_pass(struct subscription_writer *writer, uint64_t now_ms)
{
	if (writer->header != NULL && writer->started_ms != 0)
		writer->header->passed_ms = now_ms;
	writer->started_ms = 0;
	subscription_unmap(&writer->mapping);
}

void
subscription_writer_set(struct subscription_writer *writer,
    enum subscription kind, struct slice name, enum subscriber whose,
    uint64_t count)
{
	struct subscription_mapping *mapping = &writer->mapping;
	struct subscription_entry *entry;

	if (whose == SUBSCRIBER_NODE || mapping->table == NULL)
		return;
	entry = subscription_find(mapping, kind, name);
	if (entry == NULL &&
	    writer->used_bytes + entry_bytes(name) > mapping->size_bytes)
		rebuild_table(writer, entry_bytes(name));
	if (mapping->table == NULL)
		return;
	if (entry == NULL)
		entry = add_entry(writer, kind, name);
	if (whose == SUBSCRIBER_OWN)
		entry->own_count = (uint32_t)count;
	else
		entry->remote_count = (uint32_t)count;
}

bool
subscription_writer_maintain(struct subscription_writer *writer)
{
	size_t source_bytes =
	    TABLE_BYTES_MIN + subscriptions_bytes(writer->source);

	if (writer->started_ms == 0)
		return true;
	if (writer->mapping.table == NULL ||
	    writer->mapping.size_bytes > SHRINK_FACTOR * source_bytes)
		rebuild_table(writer, 0);
	return free_old_tables(writer) && writer->mapping.table != NULL;
}
