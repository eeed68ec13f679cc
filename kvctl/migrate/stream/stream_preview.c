#include "kvctl/migrate/stream/stream_preview.h"

#include "common/base/mem.h"
#include "common/base/word.h"
#include "common/protocols/resp/resp_parser.h"
#include "kvctl/migrate/spool/spool_reader.h"
#include "kvctl/migrate/target/key_range.h"

/* PFCOUNT is replicated when it has cached its result. */
#define NO_CHANGES \
	"PING REPLCONF SELECT MULTI EXEC PUBLISH SPUBLISH SCRIPT PFCOUNT"
#define DELETIONS "DEL UNLINK HDEL"

/* The limits of the applier, which reports a longer command. */
#define ARGUMENT_BYTES_MAX (64u << 20)
#define REQUEST_BYTES_MAX (65u << 20)

struct stream_preview {
	struct spool_reader reader;
	struct buffer bytes; /* that were read, and are not parsed yet */
	struct resp_parser parser;
	bool scripts_can_write;
	bool is_in_multi;
};

struct stream_preview *
stream_preview_create(const struct spool_reader *reader, uint64_t position,
    bool scripts_can_write)
{
	struct stream_preview *preview = mem_new(sizeof(*preview));

	spool_reader_init(
	    &preview->reader, reader->spool, &reader->copy, position);
	resp_parser_init(
	    &preview->parser, ARGUMENT_BYTES_MAX, REQUEST_BYTES_MAX);
	preview->scripts_can_write = scripts_can_write;
	return preview;
}

void
stream_preview_close(struct stream_preview *preview)
{
	if (preview == NULL)
		return;
	spool_reader_deinit(&preview->reader);
	buffer_deinit(&preview->bytes);
	resp_parser_deinit(&preview->parser);
	mem_free(preview);
}

/* Returns true if the command that the parser has is a client's write. */
static bool
take_command(struct stream_preview *preview)
{
	struct slice name = preview->parser.arguments[0];

	if (slice_is_word(name, "MULTI") || slice_is_word(name, "EXEC"))
		preview->is_in_multi = slice_is_word(name, "MULTI");
	if (command_names_have(DELETIONS, name))
		return preview->is_in_multi && preview->scripts_can_write;
	return !command_names_have(NO_CHANGES, name);
}

static bool
find_write(struct stream_preview *preview)
{
	enum resp_parsed parsed = RESP_PARSED_COMMAND;

	while (
	    parsed == RESP_PARSED_COMMAND && buffer_size(&preview->bytes) > 0) {
		struct slice rest = buffer_slice(&preview->bytes);
		struct error ignored;
		size_t consumed;
		size_t wanted;

		parsed = resp_parser_next(&preview->parser, rest.data,
		    rest.size, &consumed, &wanted, &ignored);
		if (parsed == RESP_PARSED_ERROR ||
		    (parsed == RESP_PARSED_COMMAND && take_command(preview)))
			return true;
		buffer_consume(&preview->bytes, consumed);
	}
	return false;
}

enum status
stream_preview_step(struct stream_preview *preview, uint64_t timeout_ms,
    bool *has_write, struct error *err)
{
	struct spool_reader *reader = &preview->reader;
	uint64_t before = reader->position;
	uint64_t received_ms;

	if (spool_reader_next(reader, &preview->bytes, &received_ms, err) !=
	    STATUS_OK)
		return err->code;
	if (reader->position == before)
		spool_await(reader->spool, &reader->copy, before, timeout_ms);
	*has_write = find_write(preview);
	return STATUS_OK;
}

uint64_t
stream_preview_position(const struct stream_preview *preview)
{
	return preview->reader.position - buffer_size(&preview->bytes);
}
