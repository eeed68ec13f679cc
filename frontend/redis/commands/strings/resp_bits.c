/* The commands of the Redis protocol on the bits of values. */
#include <string.h>

#include "common/base/bitmap.h"
#include "common/codec/append.h"
#include "common/codec/decimal.h"
#include "common/engine/command/bit_field.h"
#include "common/engine/command/command.h"
#include "common/base/limits.h"
#include "frontend/redis/commands/strings/resp_conditional.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/strings/resp_string.h"
#include "common/protocols/resp/resp_writer.h"

#define ERROR_OFFSET "ERR bit offset is not an integer or out of range"
#define ERROR_OFFSET_LIMIT \
	ERROR_OFFSET ": a string has at most %zu bytes (limits.value_size)"
#define ERROR_BIT "ERR bit is not an integer or out of range"
#define ERROR_WIDTH                                                            \
	"ERR Invalid bitfield type. Use something like i16 u8. Note that u64 " \
	"is not supported but i64 is."

/*
 * Parses a bit offset, or with the prefix '#' an index of fields of `width`
 * bits. The offset is below BIT_FIELD_OFFSETS. Returns false after writing the
 * error.
 */
static bool
take_offset(
    struct resp_call *call, uint32_t index, unsigned width, uint64_t *offset)
{
	struct slice text = call->arguments[index];
	bool counts_fields = width > 0 && text.size > 0 && text.data[0] == '#';
	uint64_t unit = counts_fields ? width : 1;
	int64_t number;

	if (counts_fields)
		text = slice_of(text.data + 1, text.size - 1);
	if (decimal_parse(text, &number) && number >= 0 &&
	    (uint64_t)number <= (BIT_FIELD_OFFSETS - 1) / unit) {
		*offset = (uint64_t)number * unit;
		return true;
	}
	return resp_reject(call, ERROR_OFFSET);
}

/* How many bits the largest value has. */
static uint64_t
value_bits(const struct resp_call *call)
{
	return (uint64_t)call->server->value_bytes_max * 8;
}

/* Reads a field of the string. Returns false as resp_look_up() does. */
static bool
read_field(struct resp_call *call, struct resp_string *string,
    struct bit_field field, int64_t *number)
{
	size_t size;
	size_t offset = bit_field_isolate(&field, &size);
	struct slice bytes;

	if (!resp_string_read(call, string, offset, size, &bytes))
		return false;
	*number = bit_field_read(bytes, &field);
	return true;
}

enum answer
resp_run_getbit(struct resp_call *call)
{
	struct bit_field field = {.width = 1};
	struct resp_string string;
	int64_t bit;

	if (!take_offset(call, 2, 0, &field.offset) ||
	    !resp_string_open(call, 1, &string) ||
	    !read_field(call, &string, field, &bit))
		return resp_unread(call);
	resp_write_integer(call->out, bit);
	return ANSWER_REPLIED;
}

/* Queues what the list says of the bits of argument 1. */
static enum answer
queue_bits(struct resp_call *call, struct slice list)
{
	struct command command = {.op = COMMAND_BITS,
	    .database = call->database,
	    .key = call->arguments[1],
	    .value = list};

	return resp_queue(call, &command, 1);
}

enum answer
resp_run_setbit(struct resp_call *call)
{
	struct bit_field field = {.op = BIT_FIELD_SET, .width = 1};
	struct buffer list = {0};
	enum answer answer;

	if (!take_offset(call, 2, 0, &field.offset))
		return ANSWER_REPLIED;
	if (field.offset >= value_bits(call))
		return resp_refuse_limit(
		    call, ERROR_OFFSET_LIMIT, call->server->value_bytes_max);
	if (!decimal_parse(call->arguments[3], &field.number) ||
	    (field.number & ~1) != 0)
		return resp_refuse(call, ERROR_BIT);
	if (!resp_check_key(call, 1))
		return ANSWER_REPLIED;
	bit_field_append(&list, &field);
	answer = queue_bits(call, buffer_slice(&list));
	buffer_deinit(&list);
	return answer;
}

/* Takes what BITFIELD calls a type: i8, u63. */
static bool
take_width(struct resp_call *call, uint32_t index, struct bit_field *field)
{
	struct slice text = call->arguments[index];
	int64_t width;

	field->is_signed = text.size > 0 && text.data[0] == 'i';
	if ((field->is_signed || (text.size > 0 && text.data[0] == 'u')) &&
	    decimal_parse(slice_of(text.data + 1, text.size - 1), &width) &&
	    width >= 1 && width <= (field->is_signed ? 64 : 63)) {
		field->width = (unsigned)width;
		return true;
	}
	return resp_reject(call, ERROR_WIDTH);
}

static bool
take_overflow(struct resp_call *call, uint32_t index, struct bit_field *field)
{
	static const char *const words[] = {[BIT_FIELD_WRAP] = "wrap",
	    [BIT_FIELD_SATURATE] = "sat",
	    [BIT_FIELD_FAIL] = "fail"};

	for (unsigned i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (resp_is_word(call->arguments[index], words[i])) {
			field->overflow = (enum bit_field_overflow)i;
			return true;
		}
	return resp_reject(call, "ERR Invalid OVERFLOW type specified");
}

/*
 * Parses the subcommands of BITFIELD, and sets *writes if one writes. Returns
 * false after writing the error. Only a read-only call may reach beyond the
 * largest value: the previous release does not apply a write that does.
 */
static bool
take_fields(struct resp_call *call, struct buffer *list, bool *writes)
{
	struct bit_field field = {0};
	uint64_t end = 0;

	for (uint32_t i = 2; i < call->count; i++) {
		struct slice word = call->arguments[i];
		uint32_t left = call->count - i - 1;

		if (left >= 1 && resp_is_word(word, "overflow")) {
			if (!take_overflow(call, ++i, &field))
				return false;
			continue;
		}
		field.number = 0;
		if (left >= 2 && resp_is_word(word, "get")) {
			field.op = BIT_FIELD_GET;
		} else if (left >= 3 && resp_is_word(word, "set")) {
			field.op = BIT_FIELD_SET;
		} else if (left >= 3 && resp_is_word(word, "incrby")) {
			field.op = BIT_FIELD_ADD;
		} else {
			return resp_reject(call, RESP_ERROR_SYNTAX);
		}
		if (!take_width(call, i + 1, &field) ||
		    !take_offset(call, i + 2, field.width, &field.offset) ||
		    (field.op != BIT_FIELD_GET &&
			!resp_take_integer(call, i + 3, &field.number)))
			return false;
		*writes |= field.op != BIT_FIELD_GET;
		if (field.offset + field.width > end)
			end = field.offset + field.width;
		bit_field_append(list, &field);
		i += field.op == BIT_FIELD_GET ? 2 : 3;
	}
	if (!*writes || end <= value_bits(call))
		return true;
	return resp_reject_limit(
	    call, ERROR_OFFSET_LIMIT, call->server->value_bytes_max);
}

static enum answer
read_fields(struct resp_call *call, struct slice list)
{
	struct buffer numbers = {0};
	struct resp_string string;
	struct bit_field field;
	bool is_read = resp_string_open(call, 1, &string);
	enum answer answer;
	size_t count = 0;

	for (; is_read && bit_field_take(&list, &field); count++) {
		int64_t number = 0;

		is_read = read_field(call, &string, field, &number);
		resp_write_integer(&numbers, number);
	}
	answer = is_read ? resp_reply_items(call, count, &numbers)
			 : resp_unread(call);
	buffer_deinit(&numbers);
	return answer;
}

/* BITFIELD, BITFIELD_RO: one that writes nothing is a read. */
enum answer
resp_run_bitfield(struct resp_call *call)
{
	struct buffer list = {0};
	enum answer answer = ANSWER_REPLIED;
	bool writes = false;

	if (!take_fields(call, &list, &writes))
		answer = ANSWER_REPLIED;
	else if (writes && call->command->class == REQUEST_READ)
		answer = resp_refuse(
		    call, "ERR BITFIELD_RO only supports the GET subcommand");
	else if (writes && resp_check_key(call, 1))
		answer = queue_bits(call, buffer_slice(&list));
	else if (!writes && resp_may_write(call))
		answer = ANSWER_READS;
	else if (!writes)
		answer = read_fields(call, buffer_slice(&list));
	buffer_deinit(&list);
	return answer;
}

enum answer
resp_run_bitop(struct resp_call *call)
{
	static const char *const words[] = {[COMBINE_AND] = "and",
	    [COMBINE_OR] = "or",
	    [COMBINE_XOR] = "xor",
	    [COMBINE_NOT] = "not"};
	struct command command = {.op = COMMAND_COMBINE,
	    .database = call->database,
	    .key = call->arguments[2],
	    .delta = COMBINE_AND};
	struct buffer list = {0};
	enum answer answer;

	while (command.delta <= COMBINE_NOT &&
	    !resp_is_word(call->arguments[1], words[command.delta]))
		command.delta++;
	if (command.delta > COMBINE_NOT)
		return resp_combine_bits(call);
	if (command.delta == COMBINE_NOT && call->count != 4)
		return resp_refuse(call,
		    "ERR BITOP NOT must be called with a single source key.");
	for (uint32_t i = 2; i < call->count; i++)
		if (!resp_check_key(call, i))
			return ANSWER_REPLIED;
	for (uint32_t i = 3; i < call->count; i++)
		varint_sized_append(&list, call->arguments[i]);
	command.value = buffer_slice(&list);
	answer = command.value.size <= VALUE_BYTES_MAX
	    ? resp_queue(call, &command, 1)
	    : resp_refuse_limit(call,
		  "ERR not applied: the names of BITOP's sources have at most "
		  "%u bytes in total",
		  VALUE_BYTES_MAX);
	buffer_deinit(&list);
	return answer;
}

/* A part of a value, in bits from its beginning; `end` is not in it. */
struct part {
	int64_t start;
	int64_t end;
};

/* Takes in how many bits places are counted. */
static bool
take_unit(struct resp_call *call, uint32_t index, int64_t *unit)
{
	if (resp_is_word(call->arguments[index], "bit"))
		*unit = 1;
	else if (!resp_is_word(call->arguments[index], "byte")) {
		return resp_reject(call, RESP_ERROR_SYNTAX);
	}
	return true;
}

/* The range argument of BITCOUNT or BITPOS, as the client gave it. */
struct bit_range {
	int64_t start;
	int64_t last;
	int64_t unit; /* in bits */
	bool has_end;
};

/* Parses the arguments from `index` on. False after writing the error. */
static bool
parse_range(struct resp_call *call, uint32_t index, struct bit_range *out)
{
	bool is_count = resp_is_called(call, "bitcount");

	*out = (struct bit_range){
	    .last = -1, .unit = 8, .has_end = call->count > index + 1};
	if (call->count == index)
		return true;
	if (call->count > index + 3 || (is_count && !out->has_end))
		return resp_reject(call, RESP_ERROR_SYNTAX);
	/* Redis checks the end before the unit only in BITCOUNT. */
	return resp_take_integer(call, index, &out->start) &&
	    (!is_count || resp_take_integer(call, index + 1, &out->last)) &&
	    (call->count <= index + 2 ||
		take_unit(call, index + 2, &out->unit)) &&
	    (!out->has_end || resp_take_integer(call, index + 1, &out->last));
}

/* Returns the bits that the range covers in a string of `bytes` bytes. */
static struct part
clip_range(struct bit_range range, size_t bytes)
{
	int64_t size = (int64_t)bytes * 8 / range.unit;

	if (range.start < 0)
		range.start = range.start + size < 0 ? 0 : range.start + size;
	if (range.last < 0)
		range.last = range.last + size < 0 ? 0 : range.last + size;
	if (range.last >= size)
		range.last = size - 1;
	if (range.start > range.last)
		range.start = range.last + 1;
	return (struct part){
	    range.start * range.unit, (range.last + 1) * range.unit};
}

/*
 * Reads the bytes that a non-empty part overlaps, and makes the part relative
 * to the first of them. Returns false as resp_look_up() does.
 */
static bool
read_part(struct resp_call *call, struct resp_string *string, struct part *part,
    struct slice *bytes)
{
	int64_t first = part->start / 8;

	part->start -= first * 8;
	part->end -= first * 8;
	return resp_string_read(
	    call, string, (size_t)first, (size_t)(part->end + 7) / 8, bytes);
}

/* Counts the set bits of a part. `bytes` are those of read_part(). */
static uint64_t
count_part(struct slice bytes, const struct part *part)
{
	uint8_t outside[2];

	if (bytes.size == 0)
		return 0;
	outside[0] = (uint8_t)(bytes.data[0] >> (8 - part->start));
	outside[1] =
	    (uint8_t)(bytes.data[bytes.size - 1] << ((part->end - 1) % 8 + 1));
	return bitmap_count(bytes) -
	    bitmap_count(slice_of(outside, sizeof(outside)));
}

static bool
count_value(struct resp_call *call, struct slice value, uint64_t *count)
{
	*count = bitmap_count(value);
	return true;
}

enum answer
resp_run_bitcount(struct resp_call *call)
{
	struct slice bytes = SLICE_EMPTY;
	struct resp_string string;
	struct bit_range range;
	struct part part = {0};

	if (call->count == 2)
		return resp_string_summarize(
		    call, SUMMARY_SET_BITS, count_value);
	if (!parse_range(call, 2, &range))
		return ANSWER_REPLIED;
	if (!resp_string_open(call, 1, &string))
		return resp_unread(call);
	/* Clipping could turn a reversed range into one that is not empty. */
	if (string.is_found && (range.start >= 0 || range.start <= range.last))
		part = clip_range(range, string.size);
	if (part.start < part.end && !read_part(call, &string, &part, &bytes))
		return resp_unread(call);
	resp_write_integer(call->out, (int64_t)count_part(bytes, &part));
	return ANSWER_REPLIED;
}

/* Where the first bit of the part is that is `wanted`, or its end. */
static int64_t
find_bit(struct slice value, const struct part *part, int64_t wanted)
{
	uint8_t dull = wanted != 0 ? 0 : 0xff;

	for (int64_t at = part->start; at < part->end; at++) {
		const struct slice rest =
		    slice_of(value.data + at / 8, (size_t)(part->end - at) / 8);

		if (at % 8 == 0)
			at += 8 * (int64_t)bitmap_span(rest, dull);
		if (at < part->end &&
		    (value.data[at / 8] >> (7 - at % 8) & 1) == wanted)
			return at;
	}
	return part->end;
}

#define FIRST_PIECE_BITS 16384

/*
 * Like find_bit(), but reads the string in pieces of doubling size, so that an
 * early match is cheap. Returns false as resp_look_up() does.
 */
static bool
search_string(struct resp_call *call, struct resp_string *string,
    const struct part *part, int64_t wanted, int64_t *position)
{
	int64_t bits = FIRST_PIECE_BITS;

	for (*position = part->start; *position < part->end; bits *= 2) {
		struct part piece = {.start = *position,
		    .end = *position + bits < part->end ? *position + bits
							: part->end};
		struct slice bytes;
		int64_t match;

		if (!read_part(call, string, &piece, &bytes))
			return false;
		match = find_bit(bytes, &piece, wanted);
		*position += match - piece.start;
		if (match < piece.end)
			break;
	}
	return true;
}

/* A value is treated as padded with zero bits, unless an end was given. */
enum answer
resp_run_bitpos(struct resp_call *call)
{
	struct resp_string string;
	struct bit_range range;
	struct part part;
	int64_t wanted;
	int64_t place;

	if (!resp_take_integer(call, 2, &wanted))
		return ANSWER_REPLIED;
	if (wanted != 0 && wanted != 1)
		return resp_refuse(
		    call, "ERR The bit argument must be 1 or 0.");
	if (!parse_range(call, 3, &range))
		return ANSWER_REPLIED;
	if (!resp_string_open(call, 1, &string))
		return resp_unread(call);
	if (!string.is_found) {
		resp_write_integer(call->out, wanted == 1 ? -1 : 0);
		return ANSWER_REPLIED;
	}
	part = clip_range(range, string.size);
	if (!search_string(call, &string, &part, wanted, &place))
		return resp_unread(call);
	if (part.start >= part.end ||
	    (place == part.end && (wanted == 1 || range.has_end)))
		place = -1;
	resp_write_integer(call->out, place);
	return ANSWER_REPLIED;
}
