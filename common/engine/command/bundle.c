#include "common/engine/command/bundle.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/integer.h"

#define BUNDLE_VERSION 1

#define OFFSET_VERSION 0
#define OFFSET_PADDING 1
#define OFFSET_STAMP 2

/* Memory that a builder keeps between bundles. */
#define BUILDER_KEEP_BYTES_MAX (4u << 20)

_Static_assert(BUNDLE_BYTES_MAX % BUNDLE_UNIT_BYTES == 0, "whole units");

static size_t
padding_behind(size_t size)
{
	return (BUNDLE_UNIT_BYTES - size % BUNDLE_UNIT_BYTES) %
	    BUNDLE_UNIT_BYTES;
}

enum status
bundle_origins_decode(
    struct slice bytes, struct bundle_origins *out, struct error *err)
{
	static const uint8_t zeroes[BUNDLE_UNIT_BYTES];
	size_t padding;

	if (bytes.size < BUNDLE_HEADER_BYTES || bytes.size > BUNDLE_BYTES_MAX ||
	    bytes.size % BUNDLE_UNIT_BYTES != 0)
		return error_set(err, STATUS_INVALID, "%zu bytes", bytes.size);
	if (bytes.data[OFFSET_VERSION] != BUNDLE_VERSION)
		return error_set(err, STATUS_VERSION,
		    "version %u, this program supports %u",
		    bytes.data[OFFSET_VERSION], BUNDLE_VERSION);
	padding = bytes.data[OFFSET_PADDING];
	if (padding >= BUNDLE_UNIT_BYTES ||
	    padding > bytes.size - BUNDLE_HEADER_BYTES ||
	    memcmp(bytes.data + bytes.size - padding, zeroes, padding) != 0)
		return error_set(err, STATUS_INVALID, "malformed padding");
	out->stamp_ms = u48_load(bytes.data + OFFSET_STAMP);
	out->rest = slice_of(bytes.data + BUNDLE_HEADER_BYTES,
	    bytes.size - BUNDLE_HEADER_BYTES - padding);
	return STATUS_OK;
}

bool
bundle_origins_next(struct bundle_origins *origins, struct batch_origin *out)
{
	struct slice bytes;
	struct error err;

	if (origins->rest.size == 0)
		return false;
	CHECK(varint_sized_take(&origins->rest, &bytes));
	CHECK(batch_decode_origin(bytes, out, &err) == STATUS_OK);
	return true;
}

uint32_t
bundle_origins_features(struct bundle_origins origins)
{
	uint32_t features = 0;
	struct slice bytes;

	while (varint_sized_take(&origins.rest, &bytes))
		features |= batch_features(bytes);
	return features;
}

/* The place for the next batch. */
static struct batch *
next_place(struct bundle *bundle)
{
	bundle->batches = array_reserve(bundle->batches, bundle->batch_count,
	    &bundle->capacity, 16, sizeof(struct batch));
	return &bundle->batches[bundle->batch_count];
}

static enum status
decode_batches(struct bundle *bundle, struct slice rest, struct error *err)
{
	while (rest.size > 0) {
		struct batch *batch;
		struct slice bytes;

		if (bundle->batch_count == BUNDLE_BATCHES_MAX)
			return error_set(err, STATUS_INVALID,
			    "more than %u batches", BUNDLE_BATCHES_MAX);
		if (!varint_sized_take(&rest, &bytes))
			return error_set(err, STATUS_INVALID,
			    "batch %" PRIu32 " is truncated",
			    bundle->batch_count);
		batch = next_place(bundle);
		if (batch_decode(bytes, batch, err) != STATUS_OK)
			return error_wrap(
			    err, "number %" PRIu32, bundle->batch_count);
		if (batch->kind == BATCH_TICK ||
		    batch->stamp_ms != bundle->stamp_ms)
			return error_set(err, STATUS_INVALID,
			    "batch %" PRIu32 " has no writer, or its timestamp "
			    "differs from the bundle's",
			    bundle->batch_count);
		bundle->batch_count++;
	}
	return STATUS_OK;
}

enum status
bundle_decode(struct slice bytes, struct bundle *bundle, struct error *err)
{
	struct bundle_origins encoded = {0};
	enum status status = bundle_origins_decode(bytes, &encoded, err);

	bundle->stamp_ms = encoded.stamp_ms;
	bundle->batch_count = 0;
	if (status == STATUS_OK)
		status = decode_batches(bundle, encoded.rest, err);
	if (status == STATUS_OK)
		return STATUS_OK;
	bundle->stamp_ms = 0;
	bundle->batch_count = 0;
	return error_wrap(err, "bundle");
}

void
bundle_deinit(struct bundle *bundle)
{
	mem_free(bundle->batches);
	*bundle = (struct bundle){0};
}

void
bundle_builder_deinit(struct bundle_builder *builder)
{
	buffer_deinit(&builder->buffer);
	*builder = (struct bundle_builder){0};
}

void
bundle_builder_reset(struct bundle_builder *builder)
{
	struct buffer buffer = builder->buffer;

	buffer_clear(&buffer, BUILDER_KEEP_BYTES_MAX);
	*builder = (struct bundle_builder){.buffer = buffer};
}

/* Room for the header is made with the first batch, and filled last. */
static void
reserve_header(struct bundle_builder *builder)
{
	if (buffer_size(&builder->buffer) > 0)
		return;
	(void)buffer_reserve(&builder->buffer, BUNDLE_HEADER_BYTES);
	buffer_commit(&builder->buffer, BUNDLE_HEADER_BYTES);
}

bool
bundle_builder_add(struct bundle_builder *builder, struct slice batch)
{
	size_t size = varint_size(batch.size) + batch.size;
	struct batch decoded;
	struct error err;
	uint8_t *place;

	CHECK(!builder->finished);
	CHECK(batch.size > 0 && batch.size <= BATCH_BYTES_MAX);
	CHECK_SLOW(batch_decode(batch, &decoded, &err) == STATUS_OK &&
	    decoded.kind != BATCH_TICK);
	reserve_header(builder);
	if (builder->batch_count == BUNDLE_BATCHES_MAX ||
	    size > BUNDLE_BYTES_MAX - buffer_size(&builder->buffer))
		return false;
	place = buffer_reserve(&builder->buffer, size);
	memcpy(place + varint_store(place, batch.size), batch.data, batch.size);
	buffer_commit(&builder->buffer, size);
	builder->batch_count++;
	return true;
}

size_t
bundle_builder_bytes(const struct bundle_builder *builder)
{
	size_t size = buffer_size(&builder->buffer);

	return size == 0 ? BUNDLE_HEADER_BYTES : size + padding_behind(size);
}

/* Sets the stamp of each batch where it stands. */
static void
stamp_batches(struct bundle_builder *builder, uint64_t stamp_ms)
{
	uint8_t *start = builder->buffer.data + builder->buffer.start;
	struct slice rest = buffer_slice(&builder->buffer);
	struct slice batch;

	CHECK(bytes_take(&rest, BUNDLE_HEADER_BYTES, &batch));
	while (rest.size > 0) {
		CHECK(varint_sized_take(&rest, &batch));
		batch_set_stamp(start + (batch.data - start), stamp_ms);
	}
}

struct slice
bundle_builder_finish(struct bundle_builder *builder, uint64_t stamp_ms)
{
	size_t padding;
	uint8_t *header;

	CHECK(!builder->finished);
	CHECK(stamp_ms <= STAMP_MS_MAX);
	reserve_header(builder);
	stamp_batches(builder, stamp_ms);
	padding = padding_behind(buffer_size(&builder->buffer));
	memset(buffer_reserve(&builder->buffer, BUNDLE_UNIT_BYTES), 0,
	    BUNDLE_UNIT_BYTES);
	buffer_commit(&builder->buffer, padding);
	header = builder->buffer.data + builder->buffer.start;
	header[OFFSET_VERSION] = BUNDLE_VERSION;
	header[OFFSET_PADDING] = (uint8_t)padding;
	u48_store(header + OFFSET_STAMP, stamp_ms);
	builder->finished = true;
	return buffer_slice(&builder->buffer);
}
