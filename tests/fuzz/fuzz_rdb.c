/*
 * RDB files as kvctl import reads them: reading in pieces gives the same
 * result, and yields only writes that a node accepts.
 */
#include <string.h>

#include "common/base/buffer.h"
#include "common/base/limits.h"
#include "common/engine/types/elements.h"
#include "kvctl/migrate/formats/import_rdb.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_request.h"
#include "common/protocols/search/index_script.h"
#include "tests/fuzz/fuzz.h"

#define NOW_MS UINT64_C(1000000000000)

/* A few input bytes can declare many hashes with many fields each. */
#define SEEN_BYTES_MAX (1u << 20)

struct pieces {
	struct slice rest;
	size_t step;
};

static enum status
read_piece(
    void *context, uint8_t *bytes, size_t size, size_t *got, struct error *err)
{
	struct pieces *pieces = context;

	(void)err;
	*got =
	    pieces->rest.size < pieces->step ? pieces->rest.size : pieces->step;
	*got = *got < size ? *got : size;
	memcpy(bytes, pieces->rest.data, *got);
	pieces->rest.data += *got;
	pieces->rest.size -= *got;
	return STATUS_OK;
}

static void
check_request(const struct frame_request *request)
{
	CHECK(request->key.size >= 1 && request->key.size <= KEY_BYTES_MAX);
	CHECK(request->value.size <= VALUE_BYTES_MAX);
	if (request->opcode == FRAME_OPCODE_ELEMENTS)
		CHECK(elements_check(request->value));
}

/* RediSearch's data yields only valid scripts. */
static void
check_indexes(const struct index_list *indexes)
{
	struct slice rest = buffer_slice(&indexes->bytes);
	struct listed_index index;

	while (index_list_next(&rest, &index)) {
		struct index_script script;
		struct arena memory = {0};
		struct error err;

		if (index_script_parse(index.script, &memory, &script, &err) ==
		    STATUS_OK)
			CHECK(slice_equal(script.name, index.name));
		else
			CHECK(!index.is_module_data);
		arena_deinit(&memory);
	}
}

/* Appends what is found, as the frames that would be sent. */
static void
run(struct slice file, size_t step, struct buffer *seen)
{
	struct pieces pieces = {file, step};
	struct index_list indexes = {0};
	struct import_rdb *rdb = import_rdb_create(read_piece, &pieces,
	    &(struct import_rdb_options){
		.now_ms = NOW_MS, .indexes = &indexes});
	enum import_found found;

	do {
		struct frame_request request;
		struct error err;
		bool had_more = import_rdb_place(rdb).has_more;

		found = import_rdb_next(rdb, &request, &err);
		CHECK(import_rdb_place(rdb).goes_on == had_more);
		buffer_append_byte(seen, (uint8_t)found);
		if (found != IMPORT_ITEM)
			continue;
		if (import_rdb_place(rdb).is_library) {
			CHECK(request.value.size >= 1);
			CHECK(request.value.size <= VALUE_BYTES_MAX);
			buffer_append_slice(seen, request.value);
			continue;
		}
		check_request(&request);
		frame_request_encode(seen, &request);
	} while (found != IMPORT_NOTHING && found != IMPORT_BROKEN &&
	    buffer_size(seen) < SEEN_BYTES_MAX);
	import_rdb_close(rdb);
	check_indexes(&indexes);
	buffer_append_slice(seen, buffer_slice(&indexes.bytes));
	index_list_deinit(&indexes);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice file = slice_of(data, size);
	size_t step = 1 + (size_t)fuzz_take_number(&file, 1, 64);
	struct buffer whole = {0};
	struct buffer pieces = {0};

	run(file, SIZE_MAX, &whole);
	run(file, step, &pieces);
	CHECK(slice_equal(buffer_slice(&whole), buffer_slice(&pieces)));
	buffer_deinit(&whole);
	buffer_deinit(&pieces);
	return 0;
}
