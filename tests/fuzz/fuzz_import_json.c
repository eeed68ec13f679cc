/* Entries in JSON, as kvctl import takes them: the same in pieces. */
#include "common/base/mem.h"
#include "kvctl/migrate/formats/import_json.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/import_pieces.h"

static void *
create(void)
{
	struct import_json *reader = mem_new(sizeof(*reader));

	reader->entry.now_ms = IMPORT_PIECES_NOW_MS;
	reader->whole_bytes_max = 20;
	return reader;
}

static void
close_reader(void *reader)
{
	import_json_deinit(reader);
	mem_free(reader);
}

static enum import_found
next(void *reader, struct import_text *text, struct frame_request *out,
    struct error *err)
{
	struct import_json *json = reader;
	enum import_found found = import_json_next(json, text, out, err);

	/* A collection that was accepted yields all of its parts. */
	while (json->parts.has_more) {
		CHECK(found == IMPORT_ITEM);
		CHECK(import_json_next(json, text, out, err) == IMPORT_ITEM);
	}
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
