/*
 * Bundles. What decodes is the same, to the very byte, when its batches are
 * gathered again. The second run gathers batches with their headers made
 * right, and changes one byte of what comes of it.
 */
#include "common/base/mem.h"
#include "common/engine/command/bundle.h"
#include "tests/fuzz/batch_repair.h"
#include "tests/fuzz/fuzz.h"

#define BATCH_BYTES_TAKEN 600

static void
decode(struct slice bytes)
{
	struct bundle_builder builder = {0};
	struct bundle_origins origins;
	struct bundle bundle = {0};
	struct batch_origin origin;
	struct error err;

	if (bundle_decode(bytes, &bundle, &err) != STATUS_OK) {
		bundle_deinit(&bundle);
		return;
	}
	CHECK(bundle_origins_decode(bytes, &origins, &err) == STATUS_OK);
	for (uint32_t i = 0; i < bundle.batch_count; i++) {
		const struct batch *batch = &bundle.batches[i];

		CHECK(batch->kind != BATCH_TICK);
		CHECK(batch->stamp_ms == bundle.stamp_ms);
		CHECK(bundle_origins_next(&origins, &origin));
		CHECK(origin.number == batch->origin.number);
		CHECK(bundle_builder_add(&builder, batch->bytes));
	}
	CHECK(!bundle_origins_next(&origins, &origin));
	CHECK(bundle_builder_bytes(&builder) == bytes.size);
	CHECK(slice_equal(
	    bundle_builder_finish(&builder, bundle.stamp_ms), bytes));
	bundle_deinit(&bundle);
	bundle_builder_deinit(&builder);
}

static void
add_batch(struct bundle_builder *builder, struct slice bytes)
{
	uint8_t *copy;
	struct batch batch;
	struct error err;

	if (bytes.size < BATCH_REPAIR_HEADER_BYTES)
		return;
	copy = batch_repair(bytes, &bytes.size);
	if (batch_decode(slice_of(copy, bytes.size), &batch, &err) ==
		STATUS_OK &&
	    batch.kind != BATCH_TICK)
		CHECK(bundle_builder_add(builder, batch.bytes));
	mem_free(copy);
}

static void
gather(struct slice input)
{
	struct bundle_builder builder = {0};
	uint64_t stamp_ms = fuzz_take_number(&input, 0, STAMP_MS_MAX);
	uint64_t place = fuzz_take_number(&input, 0, UINT16_MAX);
	uint8_t change = (uint8_t)fuzz_take_number(&input, 1, UINT8_MAX);
	struct bundle bundle = {0};
	struct slice bytes;
	struct error err;
	uint8_t *copy;

	while (input.size > 0)
		add_batch(&builder, fuzz_take_bytes(&input, BATCH_BYTES_TAKEN));
	bytes = bundle_builder_finish(&builder, stamp_ms);
	CHECK(bundle_decode(bytes, &bundle, &err) == STATUS_OK);
	CHECK(bundle.batch_count == builder.batch_count);
	bundle_deinit(&bundle);
	decode(bytes);
	copy = fuzz_copy(bytes);
	copy[place % bytes.size] ^= change;
	decode(slice_of(copy, bytes.size));
	mem_free(copy);
	bundle_builder_deinit(&builder);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t *bytes = fuzz_copy(slice_of(data, size));

	decode(slice_of(bytes, size));
	gather(slice_of(bytes, size));
	mem_free(bytes);
	return 0;
}
