#include "kvctl/node/password_report.h"

#include "common/ipc/token_expiry.h"
#include "common/os/clock.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/time_text.h"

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

json_t *
password_report_describe_token(const json_t *status)
{
	const json_t *token = json_object_get(status, "next_token");
	uint64_t end_s = (uint64_t)field_number(token, "end_s");
	char time[TIME_TEXT_BYTES];

	if (end_s == 0 ||
	    end_s > clock_wall_ms(&clock_system) / 1000 + TOKEN_EXPIRY_NOTICE_S)
		return NULL;
	time_text_format(end_s * 1000, time);
	return json_sprintf(
	    "a token of user %s expires at %s, which closes its "
	    "connections: replace it with %s",
	    field_text(token, "user"), time,
	    ADVICE("token create %s --ttl TTL", field_text(token, "user")));
}

void
password_report_add_notes(const json_t *status, json_t *notes)
{
	json_array_append(notes, json_object_get(status, "token_warning"));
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
