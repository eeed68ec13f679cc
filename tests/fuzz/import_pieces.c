#include "tests/fuzz/import_pieces.h"

#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/base/limits.h"
#include "common/protocols/binary/frame_request.h"
#include "tests/fuzz/fuzz.h"

/* Notes what was found, as the frame that would be sent. */
static void
note(struct buffer *seen, enum import_found found,
    const struct frame_request *request)
{
	if (found != IMPORT_ITEM) {
		buffer_append_byte(seen, (uint8_t)found);
		return;
	}
	CHECK(request->key.size >= 1 && request->key.size <= KEY_BYTES_MAX);
	CHECK(request->value.size <= VALUE_BYTES_MAX);
	frame_request_encode(seen, request);
}

/*
 * Feeds the text in pieces of `step` bytes. Each time it is at a new address,
 * and ends exactly at the end of its allocation.
 */
static void
run(const struct import_pieces_reader *reader, struct slice all, size_t step,
    struct buffer *seen)
{
	void *state = reader->create();
	size_t taken = 0;
	size_t shown = 0;
	enum import_found found = IMPORT_MORE;

	while (found == IMPORT_MORE && shown < all.size) {
		uint8_t *copy;
		struct import_text text;

		shown = all.size - shown < step ? all.size : shown + step;
		copy = mem_dup(all.data + taken, shown - taken);
		text = (struct import_text){
		    slice_of(copy, shown - taken), shown == all.size};
		do {
			struct frame_request request;
			struct error err;
			size_t before = text.rest.size;

			found = reader->next(state, &text, &request, &err);
			CHECK(text.rest.size <= before);
			if (found == IMPORT_NOTHING || found == IMPORT_WRONG)
				CHECK(text.rest.size < before ||
				    found == IMPORT_WRONG);
			if (found != IMPORT_NOTHING && found != IMPORT_MORE)
				note(seen, found, &request);
		} while (found != IMPORT_MORE && found != IMPORT_BROKEN &&
		    text.rest.size > 0);
		if (found != IMPORT_BROKEN)
			found = IMPORT_MORE;
		taken = shown - text.rest.size;
		mem_free(copy);
	}
	reader->close(state);
}

void
import_pieces_check(
    const struct import_pieces_reader *reader, struct slice input)
{
	size_t step = (size_t)fuzz_take_number(&input, 1, 64);
	struct buffer text = {0};
	struct buffer whole = {0};
	struct buffer pieces = {0};

	/* As every file ends, once import_source has read it. */
	buffer_append_slice(&text, input);
	buffer_append_byte(&text, '\n');
	run(reader, buffer_slice(&text), SIZE_MAX / 2, &whole);
	run(reader, buffer_slice(&text), step, &pieces);
	CHECK(slice_equal(buffer_slice(&whole), buffer_slice(&pieces)));
	buffer_deinit(&text);
	buffer_deinit(&whole);
	buffer_deinit(&pieces);
}
