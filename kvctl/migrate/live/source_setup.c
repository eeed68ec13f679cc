#include "kvctl/migrate/live/source_setup.h"

#include "common/base/text.h"
#include "common/client/redis/redis_address.h"
#include "common/client/redis/redis_reply.h"
#include "kvctl/migrate/live/setup_pass.h"

#define NAME_SHOWN_BYTES 100
#define SKIPS_SHOWN_BYTES 100

static bool
is_skipped(const struct setup_pass *pass, struct slice name)
{
	return command_names_have(
	    pass->kvctl->arguments->options[OPTION_SKIP], name);
}

bool
setup_pass_skips(
    const struct setup_pass *pass, const char *kind, struct slice name)
{
	struct buffer word = {0};
	bool skips;

	buffer_printf(&word, "%s:", kind);
	buffer_append_slice(&word, name);
	skips = is_skipped(pass, buffer_slice(&word));
	buffer_deinit(&word);
	return skips;
}

void
setup_pass_add_loss(struct setup_pass *pass, const char *kind,
    struct slice name, const char *reason)
{
	buffer_printf(&pass->skips, ",%s:", kind);
	buffer_append_slice(&pass->skips, name);
	kvctl_warn("the %s %.*s of %s cannot be copied: %s (--skip %s:%.*s "
		   "accepts that)",
	    strcmp(kind, SETUP_USERS) == 0 ? "user" : "setting",
	    TEXT_SHOWN(name, NAME_SHOWN_BYTES), pass->source->address->endpoint,
	    reason, kind, TEXT_SHOWN(name, NAME_SHOWN_BYTES));
}

enum status
setup_pass_ask(struct setup_pass *pass, const char *command, const char *items,
    const struct redis_reply **out, struct error *err)
{
	struct redis_source *source = pass->source;

	if (redis_source_call(source, err, "%s", command) != STATUS_OK &&
	    source->reply == NULL)
		return err->code;
	*out = source->reply->type == REDIS_REPLY_ARRAY ? source->reply : NULL;
	if (*out == NULL && pass->informs)
		kvctl_warn("%s refuses %s, so its %s are unchecked; set up on "
			   "the node those that your applications need",
		    source->address->endpoint, command, items);
	return STATUS_OK;
}

static enum status
run_pass(struct setup_pass *pass, struct error *err)
{
	if (!is_skipped(pass, slice_of_string(SETUP_USERS)) &&
	    source_users_run(pass, err) != STATUS_OK)
		return err->code;
	return is_skipped(pass, slice_of_string(SETUP_SETTINGS))
	    ? STATUS_OK
	    : source_settings_run(pass, err);
}

/* Names the one --skip with which the command continues. */
static enum status
refuse_losses(const struct setup_pass *pass, struct error *err)
{
	const char *given = pass->kvctl->arguments->options[OPTION_SKIP];
	struct slice skips = buffer_slice(&pass->skips);

	if (skips.size > SKIPS_SHOWN_BYTES)
		skips = slice_of_string("," SETUP_USERS "," SETUP_SETTINGS);
	if (given == NULL)
		skips = text_behind(skips, 1);
	return error_set(err, STATUS_INVALID,
	    "the node would lack the users or settings that are named above; "
	    "to set them up yourself, run the same command with --skip %s%.*s",
	    given != NULL ? given : "", TEXT_SHOWN(skips, SKIPS_SHOWN_BYTES));
}

static enum status
run_step(struct setup_pass *pass, enum setup_step step, struct error *err)
{
	if (redis_source_survey(pass->source, &pass->facts, err) != STATUS_OK ||
	    run_pass(pass, err) != STATUS_OK)
		return err->code;
	pass->writes = step == SETUP_COPY && buffer_size(&pass->skips) == 0;
	if (pass->writes && run_pass(pass, err) != STATUS_OK)
		return err->code;
	return buffer_size(&pass->skips) == 0 || step == SETUP_PREVIEW
	    ? STATUS_OK
	    : refuse_losses(pass, err);
}

enum status
source_setup_run(const struct kvctl *kvctl, struct redis_source *source,
    struct target_set *targets, enum setup_step step, struct error *err)
{
	struct setup_pass pass = {.kvctl = kvctl,
	    .source = source,
	    .targets = targets,
	    .informs = step != SETUP_COPY};
	enum status status;

	if (is_skipped(&pass, slice_of_string(SETUP_USERS)) &&
	    is_skipped(&pass, slice_of_string(SETUP_SETTINGS)))
		return STATUS_OK;
	if (kvctl_has_key_range(kvctl)) {
		if (pass.informs)
			kvctl_note("an import of a key range copies no users "
				   "or settings");
		return STATUS_OK;
	}
	status = run_step(&pass, step, err);
	buffer_deinit(&pass.skips);
	return status;
}

void
source_setup_copy_limit(const struct kvctl *kvctl, struct redis_source *source,
    const struct source_facts *facts, struct target_set *targets)
{
	struct setup_pass pass = {
	    .kvctl = kvctl, .source = source, .targets = targets};
	struct error err;

	if (is_skipped(&pass, slice_of_string(SETUP_SETTINGS)) ||
	    kvctl_has_key_range(kvctl))
		return;
	if (facts != NULL) {
		pass.facts = *facts;
	} else if (redis_source_survey(source, &pass.facts, &err) !=
	    STATUS_OK) {
		kvctl_warn(
		    "the source's maxmemory is unchecked and not copied: %s",
		    err.text);
		return;
	}
	source_settings_copy_limit(&pass);
}
