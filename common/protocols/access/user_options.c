#include "common/protocols/access/user_options.h"

#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/append.h"
#include "common/protocols/access/user.h"

/*
 * The default permissions, which exclude user management. A user that is
 * limited to some keys can neither observe nor hinder other users.
 */
#define RULES_ALL "+@all -acl +acl|whoami +acl|cat +acl|genpass +acl|help"
#define RULES_LIMITED "+@all -@admin +config|get"
#define RULES_READ                                                        \
	"+@all -@write -@admin +config|get +role +lastsave +client|list " \
	"+module|list +slowlog -slowlog|reset +latency -latency|reset"
#define RULES_LIMITED_READ "+@all -@write -@admin +config|get"
#define KEEP_SCRIPTS " -script|flush -script|kill -function|kill"

/* The rules on commands that kvctl itself gives to a user. */
static const struct preset {
	const char *rules;
	bool is_limited;
	bool is_read_only;
} presets[] = {
    {RULES_ALL, false, false},
    {RULES_LIMITED, true, false},
    {RULES_READ KEEP_SCRIPTS, false, true},
    {RULES_LIMITED_READ KEEP_SCRIPTS, true, true},
    /* Stored by earlier releases. */
    {RULES_READ, false, true},
    {RULES_LIMITED_READ, true, true},
};
#define PRESET_COUNT (sizeof(presets) / sizeof(presets[0]))

/* The table begins with one preset for each combination. */
static const char *
preset_rules(bool is_limited, bool is_read_only)
{
	return presets[2 * is_read_only + is_limited].rules;
}

static bool
has_command_rules(const struct user *user, const char *rules)
{
	return slice_equal(
	    buffer_slice(&user->command_rules), slice_of_string(rules));
}

/* Returns NULL if an operator has written the user's rules on commands. */
static const struct preset *
find_preset(const struct user *user)
{
	for (size_t i = 0; i < PRESET_COUNT; i++)
		if (has_command_rules(user, presets[i].rules))
			return &presets[i];
	return NULL;
}

static bool
is_limited(const struct user *user)
{
	return !user->has_all_keys || !user->has_all_databases;
}

/* Returns the commands that these rules allow. */
static struct command_set
commands_of(const char *rules)
{
	struct slice rest = slice_of_string(rules);
	struct command_set set = {0};
	struct slice rule;

	while (text_cut_word(&rest, &rule))
		CHECK(command_set_change(
		    &set, text_behind(rule, 1), rule.data[0] == '+'));
	return set;
}

static bool
may_run_any(const struct user *user, const struct command_set *set)
{
	for (size_t i = 0; i < COMMAND_SET_MAX / 64; i++)
		if ((user->commands.bits[i] & set->bits[i]) != 0)
			return true;
	return false;
}

/* Granting */

static bool
has_rule(struct slice rules, const char *first_bytes, const char *alias)
{
	struct slice rule;

	while (sized_take(&rules, &rule))
		if (slice_is_word(rule, alias) ||
		    (rule.size > 0 &&
			memchr(first_bytes, rule.data[0],
			    strlen(first_bytes)) != NULL))
			return true;
	return false;
}

/* An option restricts the default if the rules allow nothing of its kind. */
static void
grant_defaults(
    const struct user_options *options, struct slice rules, struct user *user)
{
	bool has_prefix = options->prefix.size > 0;

	user_apply_valid(user, "on");
	if (rules.size == 0 ||
	    (options->is_read_only && !has_rule(rules, "+", "allcommands")))
		user_apply_valid(user, RULES_ALL);
	if (rules.size == 0 ||
	    (has_prefix && !has_rule(rules, "~%", "allkeys")))
		user_apply_valid(user, "~*");
	if (rules.size == 0 && !has_prefix && !options->is_read_only)
		user_apply_valid(user, "&*");
}

static void
remove_command_rule(struct user *user, const char *removed)
{
	struct buffer rules = user->command_rules;
	struct slice rest = buffer_slice(&rules);
	struct error ignored;
	struct slice rule;

	/* The first rule is on @all. Only a later release's name can fail. */
	user->command_rules = (struct buffer){0};
	while (text_cut_word(&rest, &rule))
		if (!slice_is_word(rule, removed))
			(void)!user_apply(user, rule, &ignored);
	buffer_deinit(&rules);
}

/* Without its -@write, a user has the writes that it had before that rule. */
static void
allow_writes(struct user *user)
{
	const struct preset *preset = find_preset(user);
	const struct command_set writes = commands_of("+@write");

	if (preset != NULL) {
		user_apply_valid(user, preset_rules(preset->is_limited, false));
		return;
	}
	remove_command_rule(user, "-@write");
	if (!may_run_any(user, &writes))
		user_apply_valid(user, "+@write");
}

/* A user that only reads its keys, or only writes them, stays so. */
static void
allow_all_keys(struct user *user)
{
	unsigned uses = 0;

	for (size_t i = 0; i < user->key_count; i++)
		uses |= user->keys[i].uses;
	user_apply_valid(user, "resetkeys");
	if (uses == KEY_READ || uses == KEY_WRITE)
		user_apply_valid(user, uses == KEY_READ ? "%R~*" : "%W~*");
	else
		user_apply_valid(user, "~*");
}

void
user_options_grant(
    const struct user_options *options, struct slice rules, struct user *user)
{
	const struct preset *preset;

	if (options->is_new)
		grant_defaults(options, rules, user);
	if (options->allows_writes)
		allow_writes(user);
	if (options->allows_all_keys)
		allow_all_keys(user);
	if (options->allows_all_databases)
		user_apply_valid(user, "alldbs");
	preset = find_preset(user);
	if ((options->allows_all_keys || options->allows_all_databases) &&
	    preset != NULL && preset->is_limited && !is_limited(user))
		user_apply_valid(
		    user, preset_rules(false, preset->is_read_only));
}

/* Restricting */

/* Appends the rule for those keys of `key` that have the prefix, if any. */
static void
append_narrowed(
    const struct key_rule *key, struct slice prefix, struct buffer *rules)
{
	struct slice text = buffer_slice(&key->text);
	struct key_rule narrowed = {
	    .is_prefix = key->is_prefix, .uses = key->uses};
	struct buffer rule = {0};

	if (key->is_prefix && slice_starts_with(prefix, text))
		text = prefix;
	if (!slice_starts_with(text, prefix))
		return;
	buffer_append_slice(&narrowed.text, text);
	user_describe_key(&narrowed, '\0', &rule);
	rule.end--;
	sized_append(rules, buffer_slice(&rule));
	buffer_deinit(&narrowed.text);
	buffer_deinit(&rule);
}

static enum status
narrow_keys(struct user *user, struct slice prefix, struct error *err)
{
	const struct key_rule all = {
	    .is_prefix = true, .uses = KEY_READ | KEY_WRITE};
	enum status status = STATUS_OK;
	struct buffer rules = {0};
	struct slice rest;
	struct slice rule;

	if (user->has_all_keys)
		append_narrowed(&all, prefix, &rules);
	for (size_t i = 0; i < user->key_count; i++)
		append_narrowed(&user->keys[i], prefix, &rules);
	user_apply_valid(user, "resetkeys");
	rest = buffer_slice(&rules);
	while (status == STATUS_OK && sized_take(&rest, &rule))
		status = user_apply(user, rule, err);
	buffer_deinit(&rules);
	return status;
}

static enum status
restrict_keys(struct user *user, struct slice prefix, struct error *err)
{
	if (narrow_keys(user, prefix, err) != STATUS_OK)
		return error_wrap(err, "--prefix");
	if (user->key_count > 0)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "--prefix only restricts, and the user may use no key with this "
	    "prefix; to allow these keys, use the rule '~%.*s*', and put "
	    "resetkeys before it to deny all others",
	    TEXT_SHOWN(prefix, 60));
}

static enum status
restrict_databases(struct user *user, unsigned database, struct error *err)
{
	char rule[16];

	snprintf(rule, sizeof(rule), "db:%u", database);
	if (!user_may_select(user, database))
		return error_set(err, STATUS_INVALID,
		    "--db only restricts, and the user may not use database "
		    "%u; to allow it, use the rule %s",
		    database, rule);
	user_apply_valid(user, "alldbs");
	return user_apply(user, slice_of_string(rule), err);
}

/* Leaves the commands that both the user and a read-only user may run. */
static void
intersect_with_read_only(struct user *user)
{
	static const char *const categories[] = {"@write", "@admin"};
	const struct command_set readable =
	    commands_of(preset_rules(is_limited(user), true));
	const struct command_set before = user->commands;
	char rule[80];

	/* Categories keep the rules short, and cover future commands. */
	for (size_t i = 0; i < 2; i++) {
		struct command_set denied;

		snprintf(rule, sizeof(rule), "+%s", categories[i]);
		denied = commands_of(rule);
		for (size_t j = 0; j < COMMAND_SET_MAX / 64; j++)
			denied.bits[j] &= ~readable.bits[j];
		rule[0] = '-';
		if (may_run_any(user, &denied))
			user_apply_valid(user, rule);
	}
	/* A command precedes its subcommands, which its rule also changes. */
	for (unsigned i = 0; command_set_name(i) != NULL; i++) {
		bool is_kept = command_set_has(&before, i) &&
		    command_set_has(&readable, i);

		if (is_kept == command_set_has(&user->commands, i))
			continue;
		snprintf(rule, sizeof(rule), "%c%s", is_kept ? '+' : '-',
		    command_set_name(i));
		user_apply_valid(user, rule);
	}
}

static void
restrict_commands(struct user *user, bool is_read_only)
{
	const struct preset *preset = find_preset(user);

	if (preset == NULL && is_read_only && has_command_rules(user, "+@all"))
		preset = &presets[0];
	if (preset == NULL && is_read_only)
		intersect_with_read_only(user);
	else if (preset != NULL &&
	    (is_read_only || (is_limited(user) && !preset->is_limited)))
		user_apply_valid(user,
		    preset_rules(preset->is_limited || is_limited(user),
			preset->is_read_only || is_read_only));
}

enum status
user_options_restrict(
    const struct user_options *options, struct user *user, struct error *err)
{
	if (options->prefix.size > 0 &&
	    restrict_keys(user, options->prefix, err) != STATUS_OK)
		return err->code;
	if (options->has_database &&
	    restrict_databases(user, options->database, err) != STATUS_OK)
		return err->code;
	restrict_commands(user, options->is_read_only);
	return STATUS_OK;
}
