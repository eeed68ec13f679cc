#include "kvctl/backup/bucket/segment_cursor.h"

#include "common/codec/checksum.h"
#include "common/store/store_files.h"
#include "storaged/inspect/data_folder.h"

static void
close_segment(struct segment_cursor *cursor)
{
	journal_reader_deinit(&cursor->reader);
	file_close(cursor->file);
	cursor->file = NULL;
}

void
segment_cursor_deinit(struct segment_cursor *cursor)
{
	close_segment(cursor);
	number_list_deinit(&cursor->numbers);
	*cursor = (struct segment_cursor){.directory = cursor->directory};
}

static enum status
open_segment(struct segment_cursor *cursor, uint64_t number, struct error *err)
{
	uint8_t bytes[JOURNAL_SEGMENT_HEADER_BYTES] = {0};
	char path[PATH_BYTES_MAX];
	struct journal_base base;
	enum status status;
	size_t got;

	close_segment(cursor);
	store_file_path(path, cursor->directory, STORE_SEGMENT, number);
	if (file_open(file_system_real(), path, &cursor->file, err) !=
	    STATUS_OK)
		return err->code;
	status = file_read_at(cursor->file, 0, bytes, sizeof(bytes), &got, err);
	if (status == STATUS_OK &&
	    (!journal_segment_header_decode(
		 bytes, &cursor->header, &base.seed) ||
		cursor->header.number != number))
		status = error_set(
		    err, STATUS_CORRUPT, "%s has no intact header", path);
	base.first_sequence = cursor->header.first_sequence;
	cursor->next_sequence = base.first_sequence;
	cursor->offset = sizeof(bytes);
	if (status == STATUS_OK)
		status = journal_reader_init(
		    &cursor->reader, cursor->file, &base, err);
	if (status != STATUS_OK)
		close_segment(cursor);
	return status;
}

/* Lists first, because a segment is complete once the next one is listed. */
enum status
segment_cursor_refresh(struct segment_cursor *cursor, struct error *err)
{
	struct journal_base base = cursor->reader.base;
	struct number_list numbers;

	if (store_files_read(cursor->directory, STORE_SEGMENT, &numbers, err) !=
	    STATUS_OK)
		return err->code;
	number_list_deinit(&cursor->numbers);
	cursor->numbers = numbers;
	if (cursor->file != NULL &&
	    !path_leads_to(
		file_path(cursor->file), file_descriptor(cursor->file)))
		close_segment(cursor);
	if (cursor->file == NULL)
		return STATUS_OK;
	journal_reader_deinit(&cursor->reader);
	return journal_reader_init(&cursor->reader, cursor->file, &base, err);
}

enum status
segment_cursor_rewind(struct segment_cursor *cursor, struct error *err)
{
	return open_segment(cursor, cursor->numbers.numbers[0], err);
}

/* Returns 0 if the cursor is in the last segment. */
static uint64_t
next_number(const struct segment_cursor *cursor)
{
	for (size_t i = 0; i < cursor->numbers.count; i++)
		if (cursor->numbers.numbers[i] > cursor->header.number)
			return cursor->numbers.numbers[i];
	return 0;
}

enum status
segment_cursor_peek(struct segment_cursor *cursor, struct segment_record *out,
    struct error *err)
{
	struct journal_found found;

	*out = (struct segment_record){0};
	for (;;) {
		if (journal_reader_at(&cursor->reader, cursor->offset, &found,
			err) != STATUS_OK)
			return err->code;
		if (found.place == JOURNAL_PLACE_INTACT)
			break;
		if (next_number(cursor) == 0)
			return STATUS_OK;
		if (open_segment(cursor, next_number(cursor), err) != STATUS_OK)
			return err->code;
	}
	*out = (struct segment_record){found.record.first_sequence,
	    journal_record_last(&found.record), found.payload};
	cursor->peeked_bytes = journal_record_bytes(&found.record);
	return STATUS_OK;
}

void
segment_cursor_advance(
    struct segment_cursor *cursor, const struct segment_record *record)
{
	cursor->offset += cursor->peeked_bytes;
	cursor->next_sequence = record->last_sequence + 1;
}

/* Returns the last segment that begins up to `sequence`, or else the first. */
static uint64_t
find_segment(const struct segment_cursor *cursor, uint64_t sequence)
{
	const uint64_t *numbers = cursor->numbers.numbers;

	for (size_t i = cursor->numbers.count; i-- > 1;) {
		struct journal_segment_header header;
		char path[PATH_BYTES_MAX];

		store_file_path(
		    path, cursor->directory, STORE_SEGMENT, numbers[i]);
		if (data_folder_read_segment(path, &header) &&
		    header.first_sequence <= sequence)
			return numbers[i];
	}
	return numbers[0];
}

enum status
segment_cursor_seek(
    struct segment_cursor *cursor, struct journal_mark mark, struct error *err)
{
	struct segment_record record;

	if (open_segment(cursor, find_segment(cursor, mark.sequence), err) !=
	    STATUS_OK)
		return err->code;
	while (cursor->next_sequence <= mark.sequence) {
		if (segment_cursor_peek(cursor, &record, err) != STATUS_OK)
			return err->code;
		if (cursor->next_sequence > mark.sequence)
			break;
		if (record.payload.size == 0 ||
		    record.last_sequence > mark.sequence ||
		    (record.last_sequence == mark.sequence &&
			mark.checksum != 0 &&
			mark.checksum != checksum32(record.payload, 0)))
			return error_set(err, STATUS_CONFLICT,
			    "%s differs from its upload", cursor->directory);
		segment_cursor_advance(cursor, &record);
	}
	return STATUS_OK;
}
