/* Tables, as kvctl import takes them: the same in pieces. */
#include "common/base/mem.h"
#include "kvctl/migrate/formats/import_csv.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/import_pieces.h"

static struct import_csv_options options;

static void *
create(void)
{
	struct import_csv *reader = mem_new(sizeof(*reader));

	reader->entry.now_ms = IMPORT_PIECES_NOW_MS;
	reader->options = options;
	return reader;
}

static void
close_reader(void *reader)
{
	import_csv_deinit(reader);
	mem_free(reader);
}

static enum import_found
next(void *reader, struct import_text *text, struct frame_request *out,
    struct error *err)
{
	return import_csv_next(reader, text, out, err);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct import_pieces_reader reader = {
	    create, close_reader, next};
	static const struct import_csv_options variants[] = {{0},
	    {.key_column = "value", .is_hash = true},
	    {.columns = "key,value,,ttl"}};

	for (size_t i = 0; i < sizeof(variants) / sizeof(variants[0]); i++) {
		options = variants[i];
		import_pieces_check(&reader, slice_of(data, size));
	}
	return 0;
}
