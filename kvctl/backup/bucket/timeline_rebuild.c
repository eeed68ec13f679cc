#include "kvctl/backup/bucket/timeline_rebuild.h"

#include <stdio.h>

#include "common/codec/checksum.h"
#include "common/os/file_tree.h"
#include "common/store/store_files.h"
#include "kvctl/backup/bucket/segment_cursor.h"

#define DIRECTORY_MODE 0750
#define SEGMENT_BYTES ((uint64_t)16 << 20)
/* An empty file, whose name continues with that of the first piece. */
#define ORIGIN_PREFIX "from-"

void
timeline_rebuild_close(struct timeline_rebuild *rebuild)
{
	file_close(rebuild->file);
	buffer_deinit(&rebuild->writer.bytes);
	*rebuild = (struct timeline_rebuild){0};
}

/* Reads up to the first damage, and sets *end to its offset in the segment. */
static void
find_intact_end(struct timeline_rebuild *rebuild, struct segment_cursor *cursor,
    uint64_t *end)
{
	struct segment_record record;
	struct error ignored;

	if (segment_cursor_rewind(cursor, &ignored) != STATUS_OK ||
	    cursor->header.number != 1)
		return;
	while (segment_cursor_peek(cursor, &record, &ignored) == STATUS_OK &&
	    record.payload.size > 0 &&
	    (rebuild->number == 0
		    ? cursor->header.number == 1
		    : record.first_sequence == rebuild->last_sequence + 1)) {
		segment_cursor_advance(cursor, &record);
		rebuild->number = cursor->header.number;
		rebuild->last_sequence = record.last_sequence;
		rebuild->last_checksum = checksum32(record.payload, 0);
		*end = cursor->offset;
	}
}

static enum status
cut_segment(const struct timeline_rebuild *rebuild, uint64_t number,
    uint64_t end, struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct file *file;
	enum status status;

	store_file_path(path, rebuild->directory, STORE_SEGMENT, number);
	if (number > rebuild->number)
		return path_remove(file_system_real(), path, err);
	if (file_open_writable(file_system_real(), path, &file, err) !=
	    STATUS_OK)
		return err->code;
	status = file_truncate(file, end, err);
	file_close(file);
	return status;
}

static enum status
resume(struct timeline_rebuild *rebuild, struct error *err)
{
	struct segment_cursor cursor = {.directory = rebuild->directory};
	const struct number_list *list = &cursor.numbers;
	enum status status = segment_cursor_refresh(&cursor, err);
	uint64_t end = 0;

	if (list->count > 0)
		find_intact_end(rebuild, &cursor, &end);
	for (size_t i = 0; i < list->count && status == STATUS_OK; i++)
		if (list->numbers[i] >= rebuild->number)
			status =
			    cut_segment(rebuild, list->numbers[i], end, err);
	segment_cursor_deinit(&cursor);
	return status;
}

enum status
timeline_rebuild_open(struct timeline_rebuild *rebuild, const char *directory,
    const struct archive_piece *first, struct error *err)
{
	char name[sizeof(ORIGIN_PREFIX) + ARCHIVE_PIECE_NAME_BYTES] =
	    ORIGIN_PREFIX;
	struct file_system *fs = file_system_real();
	char origin[PATH_BYTES_MAX];

	timeline_rebuild_close(rebuild);
	snprintf(rebuild->directory, PATH_BYTES_MAX, "%s", directory);
	archive_piece_name(first, name + sizeof(ORIGIN_PREFIX) - 1);
	path_join(origin, directory, name);
	if (path_exists(origin))
		return resume(rebuild, err);
	if ((path_exists(directory) &&
		file_tree_remove(directory, err) != STATUS_OK) ||
	    directory_create(fs, directory, DIRECTORY_MODE, err) != STATUS_OK)
		return err->code;
	return file_put(fs, origin, SLICE_EMPTY, err);
}

bool
timeline_rebuild_has(
    const struct timeline_rebuild *rebuild, const struct archive_piece *piece)
{
	return rebuild->number > 0 &&
	    piece->last_sequence <= rebuild->last_sequence;
}

static enum status
flush(struct timeline_rebuild *rebuild, struct error *err)
{
	struct segment_writer *writer = &rebuild->writer;
	struct slice bytes = buffer_slice(&writer->bytes);

	if (bytes.size > 0 &&
	    file_write_at(rebuild->file, writer->size - bytes.size, bytes,
		err) != STATUS_OK)
		return err->code;
	buffer_clear(&writer->bytes, SEGMENT_BYTES);
	return STATUS_OK;
}

static enum status
begin_segment(struct timeline_rebuild *rebuild,
    struct journal_segment_header header, uint64_t first_sequence,
    struct error *err)
{
	bool is_after_gap =
	    rebuild->number > 0 && first_sequence > rebuild->last_sequence + 1;
	char path[PATH_BYTES_MAX];

	if (flush(rebuild, err) != STATUS_OK)
		return err->code;
	file_close(rebuild->file);
	rebuild->file = NULL;
	rebuild->number += is_after_gap ? 2 : 1;
	rebuild->last_sequence = first_sequence - 1;
	header.number = rebuild->number;
	header.first_sequence = first_sequence;
	segment_writer_begin(&rebuild->writer, &header);
	store_file_path(
	    path, rebuild->directory, STORE_SEGMENT, rebuild->number);
	return file_create(file_system_real(), path, &rebuild->file, err);
}

static bool
differs(const struct timeline_rebuild *rebuild, uint32_t checksum)
{
	return checksum != 0 && rebuild->last_checksum != 0 &&
	    checksum != rebuild->last_checksum;
}

static enum status
refuse_history(struct error *err)
{
	return error_set(
	    err, STATUS_CONFLICT, "it does not continue the piece before it");
}

enum status
timeline_rebuild_append(struct timeline_rebuild *rebuild,
    const struct piece_content *content, struct error *err)
{
	struct segment_reader reader;
	struct segment_record record;
	struct slice last = SLICE_EMPTY;

	if (!segment_reader_init(&reader, content->segment))
		return STATUS_OK;
	if (reader.next_sequence == rebuild->last_sequence + 1 &&
	    differs(rebuild, content->previous_checksum))
		return refuse_history(err);
	if ((rebuild->number == 0 ||
		reader.next_sequence > rebuild->last_sequence + 1) &&
	    begin_segment(rebuild, reader.header, reader.next_sequence, err) !=
		STATUS_OK)
		return err->code;
	while (segment_reader_next(&reader, &record)) {
		if (record.last_sequence == rebuild->last_sequence &&
		    differs(rebuild, checksum32(record.payload, 0)))
			return refuse_history(err);
		if (record.last_sequence <= rebuild->last_sequence)
			continue;
		if (record.first_sequence != rebuild->last_sequence + 1)
			return refuse_history(err);
		if ((rebuild->file == NULL ||
			rebuild->writer.size >= SEGMENT_BYTES) &&
		    begin_segment(rebuild, reader.header, record.first_sequence,
			err) != STATUS_OK)
			return err->code;
		segment_writer_add(&rebuild->writer, &record);
		rebuild->last_sequence = record.last_sequence;
		last = record.payload;
	}
	if (last.size > 0)
		rebuild->last_checksum = checksum32(last, 0);
	return flush(rebuild, err);
}
