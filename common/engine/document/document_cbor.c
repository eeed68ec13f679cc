#include "common/engine/document/document_cbor.h"

#include <inttypes.h>

#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/codec/json_text.h"
#include "common/engine/document/document_compact.h"
#include "common/engine/document/document_float.h"
#include "common/engine/document/document_value.h"

enum major_type {
	MAJOR_UNSIGNED,
	MAJOR_NEGATIVE,
	MAJOR_BYTES,
	MAJOR_TEXT,
	MAJOR_ARRAY,
	MAJOR_MAP,
	MAJOR_TAG,
	MAJOR_SIMPLE,
};

/* The additional information in the low bits of an item's first byte. */
#define INFO_BITS 5
#define INFO_FALSE 20
#define INFO_NULL 22
#define INFO_1_BYTE 24
#define INFO_2_BYTES 25
#define INFO_8_BYTES 27

struct head {
	enum major_type major;
	unsigned info;
	uint64_t argument;
};

static const struct typed_array {
	uint32_t tag;
	unsigned width; /* of an element, in bytes */
	bool is_signed;
	bool is_float;
	enum float_format format;
} typed_arrays[] = {
    {64, 1, .is_signed = false},
    {69, 2, .is_signed = false},
    {70, 4, .is_signed = false},
    {71, 8, .is_signed = false},
    {72, 1, .is_signed = true},
    {77, 2, .is_signed = true},
    {78, 4, .is_signed = true},
    {79, 8, .is_signed = true},
    {84, 2, .is_float = true, .format = FLOAT_BINARY16},
    {85, 4, .is_float = true, .format = FLOAT_BINARY32},
    {86, 8, .is_float = true, .format = FLOAT_BINARY64},
    {65536, 2, .is_float = true, .format = FLOAT_BFLOAT16},
};

/* The functions below return false once they have filled `err`. */
struct converter {
	struct slice cbor;
	size_t offset;
	struct buffer text;
	struct error *err;
};

static bool
refuse(const struct converter *converter, const char *reason)
{
	error_set(converter->err, STATUS_INVALID,
	    "invalid CBOR at offset %zu of the document: %s", converter->offset,
	    reason);
	return false;
}

static bool
check_room(const struct converter *converter, size_t more_bytes)
{
	if (buffer_size(&converter->text) + more_bytes <= DOCUMENT_BYTES_MAX)
		return true;
	document_too_large(DOCUMENT_BYTES_MAX, converter->err);
	return false;
}

static bool
take_bytes(struct converter *converter, uint64_t size, struct slice *out)
{
	*out = text_behind(converter->cbor, converter->offset);
	if (size > out->size)
		return refuse(converter, "it is truncated");
	out->size = size;
	converter->offset += size;
	return true;
}

static bool
take_head(struct converter *converter, struct head *out)
{
	struct slice bytes;

	if (!take_bytes(converter, 1, &bytes))
		return false;
	out->major = (enum major_type)(bytes.data[0] >> INFO_BITS);
	out->argument = out->info = bytes.data[0] & ((1u << INFO_BITS) - 1);
	if (out->info < INFO_1_BYTE)
		return true;
	if (out->info > INFO_8_BYTES)
		return refuse(converter, "expected a definite length");
	if (!take_bytes(converter, 1u << (out->info - INFO_1_BYTE), &bytes))
		return false;
	out->argument = 0;
	for (size_t i = 0; i < bytes.size; i++)
		out->argument = out->argument << 8 | bytes.data[i];
	return true;
}

static void
append_integer(struct buffer *out, uint64_t bits, bool is_signed)
{
	char text[DECIMAL_BYTES_MAX];

	if (is_signed || bits <= INT64_MAX)
		buffer_append(out, text, decimal_format((int64_t)bits, text));
	else
		buffer_printf(out, "%" PRIu64, bits);
}

static void
append_element(
    struct buffer *out, const struct typed_array *array, const uint8_t *bytes)
{
	bool is_negative = array->is_signed && bytes[array->width - 1] >= 0x80;
	uint64_t bits = is_negative ? UINT64_MAX : 0;

	for (unsigned i = array->width; i > 0; i--)
		bits = bits << 8 | bytes[i - 1];
	if (array->is_float)
		document_float_append(out, array->format,
		    document_float_decode(array->format, bits));
	else
		append_integer(out, bits, array->is_signed);
}

static bool
convert_typed_array(struct converter *converter, uint64_t tag)
{
	const struct typed_array *array = NULL;
	struct slice bytes;
	struct head head;

	for (size_t i = 0; i < sizeof(typed_arrays) / sizeof(*array); i++)
		if (typed_arrays[i].tag == tag)
			array = &typed_arrays[i];
	if (array == NULL)
		return refuse(converter, "unknown tag");
	if (!take_head(converter, &head))
		return false;
	if (head.major != MAJOR_BYTES || head.argument % array->width != 0)
		return refuse(converter, "expected the bytes of a typed array");
	if (!take_bytes(converter, head.argument, &bytes))
		return false;
	buffer_append_byte(&converter->text, '[');
	for (size_t at = 0; at < bytes.size; at += array->width) {
		if (!check_room(converter, 0))
			return false;
		if (at > 0)
			buffer_append_byte(&converter->text, ',');
		append_element(&converter->text, array, bytes.data + at);
	}
	buffer_append_byte(&converter->text, ']');
	return true;
}

static bool
convert_string(struct converter *converter, const struct head *head)
{
	struct slice bytes;
	size_t size;

	if (head->major != MAJOR_TEXT)
		return refuse(converter, "expected a text string");
	if (!take_bytes(converter, head->argument, &bytes))
		return false;
	if (!json_text_measure(bytes, &size))
		return refuse(converter, "a string is not valid UTF-8");
	if (!check_room(converter, size))
		return false;
	json_text_append(&converter->text, bytes);
	return true;
}

static bool
convert_simple(struct converter *converter, const struct head *head)
{
	static const char *const words[] = {"false", "true", "null"};
	static const enum float_format formats[] = {
	    FLOAT_BINARY16, FLOAT_BINARY32, FLOAT_BINARY64};

	/* A single number is a double, in the shortest format that is exact. */
	if (head->info >= INFO_2_BYTES)
		document_float_append(&converter->text, FLOAT_BINARY64,
		    document_float_decode(
			formats[head->info - INFO_2_BYTES], head->argument));
	else if (head->info >= INFO_FALSE && head->info <= INFO_NULL)
		buffer_append_slice(&converter->text,
		    slice_of_string(words[head->info - INFO_FALSE]));
	else
		return refuse(converter, "unknown simple value");
	return true;
}

static bool convert_value(struct converter *converter, unsigned depth);

static bool
convert_container(
    struct converter *converter, const struct head *head, unsigned depth)
{
	bool is_map = head->major == MAJOR_MAP;
	struct head name;

	if (depth == DOCUMENT_DEPTH_MAX) {
		error_set(converter->err, STATUS_INVALID, DOCUMENT_ERROR_DEPTH);
		return false;
	}
	buffer_append_byte(&converter->text, is_map ? '{' : '[');
	for (uint64_t i = 0; i < head->argument; i++) {
		if (i > 0)
			buffer_append_byte(&converter->text, ',');
		if (is_map) {
			if (!take_head(converter, &name) ||
			    !convert_string(converter, &name))
				return false;
			buffer_append_byte(&converter->text, ':');
		}
		if (!convert_value(converter, depth + 1))
			return false;
	}
	buffer_append_byte(&converter->text, is_map ? '}' : ']');
	return true;
}

/* `depth` counts the containers around the value. */
static bool
convert_value(struct converter *converter, unsigned depth)
{
	struct head head;

	if (!check_room(converter, 0) || !take_head(converter, &head))
		return false;
	switch (head.major) {
	case MAJOR_UNSIGNED:
		append_integer(&converter->text, head.argument, false);
		return true;
	case MAJOR_NEGATIVE:
		if (head.argument > INT64_MAX)
			return refuse(converter, "an integer exceeds 64 bits");
		append_integer(&converter->text, ~head.argument, true);
		return true;
	case MAJOR_ARRAY:
	case MAJOR_MAP:
		return convert_container(converter, &head, depth);
	case MAJOR_TAG:
		return convert_typed_array(converter, head.argument);
	case MAJOR_SIMPLE:
		return convert_simple(converter, &head);
	default:
		return convert_string(converter, &head);
	}
}

enum status
document_cbor_convert(struct slice cbor, struct buffer *out, struct error *err)
{
	struct converter converter = {.cbor = cbor, .err = err};
	bool is_valid = convert_value(&converter, 0) &&
	    (converter.offset == cbor.size ||
		refuse(&converter, "bytes follow the value"));
	/* A map may repeat a name, which the stored text must not. */
	enum status status = is_valid
	    ? document_compact(buffer_slice(&converter.text), out, err)
	    : err->code;

	buffer_deinit(&converter.text);
	return status;
}
