#include "common/codec/encoding.h"

#include <stdint.h>
#include <string.h>
#include <unistd.h>
#include <unistr.h>

#include "common/base/mem.h"

#define UTF8_BYTES_PER_UNIT_MAX 3

/* The mark of UTF-32LE begins with that of UTF-16LE. */
static const struct {
	const char *name;
	const char *mark;
	size_t size;
} marks[] = {
    {"UTF-8", ENCODING_UTF8_MARK, 3},
    {"UTF-32LE", "\xff\xfe\0\0", 4},
    {"UTF-32BE", "\0\0\xfe\xff", 4},
    {"UTF-16LE", "\xff\xfe", 2},
    {"UTF-16BE", "\xfe\xff", 2},
};

const char *
encoding_remove_mark(struct slice *bytes)
{
	for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++) {
		if (!slice_starts_with(
			*bytes, slice_of(marks[i].mark, marks[i].size)))
			continue;
		*bytes = text_behind(*bytes, marks[i].size);
		return marks[i].name;
	}
	return NULL;
}

bool
encoding_resembles_utf16(struct slice bytes)
{
	const char *name = encoding_remove_mark(&bytes);

	if (name != NULL)
		return strstr(name, "UTF-16") != NULL;
	return bytes.size >= 2 && (bytes.data[0] == 0) != (bytes.data[1] == 0);
}

/*
 * iconv() cannot do this in the server: it loads a module for UTF-16, which a
 * sandboxed or statically linked program cannot. An odd last byte, such as a
 * line feed that a shell has appended, is ignored.
 */
static bool
append_utf16(struct slice bytes, bool is_big_endian, struct buffer *out)
{
	size_t count = bytes.size / sizeof(uint16_t);
	size_t size = count * UTF8_BYTES_PER_UNIT_MAX;
	uint16_t *units;
	bool is_valid;

	if (count == 0)
		return true;
	units = mem_dup(bytes.data, bytes.size);
	if (is_big_endian != (__BYTE_ORDER__ == __ORDER_BIG_ENDIAN__))
		swab(bytes.data, units, (ssize_t)bytes.size);
	is_valid =
	    u16_to_u8(units, count, buffer_reserve(out, size), &size) != NULL;
	if (is_valid)
		buffer_commit(out, size);
	explicit_bzero(units, bytes.size);
	mem_free(units);
	return is_valid;
}

enum status
encoding_decode(struct slice bytes, struct buffer *out, struct error *err)
{
	bool is_utf16 = encoding_resembles_utf16(bytes);
	const char *name = encoding_remove_mark(&bytes);

	if (name == NULL && is_utf16)
		return error_set(err, STATUS_INVALID,
		    "the file has NUL bytes, like UTF-16 without a "
		    "byte-order mark; save it as UTF-8");
	if (name == NULL || strcmp(name, "UTF-8") == 0)
		buffer_append_slice(out, bytes);
	else if (!is_utf16 ||
	    !append_utf16(bytes, strcmp(name, "UTF-16BE") == 0, out))
		return error_set(err, STATUS_INVALID,
		    "the file is neither UTF-8 nor valid UTF-16; save it as "
		    "UTF-8");
	return STATUS_OK;
}
