#include "config/spelling.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/base/text.h"
#include "common/base/word.h"

/* A double holds every integer below this one. */
#define EXACT_INTEGER_MAX 0x1p53

static bool
has_word(const char *words, const char *wanted)
{
	struct slice rest = slice_of_string(words);
	struct slice word;

	while (rest.size > 0) {
		(void)text_cut(&rest, ' ', &word);
		if (slice_is_word(word, wanted))
			return true;
	}
	return false;
}

static const char *
normalize_switch(const struct schema_key *schema, const char *text)
{
	bool is_switch = has_word(schema->words, "yes");
	bool may_be_off = schema->type == CONFIG_TYPE_ADDRESS ||
	    has_word(schema->words, "off") || has_word(schema->fallback, "off");

	if (is_switch && has_word("true on", text))
		return "yes";
	if (is_switch && has_word("false off", text))
		return "no";
	return may_be_off && has_word("false no", text) ? "off" : text;
}

/*
 * A number without a prefix may be the decimal form of a mode. That is
 * unambiguous: the allowed modes are 384 to 511 in decimal, and 600 to 777 in
 * octal.
 */
static const char *
normalize_mode(const struct schema_key *schema, const char *text,
    char memory[VALUE_TEXT_BYTES_MAX])
{
	struct slice digits = slice_of_string(text);
	struct error ignored;
	uint64_t number;

	if (text_take(&digits, "0o") || text_take(&digits, "0"))
		snprintf(memory, VALUE_TEXT_BYTES_MAX, "%s",
		    (const char *)digits.data);
	else if (value_parse_count(text, &number, &ignored) == STATUS_OK)
		snprintf(memory, VALUE_TEXT_BYTES_MAX, "%llo",
		    (unsigned long long)number);
	else
		return text;
	return has_word(schema->words, memory) ? memory : text;
}

static const char *
normalize_exponent(const char *text, char memory[VALUE_TEXT_BYTES_MAX])
{
	char *end;
	double number = strtod(text, &end);

	if (text[strspn(text, "0123456789.eE+")] != '\0' ||
	    strpbrk(text, "eE") == NULL || *end != '\0' ||
	    number >= EXACT_INTEGER_MAX || number != (double)(uint64_t)number)
		return text;
	snprintf(memory, VALUE_TEXT_BYTES_MAX, "%.0f", number);
	return memory;
}

const char *
spelling_normalize(
    enum config_key key, const char *text, char memory[VALUE_TEXT_BYTES_MAX])
{
	const struct schema_key *schema = schema_key(key);

	if (key == CONFIG_TCP_SOCKET_MODE)
		return normalize_mode(schema, text, memory);
	if (schema->type == CONFIG_TYPE_SIZE ||
	    schema->type == CONFIG_TYPE_COUNT)
		return normalize_exponent(text, memory);
	return normalize_switch(schema, text);
}
