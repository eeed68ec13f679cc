#include "common/protocols/access/user.h"

#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/append.h"
#include "common/codec/decimal.h"
#include "common/codec/integer.h"
#include "common/codec/json_text.h"
#include "common/base/limits.h"
#include "common/protocols/access/secret.h"
#include "common/protocols/access/stored_rules.h"

/* Earlier releases know the first one alone: no secret names its cost there. */
#define FORMAT_MIN 1
#define FORMAT 2

#define COMMAND_NAME_BYTES_MAX 63
#define UNKNOWN_NAMES_MAX 1024

/* Release 0.7.0 lacks `resetdbs`, and denies all keys by this rule instead. */
#define STORED_RESETDBS "resetkeys"

struct user *
user_create(void)
{
	struct user *user = mem_new(sizeof(*user));

	user->has_all_databases = true;
	buffer_printf(&user->command_rules, "-@all");
	return user;
}

void
user_drop_secret(struct user *user, size_t at)
{
	buffer_deinit(&user->secrets[at]);
	memmove(&user->secrets[at], &user->secrets[at + 1],
	    (--user->secret_count - at) * sizeof(*user->secrets));
	memmove(&user->secret_sources[at], &user->secret_sources[at + 1],
	    user->secret_count - at);
}

static void
drop_secrets(struct user *user)
{
	while (user->secret_count > 0)
		user_drop_secret(user, user->secret_count - 1);
	user->needs_no_password = user->admits_other_hosts = false;
}

static void
drop_keys(struct user *user)
{
	while (user->key_count > 0)
		buffer_deinit(&user->keys[--user->key_count].text);
	user->has_all_keys = false;
}

static void
drop_channels(struct user *user)
{
	while (user->channel_count > 0)
		buffer_deinit(&user->channels[--user->channel_count].text);
	user->has_all_channels = false;
}

void
user_close(struct user *user)
{
	if (user == NULL)
		return;
	drop_secrets(user);
	drop_keys(user);
	drop_channels(user);
	mem_free(user->secrets);
	mem_free(user->secret_sources);
	mem_free(user->keys);
	mem_free(user->channels);
	buffer_deinit(&user->command_rules);
	mem_free(user);
}

bool
user_is_name(struct slice name)
{
	size_t size;

	for (size_t i = 0; i < name.size; i++)
		if (name.data[i] <= ' ' || name.data[i] == ':')
			return false;
	/* Text that needs no escapes, in logs and elsewhere. */
	return name.size > 0 && name.size <= USER_NAME_BYTES_MAX &&
	    json_text_measure(name, &size) && size == name.size;
}

struct slice
user_key(struct slice name, char memory[USER_KEY_BYTES_MAX])
{
	int size = snprintf(memory, USER_KEY_BYTES_MAX, "%s%.*s",
	    USER_KEY_PREFIX, (int)name.size, (const char *)name.data);

	return slice_of(memory, (size_t)size);
}

/* Secrets */

size_t
user_find_secret(const struct user *user, struct slice text)
{
	for (size_t i = 0; user != NULL && i < user->secret_count; i++)
		if (slice_equal(buffer_slice(&user->secrets[i]), text))
			return i;
	return SIZE_MAX;
}

void
user_list_secrets(const struct user *user, struct buffer *out)
{
	for (size_t i = 0; user != NULL && i < user->secret_count; i++)
		sized_append(out, buffer_slice(&user->secrets[i]));
}

void
user_add_secret(struct user *user, struct slice text, enum secret_source source)
{
	size_t index = user_find_secret(user, text);

	user->needs_no_password = user->admits_other_hosts = false;
	if (index != SIZE_MAX) {
		user->secret_sources[index] |= (uint8_t)source;
		return;
	}
	user->secret_sources =
	    mem_resize(user->secret_sources, user->secret_count + 1);
	user->secret_sources[user->secret_count] = (uint8_t)source;
	user->secrets = mem_resize(
	    user->secrets, (user->secret_count + 1) * sizeof(*user->secrets));
	user->secrets[user->secret_count] = (struct buffer){0};
	buffer_append_slice(&user->secrets[user->secret_count++], text);
}

/* Whether it is the secret as it is kept, its hash alone, or its name. */
static bool
names_secret(struct slice wanted, struct slice text)
{
	char name[SECRET_NAME_DIGITS + 1];

	secret_name(text, name);
	return slice_equal(wanted, text) ||
	    slice_equal(wanted, slice_of_string(name)) ||
	    (wanted.size == SECRET_HASH_DIGITS &&
		slice_starts_with(text_behind(text, 1), wanted));
}

static enum status
remove_secret(struct user *user, struct slice wanted, struct error *err)
{
	for (size_t i = 0; i < user->secret_count; i++)
		if (names_secret(wanted, buffer_slice(&user->secrets[i]))) {
			user_drop_secret(user, i);
			return STATUS_OK;
		}
	return error_set(err, STATUS_INVALID, USER_NO_SECRET);
}

static enum status
check_room(const struct user *user, struct error *err)
{
	if (user->key_count + user->secret_count < USER_RULES_MAX)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "a user has at most %u key patterns and secrets", USER_RULES_MAX);
}

static enum status
add_hash(struct user *user, struct slice rule, struct error *err)
{
	if (check_room(user, err) != STATUS_OK)
		return err->code;
	if (!secret_is_text(rule))
		return error_set(err, STATUS_INVALID,
		    "The password hash must be exactly 64 characters and "
		    "contain only lowercase hexadecimal characters");
	user_add_secret(user, rule, SECRET_ADDED);
	return STATUS_OK;
}

/* Keys */

/* Takes "%R", "%W" or "%RW" off the front; 0 if it is none of them. */
static unsigned
take_uses(struct slice *rule)
{
	unsigned uses = 0;

	if (rule->data[0] != '%')
		return KEY_READ | KEY_WRITE;
	*rule = text_behind(*rule, 1);
	while (rule->size > 0 && rule->data[0] != '~') {
		uint8_t letter = rule->data[0] & 0xdfu;

		if (letter != 'R' && letter != 'W')
			return 0;
		uses |= letter == 'R' ? KEY_READ : KEY_WRITE;
		*rule = text_behind(*rule, 1);
	}
	return rule->size > 0 ? uses : 0;
}

/* Takes a * off the end, if there is one; false if others are left. */
static bool
take_pattern(struct slice *text, bool *is_prefix)
{
	*is_prefix = text->size > 0 && text->data[text->size - 1] == '*';
	text->size -= *is_prefix;
	for (size_t i = 0; i < text->size; i++)
		if (memchr("*?[]\\", text->data[i], 6) != NULL)
			return false;
	return true;
}

static enum status
add_keys(struct user *user, struct slice rule, struct error *err)
{
	unsigned uses = take_uses(&rule);
	struct slice text;
	struct key_rule *key;
	bool is_prefix;

	if (uses == 0)
		return error_set(err, STATUS_INVALID, "Syntax error");
	text = text_behind(rule, 1);
	if (!take_pattern(&text, &is_prefix))
		return error_set(err, STATUS_INVALID,
		    "a pattern must be a key, or a key prefix followed by *");
	if (is_prefix && text.size == 0 && uses == (KEY_READ | KEY_WRITE)) {
		drop_keys(user);
		user->has_all_keys = true;
		return STATUS_OK;
	}
	if (user->has_all_keys)
		return error_set(err, STATUS_INVALID,
		    "Adding a pattern after the * pattern (or the 'allkeys' "
		    "flag) is not valid and does not have any effect. Try "
		    "'resetkeys' to start with an empty list of patterns");
	if (check_room(user, err) != STATUS_OK)
		return err->code;
	user->keys =
	    mem_resize(user->keys, (user->key_count + 1) * sizeof(*user->keys));
	key = &user->keys[user->key_count++];
	*key = (struct key_rule){.is_prefix = is_prefix, .uses = (uint8_t)uses};
	buffer_append_slice(&key->text, text);
	return STATUS_OK;
}

/* Channels */

static enum status
add_channels(struct user *user, struct slice rule, struct error *err)
{
	struct slice text = text_behind(rule, 1);
	struct key_rule *channel;
	bool is_prefix;

	if (!take_pattern(&text, &is_prefix))
		return error_set(err, STATUS_INVALID,
		    "a pattern must be a channel, or a channel prefix followed "
		    "by *");
	if (user->channel_count >= USER_RULES_MAX)
		return error_set(err, STATUS_INVALID,
		    "a user has at most %u channel patterns", USER_RULES_MAX);
	if (user->has_all_channels)
		return error_set(err, STATUS_INVALID,
		    "Adding a pattern after the * pattern (or the "
		    "'allchannels' flag) is not valid and does not have any "
		    "effect. Try 'resetchannels' to start with an empty list "
		    "of channels");
	user->channels = mem_resize(user->channels,
	    (user->channel_count + 1) * sizeof(*user->channels));
	channel = &user->channels[user->channel_count++];
	*channel = (struct key_rule){.is_prefix = is_prefix};
	buffer_append_slice(&channel->text, text);
	return STATUS_OK;
}

/* Databases */

/* Adds the database to the bitmap. Returns false if `text` names none. */
static bool
mark_database(uint64_t *databases, struct slice text)
{
	int64_t number;

	if (!decimal_parse(text, &number) || number < 0 ||
	    number > DATABASE_MAX)
		return false;
	databases[number / 64] |= (uint64_t)1 << number % 64;
	return true;
}

static void
reset_databases(struct user *user, bool allows_all)
{
	memset(user->databases, 0, sizeof(user->databases));
	user->has_all_databases = allows_all;
}

static bool
has_no_database(const struct user *user)
{
	for (unsigned i = 0; i <= DATABASE_MAX; i++)
		if (user_may_select(user, i))
			return false;
	return true;
}

static enum status
add_database(struct user *user, struct slice text, struct error *err)
{
	if (!mark_database(user->databases, text))
		return error_set(err, STATUS_INVALID,
		    "db: requires a database number, up to %u", DATABASE_MAX);
	user->has_all_databases = false;
	return STATUS_OK;
}

static enum status
replace_databases(struct user *user, struct slice list, struct error *err)
{
	uint64_t databases[USER_DATABASE_WORDS] = {0};
	struct slice item;
	bool has_more;

	do {
		has_more = text_cut(&list, ',', &item);
		if (!mark_database(databases, item))
			return error_set(err, STATUS_INVALID,
			    "db= requires database numbers up to %u, separated "
			    "by commas",
			    DATABASE_MAX);
	} while (has_more);
	memcpy(user->databases, databases, sizeof(databases));
	user->has_all_databases = false;
	return STATUS_OK;
}

/* Commands */

/* Drops an earlier rule for the same name, which counts no more. */
static void
forget_command(struct user *user, struct slice name)
{
	struct buffer kept = {0};
	struct slice rest = buffer_slice(&user->command_rules);
	struct slice rule;

	while (text_cut_word(&rest, &rule)) {
		if (slice_equal(text_behind(rule, 1), name))
			continue;
		if (buffer_size(&kept) > 0)
			buffer_append_byte(&kept, ' ');
		buffer_append_slice(&kept, rule);
	}
	buffer_deinit(&user->command_rules);
	user->command_rules = kept;
}

static void
record_command(struct user *user, uint8_t sign, struct slice name)
{
	if (slice_equal(name, slice_of_string("@all"))) {
		buffer_clear(&user->command_rules, SIZE_MAX);
	} else {
		forget_command(user, name);
		buffer_append_byte(&user->command_rules, ' ');
	}
	buffer_append_byte(&user->command_rules, sign);
	buffer_append_slice(&user->command_rules, name);
}

static bool
has_rule_on(const struct user *user, struct slice name)
{
	struct slice rest = buffer_slice(&user->command_rules);
	struct slice rule;

	while (text_cut_word(&rest, &rule))
		if (slice_equal(text_behind(rule, 1), name))
			return true;
	return false;
}

static enum status
change_command(struct user *user, struct slice rule, struct error *err)
{
	struct slice name = text_behind(rule, 1);
	bool adds = rule.data[0] == '+';
	char lower[COMMAND_NAME_BYTES_MAX + 1];

	if (name.size >= sizeof(lower))
		return error_set(err, STATUS_INVALID,
		    "Unknown command or category name in ACL");
	for (size_t i = 0; i < name.size; i++)
		lower[i] = (char)(name.data[i] >= 'A' && name.data[i] <= 'Z'
			? name.data[i] | 0x20
			: name.data[i]);
	name = slice_of(lower, name.size);
	/* A grant from a later release can be revoked here. */
	if (!command_set_change(&user->commands, name, adds) &&
	    !has_rule_on(user, name))
		return error_set(err, STATUS_INVALID,
		    "Unknown command or category name in ACL");
	record_command(user, rule.data[0], name);
	return STATUS_OK;
}

/* Rules */

/* Aliases, each for a blank-separated list of rules, which may be empty. */
static const struct {
	const char *word;
	const char *rules;
} aliases[] = {
    {"allkeys", "~*"},
    {"allcommands", "+@all"},
    {"nocommands", "-@all"},
    {"&*", "allchannels"},
    {"reset", "off resetpass resetkeys alldbs resetchannels -@all"},
    {"sanitize-payload", ""},
    {"skip-sanitize-payload", ""},
    {"clearselectors", ""},
};

void
user_apply_valid(struct user *user, const char *rules)
{
	struct slice rest = slice_of_string(rules);
	struct slice rule;
	struct error err;

	while (text_cut_word(&rest, &rule))
		CHECK(user_apply(user, rule, &err) == STATUS_OK);
}

struct user *
user_create_default(void)
{
	struct user *user = user_create();

	user_apply_valid(user, "on nopass ~* &* +@all");
	return user;
}

static bool
apply_alias(struct user *user, struct slice rule)
{
	for (size_t i = 0; i < sizeof(aliases) / sizeof(aliases[0]); i++)
		if (slice_is_word(rule, aliases[i].word)) {
			user_apply_valid(user, aliases[i].rules);
			return true;
		}
	return false;
}

/* False if it is none of the words. */
static bool
apply_word(struct user *user, struct slice rule)
{
	if (slice_is_word(rule, "on") || slice_is_word(rule, "off")) {
		user->is_on = slice_is_word(rule, "on");
	} else if (slice_is_word(rule, "nopass") ||
	    slice_is_word(rule, "resetpass")) {
		drop_secrets(user);
		user->needs_no_password = slice_is_word(rule, "nopass");
	} else if (slice_is_word(rule, "resetkeys")) {
		drop_keys(user);
	} else if (slice_is_word(rule, "alldbs") ||
	    slice_is_word(rule, "resetdbs")) {
		reset_databases(user, slice_is_word(rule, "alldbs"));
	} else if (slice_is_word(rule, "allchannels") ||
	    slice_is_word(rule, "resetchannels")) {
		drop_channels(user);
		user->has_all_channels = slice_is_word(rule, "allchannels");
	} else {
		return apply_alias(user, rule);
	}
	return true;
}

enum status
user_apply(struct user *user, struct slice rule, struct error *err)
{
	if (rule.size == 0)
		return error_set(err, STATUS_INVALID, "Syntax error");
	if (rule.size > USER_RULE_BYTES_MAX)
		return error_set(err, STATUS_INVALID,
		    "a rule has at most %u bytes", USER_RULE_BYTES_MAX);
	if (apply_word(user, rule))
		return STATUS_OK;
	switch (rule.data[0]) {
	case '#':
	case '$':
		return add_hash(user, rule, err);
	case '!':
		return remove_secret(user, text_behind(rule, 1), err);
	case '~':
	case '%':
		return add_keys(user, rule, err);
	case '+':
	case '-':
		return change_command(user, rule, err);
	case '&':
		return add_channels(user, rule, err);
	case '(':
		return error_set(
		    err, STATUS_INVALID, "selectors are not supported");
	default:
		break;
	}
	if (rule.size > 3 && slice_is_word(slice_of(rule.data, 3), "db:"))
		return add_database(user, text_behind(rule, 3), err);
	if (rule.size >= 3 && slice_is_word(slice_of(rule.data, 3), "db="))
		return replace_databases(user, text_behind(rule, 3), err);
	return error_set(err, STATUS_INVALID, "Syntax error");
}

/* As text, and stored */

static void
add_pattern(struct buffer *out, const char *front, const struct key_rule *rule,
    char end)
{
	buffer_printf(out, "%s", front);
	buffer_append_slice(out, buffer_slice(&rule->text));
	buffer_printf(out, "%s%c", rule->is_prefix ? "*" : "", end);
}

void
user_describe_key(const struct key_rule *key, char end, struct buffer *out)
{
	static const char *const fronts[] = {
	    [KEY_READ] = "%R~",
	    [KEY_WRITE] = "%W~",
	    [KEY_READ | KEY_WRITE] = "~",
	};

	add_pattern(out, fronts[key->uses], key, end);
}

static void
describe_keys(
    const struct user *user, bool is_stored, char end, struct buffer *out)
{
	if (user->has_all_keys)
		buffer_printf(out, "~*%c", end);
	for (size_t i = 0; i < user->key_count; i++)
		user_describe_key(&user->keys[i], end, out);
	for (unsigned i = 0; i <= DATABASE_MAX && !user->has_all_databases; i++)
		if (user_may_select(user, i))
			buffer_printf(out, "db:%u%c", i, end);
	if (!has_no_database(user))
		return;
	if (is_stored)
		buffer_printf(out, "db:%u%c" STORED_RESETDBS "%c", DATABASE_MAX,
		    end, end);
	else
		buffer_printf(out, "resetdbs%c", end);
}

void
user_describe_keys(const struct user *user, char end, struct buffer *out)
{
	describe_keys(user, false, end, out);
}

void
user_describe_channels(const struct user *user, char end, struct buffer *out)
{
	if (user->has_all_channels)
		buffer_printf(out, "&*%c", end);
	for (size_t i = 0; i < user->channel_count; i++)
		add_pattern(out, "&", &user->channels[i], end);
}

static void
describe_without_commands(
    const struct user *user, bool is_stored, char end, struct buffer *out)
{
	buffer_printf(out, "%s%c", user->is_on ? "on" : "off", end);
	if (user->needs_no_password)
		buffer_printf(out, "nopass%c", end);
	describe_keys(user, is_stored, end, out);
	if (!user->has_all_channels)
		buffer_printf(out, "resetchannels%c", end);
	user_describe_channels(user, end, out);
}

void
user_describe(const struct user *user, char end, struct buffer *out)
{
	struct slice rest = buffer_slice(&user->command_rules);
	struct slice rule;

	describe_without_commands(user, false, end, out);
	while (text_cut_word(&rest, &rule))
		buffer_printf(out, "%.*s%c", (int)rule.size,
		    (const char *)rule.data, end);
}

void
user_encode(const struct user *user, struct buffer *out)
{
	struct buffer rules = {0};
	struct buffer secrets = {0};
	uint8_t format = FORMAT_MIN;

	describe_without_commands(user, true, '\0', &rules);
	/* Release 0.7.0 ignores a repeated rule or secret. */
	if (user->admits_other_hosts)
		buffer_printf(&rules, "nopass%c", '\0');
	stored_rules_encode(buffer_slice(&user->command_rules), &rules);
	for (size_t i = 0; i < user->secret_count; i++) {
		for (unsigned copy = 0; copy < user->secret_sources[i]; copy++)
			sized_append(&secrets, buffer_slice(&user->secrets[i]));
		if (secret_names_cost(buffer_slice(&user->secrets[i])))
			format = FORMAT;
	}
	buffer_append_byte(out, format);
	sized_append(out, buffer_slice(&rules));
	sized_append(out, buffer_slice(&secrets));
	buffer_deinit(&rules);
	buffer_deinit(&secrets);
}

/* Returns true if the rule could name a command or category of any release. */
static bool
is_command_rule(struct slice rule)
{
	static const char allowed[] =
	    "abcdefghijklmnopqrstuvwxyz0123456789.-_|@";

	if (rule.size < 2 || rule.size > 1 + COMMAND_NAME_BYTES_MAX)
		return false;
	for (size_t i = 1; i < rule.size; i++)
		if (memchr(allowed, rule.data[i], sizeof(allowed) - 1) == NULL)
			return false;
	return rule.data[0] == '+' || rule.data[0] == '-';
}

/* A name from a later release has no effect, and is kept for that release. */
static enum status
apply_stored(struct user *user, struct slice rules, struct error *err)
{
	size_t unknown_count = 0;
	struct slice rule;

	while (rules.size > 0 && text_cut(&rules, '\0', &rule)) {
		struct slice name;

		if (user->needs_no_password && slice_is_word(rule, "nopass")) {
			user->admits_other_hosts = true;
			continue;
		}
		if (slice_is_word(rule, STORED_RESETDBS)) {
			reset_databases(user, false);
			continue;
		}
		if (!is_command_rule(rule)) {
			if (user_apply(user, rule, err) != STATUS_OK)
				return err->code;
			continue;
		}
		name = text_behind(rule, 1);
		unknown_count += !command_set_change(
		    &user->commands, name, rule.data[0] == '+');
		if (unknown_count > UNKNOWN_NAMES_MAX)
			return error_set(err, STATUS_CORRUPT,
			    "a user has over %d rules on unknown commands",
			    UNKNOWN_NAMES_MAX);
		record_command(user, rule.data[0], name);
	}
	return STATUS_OK;
}

static enum status
decode_rules(struct user *user, struct slice stored, struct error *err)
{
	struct buffer rules = {0};
	enum status status = stored_rules_decode(stored, &rules)
	    ? apply_stored(user, buffer_slice(&rules), err)
	    : error_set(err, STATUS_CORRUPT, "unterminated ACL rules");

	buffer_deinit(&rules);
	return status;
}

static enum status
decode_secrets(struct user *user, struct slice secrets, struct error *err)
{
	struct slice secret;

	while (secrets.size > 0) {
		size_t index;

		if (!sized_take(&secrets, &secret) || !secret_is_text(secret))
			return error_set(err, STATUS_CORRUPT,
			    "a user has a malformed secret");
		index = user_find_secret(user, secret);
		if (index == SIZE_MAX)
			user_add_secret(user, secret, SECRET_ADDED);
		else if (user->secret_sources[index] <
		    SECRET_ADDED_AND_CONFIGURED)
			user->secret_sources[index]++;
	}
	return STATUS_OK;
}

static enum status
decode(struct user *user, struct slice bytes, struct error *err)
{
	struct slice rules;
	struct slice secrets;
	uint8_t format;

	if (!u8_take(&bytes, &format) || format < FORMAT_MIN || format > FORMAT)
		return error_set(err, STATUS_VERSION,
		    "the user record's format is not between %u and %u: a "
		    "newer release wrote it",
		    FORMAT_MIN, FORMAT);
	if (!sized_take(&bytes, &rules) || !sized_take(&bytes, &secrets) ||
	    bytes.size > 0)
		return error_set(
		    err, STATUS_CORRUPT, "a user record has an invalid size");
	if (decode_rules(user, rules, err) != STATUS_OK)
		return err->code;
	return decode_secrets(user, secrets, err);
}

enum status
user_decode(struct slice bytes, struct user **out, struct error *err)
{
	struct user *user = user_create();

	*out = NULL;
	if (decode(user, bytes, err) != STATUS_OK) {
		user_close(user);
		return err->code;
	}
	*out = user;
	return STATUS_OK;
}

/* Rights */

bool
user_may_select(const struct user *user, unsigned database)
{
	return user->has_all_databases ||
	    (user->databases[database / 64] >> database % 64 & 1) != 0;
}

bool
user_may_subscribe(
    const struct user *user, struct slice channel, struct slice start)
{
	for (size_t i = 0; i < user->channel_count; i++) {
		struct slice text = buffer_slice(&user->channels[i].text);

		if (user->channels[i].is_prefix ? slice_starts_with(start, text)
						: slice_equal(channel, text))
			return true;
	}
	return user->has_all_channels;
}

/* Judges by the rules that hold for the keys: some must, and for every use. */
static bool
judge(const struct user *user, unsigned database, unsigned uses,
    bool (*holds)(const struct key_rule *rule, struct slice a, struct slice b),
    struct slice a, struct slice b)
{
	bool is_named = false;

	if (!user_may_select(user, database))
		return false;
	if (user->has_all_keys)
		return true;
	/* Reading and writing may be allowed by two rules. */
	for (size_t i = 0; i < user->key_count; i++)
		if (holds(&user->keys[i], a, b)) {
			uses &= ~(unsigned)user->keys[i].uses;
			is_named = true;
		}
	return is_named && uses == 0;
}

static bool
holds_for_key(
    const struct key_rule *rule, struct slice key, struct slice unused)
{
	struct slice text = buffer_slice(&rule->text);

	return rule->is_prefix ? slice_starts_with(key, text)
			       : slice_equal(key, text);
}

bool
user_may_use(
    const struct user *user, unsigned database, struct slice key, unsigned uses)
{
	return judge(user, database, uses, holds_for_key, key, SLICE_EMPTY);
}

/* Whether all keys from `start` up to `end` begin with its text. */
static bool
holds_for_range(
    const struct key_rule *rule, struct slice start, struct slice end)
{
	struct slice text = buffer_slice(&rule->text);
	struct buffer behind_all = {0};
	bool is_in;

	if (!rule->is_prefix || !slice_starts_with(start, text))
		return false;
	buffer_append_prefix_end(&behind_all, text);
	is_in = buffer_size(&behind_all) == 0 ||
	    (end.size > 0 &&
		slice_compare(end, buffer_slice(&behind_all)) <= 0);
	buffer_deinit(&behind_all);
	return is_in;
}

bool
user_may_use_range(const struct user *user, unsigned database,
    struct slice start, struct slice end, unsigned uses)
{
	return judge(user, database, uses, holds_for_range, start, end);
}

/* Rules that were written for Redis */

static bool
may_run(const struct user *user, const char *command)
{
	return command_set_has(&user->commands,
	    (unsigned)command_set_find(slice_of_string(command)));
}

/* KV.LIST returns the values of every type. */
static bool
may_read_all_types(const struct user *user)
{
	static const char *const commands[] = {"get", "hgetall", "smembers",
	    "lrange", "zrange", "xrange", "json.get", NULL};

	for (size_t i = 0; commands[i] != NULL; i++)
		if (!may_run(user, commands[i]))
			return false;
	return true;
}

static void
deny_unless_named(struct user *user, const char *rule, struct buffer *out)
{
	const char *command = rule + 1;

	if (!may_run(user, command) ||
	    has_rule_on(user, slice_of_string(command)))
		return;
	user_apply_valid(user, rule);
	if (out != NULL)
		buffer_append(out, rule, strlen(rule) + 1);
}

void
user_restrict_own_commands(struct user *user, struct buffer *out)
{
	bool lists = may_run(user, "scan") || may_run(user, "keys");
	bool deletes = may_run(user, "del") || may_run(user, "unlink");

	if (!lists || !may_read_all_types(user))
		deny_unless_named(user, "-kv.list", out);
	if (!lists)
		deny_unless_named(user, "-kv.watch", out);
	if (!lists || !deletes)
		deny_unless_named(user, "-kv.delprefix", out);
}
