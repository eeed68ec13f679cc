#include "kvctl/backup/bucket/segment_image.h"

void
segment_writer_begin(
    struct segment_writer *writer, const struct journal_segment_header *header)
{
	uint8_t bytes[JOURNAL_SEGMENT_HEADER_BYTES];

	writer->base.seed = journal_segment_header_encode(bytes, header);
	writer->base.first_sequence = header->first_sequence;
	writer->size = sizeof(bytes);
	buffer_replace(&writer->bytes, slice_of(bytes, sizeof(bytes)));
}

void
segment_writer_add(
    struct segment_writer *writer, const struct segment_record *record)
{
	const struct journal_record_header header = {
	    .first_sequence = record->first_sequence,
	    .count = record->last_sequence - record->first_sequence + 1,
	    .durable_bytes = (uint32_t)writer->size,
	};
	uint8_t bytes[JOURNAL_RECORD_HEADER_BYTES_MAX];
	size_t size = journal_record_header_encode(
	    bytes, &header, record->payload, &writer->base, writer->size);

	buffer_append(&writer->bytes, bytes, size);
	buffer_append_slice(&writer->bytes, record->payload);
	writer->size += size + record->payload.size;
}

bool
segment_reader_init(struct segment_reader *reader, struct slice bytes)
{
	*reader = (struct segment_reader){
	    .bytes = bytes, .offset = JOURNAL_SEGMENT_HEADER_BYTES};
	if (bytes.size < JOURNAL_SEGMENT_HEADER_BYTES ||
	    !journal_segment_header_decode(
		bytes.data, &reader->header, &reader->base.seed))
		return false;
	reader->base.first_sequence = reader->header.first_sequence;
	reader->next_sequence = reader->header.first_sequence;
	return reader->next_sequence > 0;
}

bool
segment_reader_next(struct segment_reader *reader, struct segment_record *out)
{
	struct slice rest = slice_of(reader->bytes.data + reader->offset,
	    reader->bytes.size - reader->offset);
	struct journal_record_header header;
	struct slice payload;

	if (!journal_record_header_decode(
		rest, &reader->base, reader->offset, &header) ||
	    journal_record_bytes(&header) > rest.size ||
	    header.first_sequence != reader->next_sequence)
		return false;
	payload =
	    slice_of(rest.data + header.header_bytes, header.payload_bytes);
	if (!journal_record_payload_is_intact(&header, payload))
		return false;
	*out = (struct segment_record){
	    header.first_sequence, journal_record_last(&header), payload};
	reader->offset += journal_record_bytes(&header);
	reader->next_sequence = out->last_sequence + 1;
	return true;
}
