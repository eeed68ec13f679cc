#include "frontend/access/stored_rules.h"

#include <stdlib.h>

#include "common/base/text.h"
#include "frontend/access/command_set.h"

/* Has no effect of its own, because PFSELFTEST is not served. */
#define DENIAL_MARKER "-pfselftest"

static const char *const previous_names[] = {
#include "frontend/access/previous_names.def"
};

static int
compare_names(const void *name, const void *row)
{
	return slice_compare(*(const struct slice *)name,
	    slice_of_string(*(const char *const *)row));
}

bool
stored_rules_is_new(struct slice name)
{
	return bsearch(&name, previous_names,
		   sizeof(previous_names) / sizeof(previous_names[0]),
		   sizeof(previous_names[0]), compare_names) == NULL;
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

/* An operator's own rule must not be mistaken for the marker. */
static bool
needs_preamble(struct slice rules)
{
	struct slice rule;

	while (text_cut_word(&rules, &rule))
		if (is_marker(rule) ||
		    stored_rules_is_new(text_behind(rule, 1)))
			return true;
	return false;
}

void
stored_rules_append_preamble(struct slice rules, struct buffer *out)
{
	struct slice rule;

	if (!needs_preamble(rules))
		return;
	while (text_cut_word(&rules, &rule)) {
		buffer_append_byte(out, '&');
		append_rule(out, rule);
	}
	append_rule(out, slice_of_string("resetchannels"));
}

void
stored_rules_append_previous(struct slice rules, struct buffer *out)
{
	bool omits_denial = false;
	struct slice rule;

	while (text_cut_word(&rules, &rule)) {
		if (stored_rules_is_new(text_behind(rule, 1)))
			omits_denial |= rule.data[0] == '-';
		else
			append_rule(out, rule);
	}
	if (omits_denial)
		append_rule(out, slice_of_string(DENIAL_MARKER));
}

static bool
is_command_rule(struct slice rule)
{
	return rule.size > 0 && (rule.data[0] == '+' || rule.data[0] == '-');
}

static void
deny_new_commands(bool (*is_new)(struct slice name), struct buffer *out)
{
	for (unsigned i = 0; command_set_name(i) != NULL; i++)
		if (is_new(slice_of_string(command_set_name(i))))
			buffer_printf(out, "-%s%c", command_set_name(i), '\0');
}

bool
stored_rules_decode(
    struct slice stored, bool (*is_new)(struct slice name), struct buffer *out)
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
			deny_new_commands(is_new, out);
	}
	return true;
}
