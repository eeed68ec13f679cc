#include "kvctl/backup/bucket/piece_builder.h"

#include "common/base/arithmetic.h"
#include "common/codec/checksum.h"
#include "kvctl/backup/bucket/record_summary.h"

#define FULL_BYTES ((uint64_t)8 << 20)
#define SMALL_BYTES ((uint64_t)64 << 10)
#define RUN_PIECES 64

void
piece_builder_deinit(struct piece_builder *builder)
{
	buffer_deinit(&builder->next.records.bytes);
	buffer_deinit(&builder->run.records.bytes);
	*builder = (struct piece_builder){0};
}

void
piece_builder_resume(struct piece_builder *builder,
    const struct archive_piece *last, const struct piece_content *content)
{
	piece_builder_deinit(builder);
	builder->last = *last;
	builder->last_checksum = content->last_checksum;
	builder->last_stamp_ms = content->last_stamp_ms;
	builder->last_index = last->last_position;
}

void
piece_builder_begin(struct piece_builder *builder,
    const struct journal_segment_header *header, bool is_log)
{
	const struct archive_piece *last = &builder->last;
	bool is_linked = last->last_sequence + 1 == header->first_sequence;
	struct piece_draft *next = &builder->next;

	if (!is_linked)
		builder->last_checksum = 0;
	next->piece = *last;
	next->piece.kind = PIECE_RECORDS;
	next->piece.is_log = is_log;
	next->piece.first_sequence = header->first_sequence;
	next->piece.last_sequence = header->first_sequence - 1;
	if (!is_log)
		next->piece.last_position = next->piece.last_sequence;
	next->piece.first_position = next->piece.last_position + 1;
	next->piece.previous_id = is_linked ? last->id : 0;
	next->previous_checksum = builder->last_checksum;
	buffer_clear(&next->records.bytes, 2 * FULL_BYTES);
	segment_writer_begin(&next->records, header);
}

bool
piece_builder_add(
    struct piece_builder *builder, const struct segment_record *record)
{
	struct archive_piece *piece = &builder->next.piece;
	struct record_summary summary;

	if (builder->next.records.size >= FULL_BYTES ||
	    record->first_sequence != piece->last_sequence + 1)
		return false;
	summary = record_summarize(record, piece->is_log);
	/* A log skips the entries that its node received in a snapshot. */
	if (summary.first_position > piece->last_position + 1) {
		if (piece->last_sequence >= piece->first_sequence)
			return false;
		piece->first_position = summary.first_position;
		piece->previous_id = 0;
	}
	piece->last_position =
	    u64_max(piece->last_position, summary.last_position);
	piece->last_sequence = record->last_sequence;
	if (summary.first_position <= builder->last_index ||
	    (summary.stamp_ms > 0 && summary.stamp_ms < builder->last_stamp_ms))
		piece->rewound_position = piece->last_position;
	if (summary.stamp_ms > 0)
		builder->last_stamp_ms = summary.stamp_ms;
	if (summary.is_write)
		piece->last_write_ms = summary.stamp_ms;
	builder->last_index = summary.last_position;
	builder->last_checksum = checksum32(record->payload, 0);
	segment_writer_add(&builder->next.records, record);
	return true;
}

static void
extend_run(struct piece_builder *builder)
{
	const struct piece_draft *next = &builder->next;
	struct piece_draft *run = &builder->run;
	struct segment_reader reader;
	struct segment_record record;

	(void)segment_reader_init(&reader, buffer_slice(&next->records.bytes));
	if (builder->run_count++ == 0) {
		run->piece = next->piece;
		run->previous_checksum = next->previous_checksum;
		segment_writer_begin(&run->records, &reader.header);
	}
	while (segment_reader_next(&reader, &record))
		segment_writer_add(&run->records, &record);
}

void
piece_builder_finish(struct piece_builder *builder, uint64_t archived_s,
    uint64_t id, struct piece_content *out)
{
	const struct piece_draft *draft = &builder->next;
	bool is_small = draft->records.size <= SMALL_BYTES;

	if (!is_small || draft->piece.previous_id == 0)
		builder->run_count = 0;
	if (is_small)
		extend_run(builder);
	builder->last = draft->piece;
	builder->last.archived_s = archived_s;
	builder->last.id = id;
	if (builder->run_count == RUN_PIECES) {
		draft = &builder->run;
		builder->last.first_position = draft->piece.first_position;
		builder->last.first_sequence = draft->piece.first_sequence;
		builder->last.previous_id = draft->piece.previous_id;
		builder->run_count = 0;
	}
	*out = (struct piece_content){
	    .segment = buffer_slice(&draft->records.bytes),
	    .previous_checksum = draft->previous_checksum,
	    .last_checksum = builder->last_checksum,
	    .last_stamp_ms = builder->last_stamp_ms,
	};
}

void
piece_builder_mark(struct piece_builder *builder,
    const struct journal_segment_header *header, struct archive_piece *mark,
    struct piece_content *out)
{
	struct journal_segment_header after = *header;

	after.first_sequence = builder->last.last_sequence + 1;
	piece_builder_begin(builder, &after, builder->last.is_log);
	*mark = builder->next.piece;
	mark->kind = PIECE_MARK;
	*out = (struct piece_content){
	    .segment = buffer_slice(&builder->next.records.bytes),
	    .previous_checksum = builder->last_checksum,
	    .last_checksum = builder->last_checksum,
	    .last_stamp_ms = builder->last_stamp_ms,
	};
}
