/* Commands of Redis, as kvctl import takes them: the same in pieces. */
#include "common/base/mem.h"
#include "kvctl/migrate/formats/import_commands.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/import_pieces.h"

static void *
create(void)
{
	struct import_commands *reader = mem_new(sizeof(*reader));

	import_commands_init(reader, IMPORT_PIECES_NOW_MS);
	return reader;
}

static void
close_reader(void *reader)
{
	import_commands_deinit(reader);
	mem_free(reader);
}

static enum import_found
next(void *reader, struct import_text *text, struct frame_request *out,
    struct error *err)
{
	return import_commands_next(reader, text, out, err);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct import_pieces_reader reader = {
	    create, close_reader, next};

	import_pieces_check(&reader, slice_of(data, size));
	return 0;
}
