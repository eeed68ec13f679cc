#include "kvctl/shard/shard_sync.h"

#include <stdio.h>

#include "kvctl/cli/advice.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/output.h"
#include "kvctl/shard/deployment.h"

/* The number of attempts while other clients change the settings. */
#define ATTEMPTS_MAX 5

static bool
is_target(const struct shard_link *link, const struct shard_link *source)
{
	return link != source && link->state != SHARD_DOWN;
}

/* The settings of the source and of a target, as read at about one time. */
struct settings_pair {
	enum setting_kind end; /* the kinds before it are read */
	struct shard_settings source;
	struct shard_settings target;
};

static bool
would_remove(const struct settings_pair *pair, const char *user)
{
	return shard_settings_have_user(&pair->target, user) &&
	    !shard_settings_have_user(&pair->source, user);
}

/* Returns a user that `link` needs, and that the copy would remove; or NULL. */
static const char *
find_needed_user(
    const struct settings_pair *pair, const struct shard_link *link)
{
	if (link->state == SHARD_DOWN)
		return NULL;
	if (would_remove(pair, link->user))
		return link->user;
	return would_remove(pair, link->report.user) ? link->report.user : NULL;
}

static enum exit_code
check_users(const struct settings_pair *pair, const struct shard_link *source,
    const struct shard_link *target, const struct shard_link *links,
    size_t count)
{
	const char *user = find_needed_user(pair, source);

	for (size_t i = 0; user == NULL && i < count; i++)
		user = find_needed_user(pair, &links[i]);
	if (user != NULL)
		return kvctl_say(EXIT_REFUSED,
		    "shard %u has no user %s, so copying its users to shard %u "
		    "would lock out kvctl or the other shards; add the user to "
		    "shard %u first",
		    source->number, user, target->number, source->number);
	if (target->needs_login &&
	    buffer_size(&pair->source.entries[SETTING_USERS]) == 0 &&
	    buffer_size(&pair->target.entries[SETTING_USERS]) > 0)
		return kvctl_say(EXIT_REFUSED,
		    "shard %u has no users, so copying them would lock all "
		    "clients out of shard %u, which requires a login",
		    source->number, target->number);
	return EXIT_DONE;
}

enum exit_code
shard_sync_check(const struct shard_link *source,
    const struct shard_link *targets, size_t count)
{
	struct settings_pair pair = {0};
	enum exit_code code = EXIT_DONE;
	struct error err;

	if (shard_settings_read(
		source, SETTING_USERS + 1, &pair.source, &err) != STATUS_OK) {
		if (err.code == STATUS_INVALID)
			error_wrap(
			    &err, "this needs the permission for ACL SETUSER");
		code = shard_link_fail(source, &err);
	}
	for (size_t i = 0; code == EXIT_DONE && i < count; i++) {
		if (!is_target(&targets[i], source))
			continue;
		code = shard_settings_read(&targets[i], SETTING_USERS + 1,
			   &pair.target, &err) == STATUS_OK
		    ? check_users(&pair, source, &targets[i], targets, count)
		    : shard_link_fail(&targets[i], &err);
		shard_settings_deinit(&pair.target);
	}
	shard_settings_deinit(&pair.source);
	return code;
}

static void
list_changes(const struct settings_pair *pair, unsigned shard, json_t *out)
{
	for (unsigned kind = 0; kind < SETTING_KIND_COUNT; kind++) {
		json_t *changes =
		    shard_settings_compare(&pair->source, &pair->target, kind);
		json_t *change;
		size_t i;

		json_array_foreach(changes, i, change)
		    output_set_number(change, "shard", shard);
		json_array_extend(out, changes);
		json_decref(changes);
	}
}

static bool
are_equal(const struct settings_pair *pair)
{
	for (size_t kind = 0; kind < SETTING_KIND_COUNT; kind++)
		if (!slice_equal(buffer_slice(&pair->source.entries[kind]),
			buffer_slice(&pair->target.entries[kind])))
			return false;
	return true;
}

static enum status
read_pair(const struct shard_link *source, const struct shard_link *target,
    struct settings_pair *out, struct error *err)
{
	shard_settings_deinit(&out->source);
	shard_settings_deinit(&out->target);
	if (shard_settings_read(target, out->end, &out->target, err) !=
	    STATUS_OK)
		return err->code;
	if (shard_settings_read(source, out->end, &out->source, err) !=
	    STATUS_OK)
		return error_wrap(err, "the source, shard %u", source->number);
	return STATUS_OK;
}

/* Reads the source again after each copy, so a concurrent change is kept. */
static enum status
copy_until_equal(const struct shard_link *source,
    const struct shard_link *target, enum setting_kind end, json_t *changes,
    struct error *err)
{
	struct settings_pair pair = {.end = end};
	enum status status = read_pair(source, target, &pair, err);

	for (int i = 0; status == STATUS_OK && !are_equal(&pair); i++) {
		status = i < ATTEMPTS_MAX
		    ? shard_settings_copy(
			  &pair.source, &pair.target, target, err)
		    : error_set(err, STATUS_CONFLICT,
			  "other clients keep changing its settings");
		if (status != STATUS_OK)
			break;
		list_changes(&pair, target->number, changes);
		status = read_pair(source, target, &pair, err);
	}
	shard_settings_deinit(&pair.source);
	shard_settings_deinit(&pair.target);
	return status;
}

enum exit_code
shard_sync_copy(const struct shard_link *source,
    const struct shard_link *targets, size_t count, enum setting_kind end,
    json_t *changes)
{
	enum exit_code code = EXIT_DONE;
	struct error err;

	for (size_t i = 0; i < count; i++) {
		if (!is_target(&targets[i], source) ||
		    copy_until_equal(source, &targets[i], end, changes, &err) ==
			STATUS_OK)
			continue;
		(void)shard_link_fail(&targets[i], &err);
		code = EXIT_OUTCOME_UNKNOWN;
	}
	return code;
}

void
shard_sync_print(const json_t *changes, bool is_done)
{
	const json_t *change;
	size_t i;

	json_array_foreach(changes, i, change)
	{
		const char *verb = field_text(change, "change");
		const char *ending =
		    field_is(change, "change", "add") ? "ed" : "d";

		printf("shard %lld: %s%s%s %s ", field_number(change, "shard"),
		    is_done ? "" : "would ", verb, is_done ? ending : "",
		    field_text(change, "kind"));
		output_escaped(slice_of_string(field_text(change, "name")));
		putchar('\n');
	}
}

/* kvctl shard sync */

static enum exit_code
plan_changes(const struct shard_link *source,
    const struct deployment *deployment, json_t *changes)
{
	struct settings_pair pair = {.end = SETTING_KIND_COUNT};
	enum exit_code code = EXIT_DONE;
	struct error err;

	for (size_t i = 0; i < deployment->count; i++) {
		const struct shard_link *target = &deployment->shards[i];

		if (!is_target(target, source))
			continue;
		if (read_pair(source, target, &pair, &err) == STATUS_OK)
			list_changes(&pair, target->number, changes);
		else
			code = shard_link_fail(target, &err);
	}
	shard_settings_deinit(&pair.source);
	shard_settings_deinit(&pair.target);
	return code;
}

static enum exit_code
sync_from(const struct kvctl *kvctl, const struct deployment *deployment,
    const struct shard_link *source)
{
	bool is_dry = arguments_has(kvctl->arguments, OPTION_DRY_RUN);
	json_t *changes = json_array();
	enum exit_code code = is_dry
	    ? plan_changes(source, deployment, changes)
	    : shard_sync_copy(source, deployment->shards, deployment->count,
		  SETTING_KIND_COUNT, changes);

	for (size_t i = 0; i < deployment->count; i++) {
		const struct shard_link *link = &deployment->shards[i];

		if (link->state == SHARD_DOWN)
			code = kvctl_say(
			    is_dry ? EXIT_UNREACHABLE : EXIT_OUTCOME_UNKNOWN,
			    "shard %u was skipped: %s", link->number,
			    link->failure.text);
	}
	if (kvctl->is_json)
		output_json(
		    json_pack("{s:b, s:i, s:O}", "complete", code == EXIT_DONE,
			"source", (int)source->number, "changes", changes));
	else
		shard_sync_print(changes, !is_dry);
	if (!kvctl->is_json && !is_dry && code == EXIT_DONE)
		printf("all shards have the users, limits, functions, scripts "
		       "and keyspace events of shard %u\n",
		    source->number);
	json_decref(changes);
	return code;
}

static enum exit_code
sync_deployment(const struct kvctl *kvctl, const struct deployment *deployment,
    uint64_t number)
{
	const struct shard_link *addressed = deployment_addressed(deployment);
	const struct shard_link *source = number <= SHARD_NUMBER_MAX
	    ? deployment_find(deployment, (unsigned)number)
	    : NULL;
	enum exit_code code;

	if (addressed->info.table == NULL)
		return kvctl_say(EXIT_REFUSED,
		    "this store is not a shard; see kvctl shard init --help");
	if (source == NULL)
		return kvctl_say(EXIT_REFUSED, "there is no shard %llu; see %s",
		    (unsigned long long)number, ADVICE("shard status"));
	if (addressed->state != SHARD_UP)
		return shard_link_fail(addressed, &addressed->failure);
	if (source->state != SHARD_UP)
		return shard_link_fail(source, &source->failure);
	code = shard_sync_check(source, deployment->shards, deployment->count);
	return code == EXIT_DONE ? sync_from(kvctl, deployment, source) : code;
}

enum exit_code
kvctl_shard_sync(const struct kvctl *kvctl)
{
	struct deployment deployment;
	uint64_t number = 1;
	enum exit_code code;
	struct error err;

	if (arguments_number(kvctl->arguments, OPTION_FROM, &number, &err) !=
	    STATUS_OK)
		return kvctl_misuse(kvctl, "%s", err.text);
	code = deployment_open(kvctl, &deployment);
	if (code == EXIT_DONE)
		code = sync_deployment(kvctl, &deployment, number);
	deployment_deinit(&deployment);
	return code;
}
