#include "kvctl/node/password_report.h"

#include "kvctl/cli/advice.h"
#include "kvctl/cli/field.h"

static const struct {
	const char *word;
	const char *text;
	const char *command; /* follows the text; NULL if there is none */
} problems[] = {
    {"outdated",
	"is outdated: its user does not accept it. Configure the current "
	"password and reload, or set this one with: ",
	"user set USER resetpass --password-file FILE"},
    {"not_stored",
	"has changed, but cannot be stored yet, so the old one is still valid. "
	"The node retries until it can write",
	NULL},
    {"needs_reload",
	"has changed in its file, but the old one is still valid: restart the "
	"node, or run ",
	"reload"},
};

void
password_report_add_warnings(const json_t *status, json_t *warnings)
{
	for (size_t i = 0; i < sizeof(problems) / sizeof(problems[0]); i++)
		if (field_is(status, "password", problems[i].word))
			json_array_append_new(warnings,
			    json_sprintf(
				"the configured password of node %s %s%s",
				field_text(status, "node_id"), problems[i].text,
				problems[i].command != NULL
				    ? ADVICE("%s", problems[i].command)
				    : ""));
}

void
password_report_add_notes(const json_t *status, json_t *notes)
{
	if (field_is(status, "password", "keeps_former"))
		json_array_append_new(notes,
		    json_sprintf("another configured password is still valid, "
				 "because it was also added by kvctl or ACL "
				 "SETUSER; see %s, and remove it with %s",
			ADVICE("user list"), ADVICE("token revoke")));
	if (!field_is(status, "open_users", ""))
		json_array_append_new(notes,
		    json_sprintf("other hosts need no secret as: %s",
			field_text(status, "open_users")));
}
