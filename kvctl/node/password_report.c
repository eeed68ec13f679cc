#include "kvctl/node/password_report.h"

#include "kvctl/cli/field.h"

static const struct {
	const char *word;
	const char *text;
} problems[] = {
    {"outdated",
	"is outdated: its user does not accept it. Configure the current "
	"password and reload, or set this one with: kvctl user set USER "
	"resetpass --password-file FILE"},
    {"not_stored",
	"has changed, but cannot be stored yet, so the old one is still valid. "
	"The node retries until it can write"},
    {"needs_reload",
	"has changed in its file, but the old one is still valid: run kvctl "
	"reload, or restart the node"},
};

void
password_report_add_warnings(const json_t *status, json_t *warnings)
{
	for (size_t i = 0; i < sizeof(problems) / sizeof(problems[0]); i++)
		if (field_is(status, "password", problems[i].word))
			json_array_append_new(warnings,
			    json_sprintf(
				"the configured password of node %s %s",
				field_text(status, "node_id"),
				problems[i].text));
}

void
password_report_add_notes(const json_t *status, json_t *notes)
{
	if (field_is(status, "password", "keeps_former"))
		json_array_append_new(notes,
		    json_string(
			"another configured password is still valid, because "
			"it was also added by kvctl or ACL SETUSER; see kvctl "
			"user list, and remove it with kvctl token revoke"));
	if (!field_is(status, "open_users", ""))
		json_array_append_new(notes,
		    json_sprintf("other hosts need no secret as: %s",
			field_text(status, "open_users")));
}
