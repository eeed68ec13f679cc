/* Commands of Redis, as kvctl import takes them: the same in pieces. */
#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/protocols/binary/frame_request.h"
#include "kvctl/migrate/formats/import_commands.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/import_pieces.h"

static void *
create(void)
{
	struct import_commands *reader = mem_new(sizeof(*reader));

	import_commands_init(reader);
	return reader;
}

static void
close_reader(void *reader)
{
	import_commands_deinit(reader);
	mem_free(reader);
}

/* Presents a command as a write, so that the harness can compare it. */
static enum import_found
next(void *reader, struct import_text *text, struct frame_request *out,
    struct error *err)
{
	static uint64_t digest;
	struct import_command command;
	enum import_found found =
	    import_commands_next(reader, text, &command, err);

	if (found != IMPORT_ITEM)
		return found;
	digest = command.kind;
	for (size_t i = 0; i < command.count; i++)
		digest = checksum64(command.words[i], digest);
	for (uint32_t i = 0; (i = resp_keys_next(&command.keys, i)) != 0;)
		CHECK(i < command.count);
	*out = (struct frame_request){.opcode = FRAME_OPCODE_PUT,
	    .key = slice_of(&digest, sizeof(digest))};
	return found;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct import_pieces_reader reader = {
	    create, close_reader, next};

	import_pieces_check(&reader, slice_of(data, size));
	return 0;
}
