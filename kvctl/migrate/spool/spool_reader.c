#include "kvctl/migrate/spool/spool_reader.h"

#include <string.h>

#include "common/os/file.h"
#include "kvctl/migrate/spool/spool_piece.h"

void
spool_reader_init(struct spool_reader *reader, struct spool *spool,
    const struct copy_name *copy, uint64_t position)
{
	*reader = (struct spool_reader){
	    .spool = spool, .copy = *copy, .position = position};
}

void
spool_reader_deinit(struct spool_reader *reader)
{
	file_close(reader->file);
	reader->file = NULL;
}

/* Opens the file that has what follows. */
static enum status
enter_file(struct spool_reader *reader, bool is_next, struct error *err)
{
	if (spool_open_segment(reader->spool, &reader->copy, reader->position,
		&reader->file, &reader->piece_position, err) != STATUS_OK)
		return err->code;
	reader->file_position = 0;
	if (!is_next || reader->piece_position == reader->position)
		return STATUS_OK;
	return error_set(
	    err, STATUS_CORRUPT, "%s is truncated", file_path(reader->file));
}

/* Appends the next piece of the files, which have one. */
static enum status
next_piece(struct spool_reader *reader, struct buffer *out, uint64_t *time_ms,
    struct error *err)
{
	size_t before = buffer_size(out);
	bool is_next = false;

	while (buffer_size(out) == before) {
		if (reader->file == NULL &&
		    enter_file(reader, is_next, err) != STATUS_OK)
			return err->code;
		if (spool_piece_read(reader->file, reader->file_position, out,
			time_ms, err) != STATUS_OK)
			return err->code;
		if (buffer_size(out) > before)
			break;
		if (is_next)
			return error_set(err, STATUS_CORRUPT, "%s is empty",
			    file_path(reader->file));
		is_next = true;
		spool_reader_deinit(reader);
	}
	reader->file_position +=
	    SPOOL_PIECE_HEADER_BYTES + buffer_size(out) - before;
	reader->piece_position += buffer_size(out) - before;
	return STATUS_OK;
}

enum status
spool_reader_next(struct spool_reader *reader, struct buffer *out,
    uint64_t *time_ms, struct error *err)
{
	size_t before = buffer_size(out);
	struct spool_extent extent = spool_look(reader->spool);
	size_t wanted;
	uint8_t *piece;

	if (copy_name_equal(&reader->copy, &extent.copy) &&
	    reader->position >= extent.end)
		return STATUS_OK;
	do {
		out->end = out->start + before;
		if (next_piece(reader, out, time_ms, err) != STATUS_OK)
			return err->code;
	} while (reader->piece_position <= reader->position);
	/* The first piece may have begun before the position. */
	wanted = reader->piece_position - reader->position;
	piece = out->data + out->start + before;
	memmove(piece, out->data + out->end - wanted, wanted);
	out->end = out->start + before + wanted;
	reader->position = reader->piece_position;
	return STATUS_OK;
}
