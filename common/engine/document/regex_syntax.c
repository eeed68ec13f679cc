#include "common/engine/document/regex_syntax.h"

#include "common/base/text.h"

#define LOWER_CASE "abcdefghijklmnopqrstuvwxyz"
#define CODE_POINT_COUNT 0x110000U

struct scanner {
	struct slice rest;
	bool may_ignore_case;
	struct regex_costs *costs;
};

/* Returns 0 at the end. */
static uint8_t
next_byte(struct slice *rest)
{
	uint8_t byte = rest->size > 0 ? rest->data[0] : 0;

	*rest = text_behind(*rest, rest->size > 0);
	return byte;
}

static bool
skip_one_of(struct slice *rest, const char *bytes)
{
	return rest->size > 0 && rest->data[0] != 0 &&
	    strchr(bytes, rest->data[0]) != NULL && next_byte(rest) != 0;
}

static const char *
check_escape(struct slice *rest)
{
	if (!text_take(rest, "b{") && !skip_one_of(rest, "<>") &&
	    (skip_one_of(rest, "aAbBdDfnpPrsStwWxz") ||
		!isalnum(next_byte(rest))))
		return NULL;
	return "has an unsupported escape or a backreference";
}

/* Bounds the size of a range by the first byte of its last character. */
static size_t
range_size_max(struct slice rest)
{
	uint8_t byte = next_byte(&rest);

	if (byte == '\\')
		byte = text_take(&rest, "x{") ? UINT8_MAX : next_byte(&rest);
	if (byte >= 0xf0)
		return CODE_POINT_COUNT;
	if (byte >= 0xe0)
		return 0x10000;
	return byte >= 0x80 ? 0x800 : 0x100;
}

/* Skips the rest of a class such as [:alpha:], after its first bracket. */
static bool
skip_named_class(struct slice *rest)
{
	if (!text_take(rest, ":"))
		return false;
	while (skip_one_of(rest, "^" LOWER_CASE))
		continue;
	return text_take(rest, ":]");
}

static const char *
check_class(struct scanner *scanner)
{
	static const char *const operators[] = {"&&", "--", "~~", NULL};
	struct slice *rest = &scanner->rest;
	const char *problem = NULL;
	size_t item_count = 0;

	(void)text_take(rest, "^");
	/* A bracket at the start is a member of the class. */
	(void)text_take(rest, "]");
	while (problem == NULL && rest->size > 0 && !text_take(rest, "]")) {
		bool is_operator = text_starts_with_any(*rest, operators);
		uint8_t byte = next_byte(rest);

		if (is_operator || (byte == '[' && !skip_named_class(rest)))
			return "has an unsupported nested class or set "
			       "operation";
		if (byte == '\\')
			problem = check_escape(rest);
		if (byte == '-' && scanner->may_ignore_case)
			scanner->costs->folded_count += range_size_max(*rest);
		item_count += byte == '\\' || byte == '[' || byte >= 0xc0;
	}
	if (item_count > scanner->costs->class_items_max)
		scanner->costs->class_items_max = item_count;
	return problem;
}

static bool
is_group_supported(struct scanner *scanner)
{
	struct slice *rest = &scanner->rest;

	if (!text_take(rest, "?"))
		return !text_take(rest, "*");
	if (text_take(rest, "<") || text_take(rest, "P<")) {
		scanner->costs->name_count++;
		return !skip_one_of(rest, "=!*");
	}
	do
		scanner->may_ignore_case |= text_take(rest, "i");
	while (skip_one_of(rest, "msU-"));
	return skip_one_of(rest, ":)");
}

const char *
regex_syntax_check(struct slice pattern, struct regex_costs *out)
{
	struct scanner scanner = {.rest = pattern, .costs = out};
	const char *problem = NULL;

	*out = (struct regex_costs){0};
	while (problem == NULL && scanner.rest.size > 0) {
		uint8_t byte = next_byte(&scanner.rest);

		if (byte == '\\')
			problem = check_escape(&scanner.rest);
		else if (byte == '[')
			problem = check_class(&scanner);
		else if (byte == '(' && !is_group_supported(&scanner))
			problem = "has an unsupported flag or kind of group";
		out->branch_count += byte == '|';
	}
	return problem;
}
