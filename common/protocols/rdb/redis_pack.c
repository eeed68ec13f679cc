#include "common/protocols/rdb/redis_pack.h"

#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/codec/integer.h"

/* Follows the last element of a ziplist or listpack. */
#define END 0xffu

/* In a zipmap, this byte is followed by a four-byte size. */
#define ZIPMAP_LARGE 0xfeu

/* Sizes in front: of a ziplist with the place of its last element. */
#define ZIPMAP_HEAD_BYTES 1
#define ZIPLIST_HEAD_BYTES 10
#define LISTPACK_HEAD_BYTES 6

/* In a listpack, 0xf0 and a four-byte size precede a long string. */
#define LONG_STRING_HEAD_BYTES 5

/* Of integers in a listpack, from the first byte 0xf1 on. */
static const uint8_t integer_widths[] = {2, 3, 4, 8};

bool
redis_pack_open(
    enum redis_pack_kind kind, struct slice bytes, struct redis_pack *out)
{
	struct slice head;
	uint32_t width;
	uint32_t count;

	*out = (struct redis_pack){.kind = kind, .rest = bytes};
	if (kind == PACK_INTSET) {
		if (!u32_take(&out->rest, &width) ||
		    !u32_take(&out->rest, &count) ||
		    (width != 2 && width != 4 && width != 8))
			return false;
		out->width = width;
		return out->rest.size == (size_t)count * width;
	}
	if (kind == PACK_ZIPMAP)
		return bytes_take(&out->rest, ZIPMAP_HEAD_BYTES, &head);
	return bytes_take(&out->rest,
		   kind == PACK_ZIPLIST ? ZIPLIST_HEAD_BYTES
					: LISTPACK_HEAD_BYTES,
		   &head) &&
	    u32_load(head.data) == bytes.size;
}

bool
redis_pack_is_end(const struct redis_pack *pack)
{
	return pack->kind == PACK_INTSET
	    ? pack->rest.size == 0
	    : pack->rest.size == 1 && pack->rest.data[0] == END;
}

bool
redis_pack_take_integer(struct slice *rest, size_t bytes, int64_t *out)
{
	unsigned shift = 64 - 8 * (unsigned)bytes;
	struct slice taken;
	uint64_t number = 0;

	CHECK(bytes > 0);
	if (!bytes_take(rest, bytes, &taken))
		return false;
	for (size_t i = bytes; i-- > 0;)
		number = number << 8 | taken.data[i];
	*out = (int64_t)(number << shift) >> shift;
	return true;
}

/* The decoded header of an element. */
struct shape {
	size_t integer_bytes; /* the width, if it is an integer */
	bool is_here; /* the integer is `number` */
	int64_t number;
	uint64_t size; /* the length, if it is a string */
};

static bool
take_ziplist_shape(struct slice *rest, struct shape *out)
{
	struct slice size;
	uint8_t before;
	uint8_t first;

	/* How far back the last one begins. */
	if (!u8_take(rest, &before) ||
	    (before == 0xfe && !bytes_take(rest, 4, &size)) ||
	    !u8_take(rest, &first))
		return false;
	switch (first >> 6) {
	case 0:
		out->size = first;
		return true;
	case 1:
		if (!bytes_take(rest, 1, &size))
			return false;
		out->size = (uint64_t)(first & 0x3f) << 8 | size.data[0];
		return true;
	case 2:
		if (!bytes_take(rest, 4, &size))
			return false;
		out->size = be32toh(u32_load(size.data));
		return true;
	default:
		break;
	}
	out->integer_bytes = first == 0xc0 ? 2
	    : first == 0xd0                ? 4
	    : first == 0xe0                ? 8
	    : first == 0xf0                ? 3
	    : first == 0xfe                ? 1
					   : 0;
	out->is_here = out->integer_bytes == 0;
	out->number = (first & 0x0f) - 1;
	return !out->is_here || (first > 0xf0 && first < 0xfe);
}

/* Reads a zipmap string. A value is followed by free space for growth. */
static bool
take_zipmap_text(struct redis_pack *pack, struct slice *out)
{
	struct slice *rest = &pack->rest;
	struct slice unused;
	uint32_t size;
	uint8_t first;
	uint8_t room = 0;

	if (!u8_take(rest, &first) || first == END)
		return false;
	size = first;
	if ((first == ZIPMAP_LARGE && !u32_take(rest, &size)) ||
	    (pack->is_at_value && !u8_take(rest, &room)))
		return false;
	pack->is_at_value = !pack->is_at_value;
	return bytes_take(rest, size, out) && bytes_take(rest, room, &unused);
}

static bool
take_listpack_shape(struct slice *rest, struct shape *out)
{
	uint32_t size;
	uint8_t first;
	uint8_t second;

	if (!u8_take(rest, &first))
		return false;
	if (first < 0x80) {
		out->is_here = true;
		out->number = first;
	} else if (first < 0xc0) {
		out->size = first & 0x3f;
	} else if (first < 0xf0) {
		if (!u8_take(rest, &second))
			return false;
		out->is_here = first < 0xe0;
		/* 13 bits, with a sign. */
		out->number = ((first & 0x1f) << 8 | second) -
		    ((first & 0x10) != 0 ? 1 << 13 : 0);
		out->size = (uint64_t)(first & 0x0f) << 8 | second;
	} else if (first == 0xf0) {
		if (!u32_take(rest, &size))
			return false;
		out->size = size;
	} else if (first <= 0xf4) {
		out->integer_bytes = integer_widths[first - 0xf1];
	} else {
		return false;
	}
	return true;
}

/*
 * A listpack element ends with its own size, in groups of 7 bits. From two
 * bytes on, the largest size that would fit takes one byte more.
 */
static size_t
own_size_bytes(size_t size)
{
	size_t bytes = 1;

	while (bytes < 5 && size >= ((size_t)1 << (7 * bytes)) - (bytes > 1))
		bytes++;
	return bytes;
}

/*
 * Redis 8.8 to 8.10.2 and Valkey 9.1.0 to 9.1.2 omit that extra byte, which is
 * a leading zero.
 */
static bool
skip_own_size(struct slice *rest, size_t size)
{
	size_t bytes = own_size_bytes(size);
	struct slice skipped;

	if (size >> (7 * (bytes - 1)) == 0 && rest->size > 0 &&
	    rest->data[0] != 0)
		bytes--;
	return bytes_take(rest, bytes, &skipped);
}

bool
redis_pack_next(
    struct redis_pack *pack, char number[DECIMAL_BYTES_MAX], struct slice *out)
{
	struct slice *rest = &pack->rest;
	size_t before = rest->size;
	struct shape shape = {.integer_bytes = pack->width};
	bool is_string;

	if (pack->kind == PACK_ZIPMAP)
		return take_zipmap_text(pack, out);
	if ((pack->kind == PACK_ZIPLIST && !take_ziplist_shape(rest, &shape)) ||
	    (pack->kind == PACK_LISTPACK && !take_listpack_shape(rest, &shape)))
		return false;
	is_string = shape.integer_bytes == 0 && !shape.is_here;
	if (is_string ? shape.size > rest->size ||
		    !bytes_take(rest, (size_t)shape.size, out)
		      : !shape.is_here &&
		    !redis_pack_take_integer(
			rest, shape.integer_bytes, &shape.number))
		return false;
	if (!is_string)
		*out = slice_of(number, decimal_format(shape.number, number));
	return pack->kind != PACK_LISTPACK ||
	    skip_own_size(rest, before - rest->size);
}

/* Writing */

void
listpack_begin(struct listpack *pack)
{
	static const uint8_t head[LISTPACK_HEAD_BYTES];

	pack->count = 0;
	buffer_clear(&pack->bytes, SIZE_MAX);
	buffer_append(&pack->bytes, head, sizeof(head));
}

/* Ends the element that begins at `start`, by appending its size. */
static void
end_element(struct listpack *pack, size_t start)
{
	size_t size = buffer_size(&pack->bytes) - start;
	size_t bytes = own_size_bytes(size);

	for (size_t i = bytes; i-- > 0;)
		buffer_append_byte(&pack->bytes,
		    (uint8_t)((size >> (7 * i) & 0x7f) |
			(i + 1 < bytes ? 0x80 : 0)));
	pack->count++;
}

void
listpack_add_integer(struct listpack *pack, int64_t number)
{
	struct buffer *out = &pack->bytes;
	size_t start = buffer_size(out);
	uint8_t bytes[sizeof(uint64_t)];

	u64_store(bytes, (uint64_t)number);
	if (number >= 0 && number < 0x80) {
		buffer_append_byte(out, bytes[0]);
	} else if (number >= -0x1000 && number < 0x1000) {
		buffer_append_byte(out, 0xc0 | (bytes[1] & 0x1f));
		buffer_append_byte(out, bytes[0]);
	} else {
		unsigned shape = number == (int16_t)number     ? 0
		    : number >= -0x800000 && number < 0x800000 ? 1
		    : number == (int32_t)number                ? 2
							       : 3;

		buffer_append_byte(out, (uint8_t)(0xf1 + shape));
		buffer_append(out, bytes, integer_widths[shape]);
	}
	end_element(pack, start);
}

void
listpack_add(struct listpack *pack, struct slice element)
{
	struct buffer *out = &pack->bytes;
	size_t start = buffer_size(out);
	int64_t number;

	if (decimal_parse(element, &number)) {
		listpack_add_integer(pack, number);
		return;
	}
	if (element.size < 0x40) {
		buffer_append_byte(out, (uint8_t)(0x80 | element.size));
	} else if (element.size < 0x1000) {
		buffer_append_byte(out, (uint8_t)(0xe0 | element.size >> 8));
		buffer_append_byte(out, (uint8_t)element.size);
	} else {
		buffer_append_byte(out, 0xf0);
		u32_append(out, (uint32_t)element.size);
	}
	buffer_append_slice(out, element);
	end_element(pack, start);
}

bool
listpack_is_portable(struct slice element)
{
	/* Only the sizes of long strings reach the boundaries. */
	size_t size = LONG_STRING_HEAD_BYTES + element.size;

	return size >> (7 * (own_size_bytes(size) - 1)) != 0;
}

void
listpack_finish(struct listpack *pack)
{
	uint8_t *head;

	buffer_append_byte(&pack->bytes, END);
	head = pack->bytes.data + pack->bytes.start;
	u32_store(head, (uint32_t)buffer_size(&pack->bytes));
	/* The maximum means that the reader must count the elements. */
	u16_store(head + sizeof(uint32_t),
	    (uint16_t)(pack->count < UINT16_MAX ? pack->count : UINT16_MAX));
}
