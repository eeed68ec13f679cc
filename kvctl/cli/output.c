#include "kvctl/cli/output.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/codec/base64.h"
#include "common/codec/utf8.h"
#include "common/engine/types/json/value_json.h"

void
output_raw(struct slice bytes)
{
	if (bytes.size > 0)
		fwrite(bytes.data, 1, bytes.size, stdout);
	if (isatty(STDOUT_FILENO))
		putchar('\n');
}

/* Whether it makes a terminal do something, or turns what is around it. */
static bool
is_control(struct slice character)
{
	const uint8_t *bytes = character.data;

	if (character.size == 1)
		return bytes[0] < ' ' || bytes[0] == 0x7f;
	if (character.size == 2)
		return bytes[0] == 0xc2 && bytes[1] < 0xa0;
	/* U+200E, U+200F, U+2028 to U+202E, U+2066 to U+2069 */
	return character.size == 3 && bytes[0] == 0xe2 &&
	    ((bytes[1] == 0x80 &&
		 (bytes[2] == 0x8e || bytes[2] == 0x8f ||
		     (bytes[2] >= 0xa8 && bytes[2] <= 0xae))) ||
		(bytes[1] == 0x81 && bytes[2] >= 0xa6 && bytes[2] <= 0xa9));
}

size_t
output_character(struct slice bytes, char out[OUTPUT_CHARACTER_BYTES])
{
	static const char escapes[] = "\\\t\n\r";
	static const char letters[] = "\\tnr";
	uint8_t byte = bytes.data[0];
	size_t size =
	    byte < 0x80 ? 1 : utf8_sequence_size(bytes.data, bytes.size);
	const char *escape = byte != 0 ? strchr(escapes, byte) : NULL;

	if (escape != NULL) {
		snprintf(out, OUTPUT_CHARACTER_BYTES, "\\%c",
		    letters[escape - escapes]);
		return 1;
	}
	if (size == 0 || is_control(slice_of(bytes.data, size))) {
		snprintf(out, OUTPUT_CHARACTER_BYTES, "\\x%02x", byte);
		return 1;
	}
	memcpy(out, bytes.data, size);
	out[size] = '\0';
	return size;
}

void
output_escaped_to(FILE *file, struct slice bytes)
{
	char character[OUTPUT_CHARACTER_BYTES];

	while (bytes.size > 0) {
		size_t size = output_character(bytes, character);

		fputs(character, file);
		bytes = slice_of(bytes.data + size, bytes.size - size);
	}
}

void
output_escape(struct buffer *out, struct slice bytes)
{
	char character[OUTPUT_CHARACTER_BYTES];

	while (bytes.size > 0) {
		size_t size = output_character(bytes, character);

		buffer_append_slice(out, slice_of_string(character));
		bytes = slice_of(bytes.data + size, bytes.size - size);
	}
}

void
output_escaped(struct slice bytes)
{
	output_escaped_to(stdout, bytes);
}

const char *
output_escape_string(struct buffer *memory, struct slice bytes)
{
	output_escape(memory, bytes);
	buffer_append_byte(memory, '\0');
	return (const char *)buffer_slice(memory).data;
}

void
output_set(json_t *object, const char *name, struct slice bytes)
{
	json_t *text = json_stringn(
	    bytes.size > 0 ? (const char *)bytes.data : "", bytes.size);
	struct buffer encoded = {0};
	char other_name[32];

	if (text != NULL) {
		CHECK(json_object_set_new(object, name, text) == 0);
		return;
	}
	snprintf(other_name, sizeof(other_name), "%s_b64", name);
	base64_encode(&encoded, bytes);
	text = json_stringn(
	    (const char *)encoded.data + encoded.start, buffer_size(&encoded));
	CHECK(text != NULL);
	CHECK(json_object_set_new(object, other_name, text) == 0);
	buffer_deinit(&encoded);
}

void
output_entry(
    json_t *front, enum value_type type, struct slice value, json_t *back)
{
	struct buffer text = {0};

	if (value_type_is_inline_string(type)) {
		output_set(front, "value", value);
		CHECK(json_object_update_new(front, back) == 0);
		output_json(front);
		return;
	}
	/* jansson would rewrite scores and the numbers of a document. */
	buffer_append_byte(&text, ',');
	value_json_append(&text, type, value);
	buffer_append_byte(&text, ',');
	putchar('{');
	(void)json_dumpf(front, stdout, JSON_COMPACT | JSON_EMBED);
	fwrite(buffer_slice(&text).data, 1, buffer_size(&text), stdout);
	(void)json_dumpf(back, stdout, JSON_COMPACT | JSON_EMBED);
	puts("}");
	buffer_deinit(&text);
	json_decref(front);
	json_decref(back);
}

struct slice
output_value(enum value_type type, struct slice value, struct buffer *memory)
{
	if (value_type_is_inline_string(type))
		return value;
	buffer_append_byte(memory, '{');
	value_json_append(memory, type, value);
	buffer_append_byte(memory, '}');
	return buffer_slice(memory);
}

void
output_set_number(json_t *object, const char *name, uint64_t number)
{
	json_object_set_new(object, name, json_integer((json_int_t)number));
}

void
output_json(json_t *object)
{
	char *text = json_dumps(object, JSON_COMPACT);

	CHECK(text != NULL);
	puts(text);
	free(text);
	json_decref(object);
}

void
output_json_text(struct slice text)
{
	fwrite(text.data, 1, text.size, stdout);
	putchar('\n');
}
