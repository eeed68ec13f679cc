#include "kvctl/migrate/target/command_batch.h"

#include <string.h>

#include "common/base/array.h"
#include "common/base/mem.h"
#include "common/protocols/resp/resp_parser.h"
#include "common/protocols/resp/resp_writer.h"

/* The memory that is kept for the next commands. */
#define BYTES_KEPT (2u << 20)

void
command_batch_deinit(struct command_batch *batch)
{
	buffer_deinit(&batch->bytes);
	mem_free(batch->cuts);
	*batch = (struct command_batch){0};
}

void
command_batch_add(
    struct command_batch *batch, const struct slice *words, size_t count)
{
	resp_write_command(&batch->bytes, words, count);
	batch->commands++;
}

void
command_batch_cut(struct command_batch *batch, const struct batch_cut *place)
{
	struct batch_cut *cut;

	batch->cuts = array_grow(batch->cuts, batch->cut_count, sizeof(*cut));
	cut = &batch->cuts[batch->cut_count++];
	*cut = *place;
	cut->bytes = buffer_size(&batch->bytes);
	cut->commands = batch->commands;
}

void
command_batch_drop(struct command_batch *batch, uint32_t cut)
{
	struct batch_cut dropped = batch->cuts[cut];

	buffer_consume(&batch->bytes, dropped.bytes);
	if (buffer_size(&batch->bytes) == 0)
		buffer_clear(&batch->bytes, BYTES_KEPT);
	batch->commands -= dropped.commands;
	batch->cut_count -= cut + 1;
	memmove(batch->cuts, batch->cuts + cut + 1,
	    batch->cut_count * sizeof(batch->cuts[0]));
	for (uint32_t i = 0; i < batch->cut_count; i++) {
		batch->cuts[i].bytes -= dropped.bytes;
		batch->cuts[i].commands -= dropped.commands;
	}
	batch->start = dropped;
}

void
command_batch_name(const struct command_batch *batch, uint32_t index,
    char out[IMPORT_COMMAND_NAME_BYTES])
{
	struct slice rest = buffer_slice(&batch->bytes);
	struct resp_parser parser;
	size_t consumed;
	size_t wanted;
	struct error err;

	resp_parser_init(&parser, SIZE_MAX / 2, SIZE_MAX / 2);
	while (resp_parser_next(&parser, rest.data, rest.size, &consumed,
		   &wanted, &err) == RESP_PARSED_COMMAND &&
	    index-- > 0)
		rest = slice_of(rest.data + consumed, rest.size - consumed);
	import_failures_name_command(
	    parser.arguments, index == UINT32_MAX ? parser.count : 0, out);
	resp_parser_deinit(&parser);
}
