#include "common/protocols/access/stored_rules.h"

#include "common/base/text.h"

/* Has no effect of its own, because PFSELFTEST is not served. */
#define DENIAL_MARKER "-pfselftest"
/* An operator's rule on that command. Only the marker is case-sensitive. */
#define ESCAPED_MARKER "-PFSELFTEST"

static const char *const added_in_0_7[] = {
#include "common/protocols/access/previous_names.def"
    NULL};

bool
stored_rules_is_added_in_0_7(struct slice name)
{
	return text_is_any(name, added_in_0_7);
}

static void
append_rule(struct buffer *out, struct slice rule)
{
	buffer_append_slice(out, rule);
	buffer_append_byte(out, '\0');
}

static bool
is_marker(struct slice rule)
{
	return slice_equal(rule, slice_of_string(DENIAL_MARKER));
}

void
stored_rules_encode(struct slice rules, struct buffer *out)
{
	struct slice rule;

	while (text_cut_word(&rules, &rule))
		append_rule(out,
		    is_marker(rule) ? slice_of_string(ESCAPED_MARKER) : rule);
}

static bool
is_command_rule(struct slice rule)
{
	return rule.size > 0 && (rule.data[0] == '+' || rule.data[0] == '-');
}

static void
deny_added_commands(struct buffer *out)
{
	for (size_t i = 0; added_in_0_7[i] != NULL; i++)
		buffer_printf(out, "-%s%c", added_in_0_7[i], '\0');
}

bool
stored_rules_decode(struct slice stored, struct buffer *out)
{
	bool has_preamble = slice_starts_with(stored, slice_of_string("&"));
	bool is_in_preamble = has_preamble;
	struct slice rule;

	while (stored.size > 0) {
		if (!text_cut(&stored, '\0', &rule))
			return false;
		is_in_preamble = is_in_preamble && text_take(&rule, "&");
		if (has_preamble && !is_in_preamble && is_command_rule(rule))
			continue;
		append_rule(out, rule);
		/* Release 0.6.0 has rewritten it, and lost a denial. */
		if (!has_preamble && is_marker(rule))
			deny_added_commands(out);
	}
	return true;
}
