#include "common/protocols/rdb/rdb_input.h"

#include "common/base/check.h"
#include "common/protocols/rdb/crc64.h"

#define READ_BYTES (256u << 10)

void
rdb_input_deinit(struct rdb_input *input)
{
	buffer_deinit(&input->window);
}

void
rdb_input_pass(struct rdb_input *input, struct slice *rest)
{
	struct slice window = buffer_slice(&input->window);
	size_t size = window.size - rest->size;

	CHECK(rest->size <= window.size);
	input->sum = crc64_add(input->sum, slice_of(window.data, size));
	input->passed += size;
	buffer_consume(&input->window, size);
	*rest = buffer_slice(&input->window);
}

bool
rdb_input_fill(struct rdb_input *input, struct slice *rest, size_t size)
{
	rdb_input_pass(input, rest);
	while (rest->size < size && !input->is_over) {
		uint8_t *place = buffer_reserve(&input->window, READ_BYTES);
		size_t got = 0;

		if (input->read(input->context, place, READ_BYTES, &got,
			&input->err) != STATUS_OK)
			got = 0;
		input->is_over = got == 0;
		buffer_commit(&input->window, got);
		*rest = buffer_slice(&input->window);
	}
	input->is_short = rest->size < size;
	return !input->is_short;
}
