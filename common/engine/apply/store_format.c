#include "common/engine/apply/store_format.h"

#include <string.h>

#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/engine/command/features.h"

#define HEADER_BYTES 16
#define OFFSET_VERSION 0
#define OFFSET_RULES 1
#define OFFSET_ZERO 2
#define OFFSET_FEATURES 4
#define OFFSET_CLOCK 8

static void
encode_header(uint32_t features, uint64_t clock_ms, uint8_t *header)
{
	unsigned version = features_version(features);

	header[OFFSET_VERSION] = (uint8_t)version;
	header[OFFSET_RULES] = (uint8_t)features_rules(features);
	u16_store(header + OFFSET_ZERO, 0);
	u32_store(header + OFFSET_FEATURES,
	    version == FEATURE_SET_VERSION ? features : 0);
	u64_store(header + OFFSET_CLOCK, clock_ms);
}

void
store_format_encode(
    const struct store_format *format, uint64_t clock_ms, struct buffer *out)
{
	encode_header(
	    format->features, clock_ms, buffer_reserve(out, HEADER_BYTES));
	buffer_commit(out, HEADER_BYTES);
	if ((format->features & FEATURE_SPACES) != 0)
		u64_append(out, key_spaces_encode(&format->spaces));
	if ((format->features & FEATURE_HASHES) != 0)
		buffer_append(out, format->seed, WRITER_ID_BYTES);
}

static enum status
decode_header(const uint8_t *header, uint32_t *features, uint64_t *clock_ms,
    struct error *err)
{
	unsigned version = header[OFFSET_VERSION];
	uint8_t expected[HEADER_BYTES];
	enum status status = STATUS_OK;

	if (version == 0 || version > FEATURE_SET_VERSION)
		return error_set(err, STATUS_VERSION,
		    "applied state: version %u, this program supports %u",
		    version, FEATURE_SET_VERSION);
	if (version == FEATURE_SET_VERSION) {
		*features = u32_load(header + OFFSET_FEATURES);
		status = features_check_listed(*features, err);
	} else {
		*features = features_of_version(version);
	}
	if (status == STATUS_VERSION)
		return error_wrap(err, "applied state");
	*clock_ms = u64_load(header + OFFSET_CLOCK);
	encode_header(*features, *clock_ms, expected);
	if (status != STATUS_OK || *clock_ms > STAMP_MS_MAX ||
	    memcmp(header, expected, HEADER_BYTES) != 0)
		return error_set(
		    err, STATUS_CORRUPT, "applied state: a malformed header");
	return STATUS_OK;
}

static bool
decode_seed(struct slice *input, uint8_t seed[WRITER_ID_BYTES])
{
	struct slice bytes;

	if (!bytes_take(input, WRITER_ID_BYTES, &bytes))
		return false;
	memcpy(seed, bytes.data, WRITER_ID_BYTES);
	return u64_load(seed) != 0;
}

enum status
store_format_take(struct slice *input, struct store_format *out,
    uint64_t *clock_ms, struct error *err)
{
	struct slice header;
	uint64_t word;

	*out = (struct store_format){0};
	if (!bytes_take(input, HEADER_BYTES, &header))
		return error_set(err, STATUS_CORRUPT,
		    "applied state: only %zu bytes", input->size);
	if (decode_header(header.data, &out->features, clock_ms, err) !=
	    STATUS_OK)
		return err->code;
	if ((out->features & FEATURE_SPACES) != 0 &&
	    (!u64_take(input, &word) ||
		!key_spaces_decode(word, &out->spaces) ||
		out->spaces.mark_bytes == 0))
		return error_set(
		    err, STATUS_CORRUPT, "applied state: malformed key spaces");
	if ((out->features & FEATURE_HASHES) != 0 &&
	    !decode_seed(input, out->seed))
		return error_set(
		    err, STATUS_CORRUPT, "applied state: it has no seed");
	return STATUS_OK;
}

struct slice
store_format_value(
    const struct store_format *format, uint8_t bytes[STORE_FORMAT_VALUE_BYTES])
{
	size_t size = 0;

	if (format->features <= FEATURE_SPACES)
		return SLICE_EMPTY;
	bytes[size++] = (uint8_t)features_rules(format->features);
	if ((format->features & FEATURE_HASHES) != 0) {
		memcpy(bytes + size, format->seed, WRITER_ID_BYTES);
		size += WRITER_ID_BYTES;
	}
	if (features_version(format->features) == FEATURE_SET_VERSION) {
		u32_store(bytes + size, format->features);
		size += sizeof(uint32_t);
	}
	return slice_of(bytes, size);
}

void
store_format_learn(struct store_format *format, struct slice value)
{
	uint8_t seed[WRITER_ID_BYTES] = {0};
	uint32_t listed = 0;
	uint8_t rules;

	if (!u8_take(&value, &rules) ||
	    rules > features_rules(FEATURES_KNOWN) ||
	    (rules > 0 && !decode_seed(&value, seed)) ||
	    (value.size > 0 && !u32_take(&value, &listed)) || value.size > 0)
		return;
	format->features |= features_of_rules(rules) | listed;
	if (rules > 0)
		memcpy(format->seed, seed, WRITER_ID_BYTES);
}
