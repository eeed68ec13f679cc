/*
 * The kvctl verbs for users and their secrets. Like ACL SETUSER, they change
 * the entries that store the users (common/protocols/access/user.h).
 */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/append.h"
#include "common/codec/decimal.h"
#include "common/engine/command/key_space.h"
#include "common/os/clock.h"
#include "common/os/usable_memory.h"
#include "config/value.h"
#include "common/protocols/access/secret.h"
#include "common/codec/secret_line.h"
#include "common/protocols/access/user.h"
#include "common/protocols/access/user_change.h"
#include "common/protocols/access/user_options.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/cli/privacy.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/secret_file.h"
#include "kvctl/shard/shard_change.h"
#include "kvctl/shard/shard_link.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

/* The number of attempts at a change that conflicts with another client's. */
#define TRIES 5

/* With less memory of its own, kvctl hashes at the small cost. */
#define STANDARD_HASH_LIMIT_MIN (UINT64_C(256) << 20)

/* "2026-12-31" */
#define DAY_BYTES 16

/* A requested change to a user. */
struct change {
	struct slice name;
	struct user_options options;
	bool is_revocation; /* each shard applies it to its own entry */
	struct buffer rules; /* made by sized_append(); with passwords */
	size_t given_bytes; /* of `rules`, before the passwords */
	struct secret_limits limits;
};

/* Those that some words stand for, with blanks between. */
static void
add_rules(struct buffer *rules, const char *words)
{
	struct slice rest = slice_of_string(words);
	struct slice word;

	while (rest.size > 0) {
		(void)text_cut(&rest, ' ', &word);
		sized_append(rules, word);
	}
}

static void
take_options(const struct kvctl *kvctl, struct user_options *options)
{
	const struct arguments *arguments = kvctl->arguments;

	options->allows_writes = arguments_has(arguments, OPTION_NO_READ_ONLY);
	options->allows_all_keys = arguments_has(arguments, OPTION_NO_PREFIX);
	options->allows_all_databases = arguments_has(arguments, OPTION_NO_DB);
	options->is_read_only = arguments_has(arguments, OPTION_READ_ONLY);
	options->has_database = arguments_has(arguments, OPTION_DB);
	options->database = kvctl->database;
	options->prefix = buffer_slice(&kvctl->keys.prefix);
}

static enum exit_code
check_opposites(const struct kvctl *kvctl)
{
	static const enum option pairs[][2] = {
	    {OPTION_READ_ONLY, OPTION_NO_READ_ONLY},
	    {OPTION_PREFIX, OPTION_NO_PREFIX}, {OPTION_DB, OPTION_NO_DB}};

	for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); i++)
		if (arguments_has(kvctl->arguments, pairs[i][0]) &&
		    arguments_has(kvctl->arguments, pairs[i][1]))
			return kvctl_say(EXIT_MISUSED,
			    "%s and %s are mutually exclusive",
			    option_name(pairs[i][0]), option_name(pairs[i][1]));
	return EXIT_DONE;
}

static void
add_password(struct change *change, struct slice password)
{
	struct buffer rule = {0};

	buffer_append_byte(&rule, '>');
	buffer_append_slice(&rule, password);
	sized_append(&change->rules, buffer_slice(&rule));
	buffer_forget(&rule);
}

/* A person omits the blanks around a password, but "$(cat FILE)" keeps them. */
static enum exit_code
take_password(const char *file, struct change *change)
{
	struct buffer line = {0};
	struct slice trimmed;
	struct error err;

	if (secret_file_read(file, "New password", &line, &err) != STATUS_OK) {
		buffer_forget(&line);
		return kvctl_say(EXIT_MISUSED, "%s", err.text);
	}
	line.end--; /* the NUL */
	trimmed = secret_line_trim(buffer_slice(&line));
	add_password(change, trimmed);
	if (trimmed.size < buffer_size(&line)) {
		add_password(change, buffer_slice(&line));
		kvctl_note("the password has blanks around it, so it is "
			   "added as two secrets, with and without them");
	}
	buffer_forget(&line);
	return EXIT_DONE;
}

static enum exit_code
take_change(const struct kvctl *kvctl, struct change *change)
{
	const char *file = kvctl->arguments->options[OPTION_PASSWORD_FILE];

	change->name = slice_of_string(kvctl->words[0]);
	if (!user_is_name(change->name))
		return kvctl_say(EXIT_MISUSED,
		    "a user name must have 1 to 64 bytes, without spaces, "
		    "colons or control characters");
	if (check_opposites(kvctl) != EXIT_DONE)
		return EXIT_MISUSED;
	take_options(kvctl, &change->options);
	for (size_t i = 1; i < kvctl->word_count; i++) {
		if (kvctl->words[i][0] == '\0')
			return kvctl_say(EXIT_MISUSED, "a rule is empty");
		if (strchr("<>", kvctl->words[i][0]) != NULL)
			return kvctl_say(EXIT_MISUSED,
			    "do not pass a password as an argument; use "
			    "--password-file FILE, or - to be prompted");
		add_rules(&change->rules, kvctl->words[i]);
	}
	change->given_bytes = buffer_size(&change->rules);
	return file == NULL ? EXIT_DONE : take_password(file, change);
}

/* A password that `known` has keeps its hash. */
static enum status
apply_rules(const struct buffer *list, const struct secret_limits *limits,
    const struct user *known, struct user *user, struct error *err)
{
	struct buffer secrets = {0};
	struct buffer hashed = {0};
	struct slice wrong;
	enum status status;

	user_list_secrets(known, &secrets);
	status = user_check_memory(
	    buffer_slice(&secrets), buffer_slice(list), limits, err);
	if (status == STATUS_OK) {
		user_hash(buffer_slice(&secrets), buffer_slice(list), limits,
		    &hashed);
		if (user_change(user, buffer_slice(list), buffer_slice(&hashed),
			&wrong, err) != STATUS_OK)
			status = error_wrap(err, "%.*s", (int)wrong.size,
			    (const char *)wrong.data);
	}
	buffer_deinit(&secrets);
	buffer_deinit(&hashed);
	return status;
}

static enum status
apply(const struct change *change, const struct user *known, struct user *user,
    struct error *err)
{
	user_options_grant(&change->options,
	    slice_of(buffer_slice(&change->rules).data, change->given_bytes),
	    user);
	if (apply_rules(&change->rules, &change->limits, known, user, err) !=
	    STATUS_OK)
		return err->code;
	return user_options_restrict(&change->options, user, err);
}

static struct frame_request
request_for(enum frame_opcode opcode, struct slice name,
    char memory[USER_KEY_BYTES_MAX])
{
	return (struct frame_request){.opcode = opcode,
	    .database = SYSTEM_DATABASE,
	    .key = user_key(name, memory)};
}

/* Reads the stored user. *out is NULL if a new one does not exist yet. */
static enum status
read_user(struct node_client *node, const struct change *change,
    struct user **out, uint64_t *sequence, struct error *err)
{
	char memory[USER_KEY_BYTES_MAX];
	struct frame_request request =
	    request_for(FRAME_OPCODE_GET, change->name, memory);
	struct frame_reply reply;
	enum status status = node_client_call(node, &request, &reply, err);

	*sequence = 0;
	if (status == STATUS_NOT_FOUND && change->options.is_new)
		return STATUS_OK;
	if (status == STATUS_NOT_FOUND)
		return error_set(err, STATUS_NOT_FOUND,
		    "user %.*s does not exist", (int)change->name.size,
		    (const char *)change->name.data);
	if (status != STATUS_OK)
		return status;
	*sequence = reply.entry.sequence;
	return user_decode(reply.entry.value, out, err);
}

/* An equal command may have added the user, but not to all shards. */
static enum status
refuse_existing(struct shard_change *spread, const struct shard_link *link,
    const struct user *stored, struct error *err)
{
	const struct change *change = spread->context;
	struct user *user = user_create();
	struct buffer entry = {0};

	if (link->number != 0 &&
	    apply(change, stored, user, err) == STATUS_OK) {
		user->admits_other_hosts = stored->admits_other_hosts;
		user_encode(stored, &entry);
		user_encode(user, &spread->value);
		spread->is_redundant = slice_equal(
		    buffer_slice(&entry), buffer_slice(&spread->value));
	}
	buffer_deinit(&entry);
	user_close(user);
	return error_set(err, STATUS_INVALID,
	    "user %.*s already exists; change it with %s",
	    (int)change->name.size, (const char *)change->name.data,
	    ADVICE("user set"));
}

/* Only a `nopass` that is set after the node's password admits other hosts. */
static enum status
admit_other_hosts(
    struct node_client *node, struct user *user, struct error *err)
{
	const struct frame_request request = {.opcode = FRAME_OPCODE_INFO};
	struct frame_reply reply;

	if (node_client_call(node, &request, &reply, err) != STATUS_OK)
		return err->code;
	user->admits_other_hosts = user->needs_no_password &&
	    frame_reply_info(&reply, "configured_password").size > 0;
	return STATUS_OK;
}

/* Makes one attempt. Returns CONFLICT after a concurrent change. */
static enum status
try_change(struct shard_change *spread, const struct shard_link *link,
    struct error *err)
{
	const struct change *change = spread->context;
	char memory[USER_KEY_BYTES_MAX];
	struct frame_request request =
	    request_for(FRAME_OPCODE_PUT, change->name, memory);
	struct frame_reply reply;
	struct user *user = NULL;
	enum status status =
	    read_user(link->node, change, &user, &request.sequence, err);

	buffer_clear(&spread->value, SIZE_MAX);
	if (status == STATUS_OK && user == NULL)
		user = user_create();
	else if (status == STATUS_OK && change->options.is_new)
		status = refuse_existing(spread, link, user, err);
	if (status == STATUS_OK) {
		status = apply(change, user, user, err);
		spread->is_redundant =
		    change->is_revocation && status != STATUS_OK;
	}
	if (status == STATUS_OK &&
	    user_sets_nopass(buffer_slice(&change->rules)))
		status = admit_other_hosts(link->node, user, err);
	if (status == STATUS_OK) {
		user_encode(user, &spread->value);
		request.value = buffer_slice(&spread->value);
		request.flags =
		    request.sequence == 0 ? FRAME_IF_ABSENT : FRAME_IF_SEQUENCE;
		status = node_client_call(link->node, &request, &reply, err);
	}
	spread->is_redundant |=
	    change->is_revocation && status == STATUS_NOT_FOUND;
	user_close(user);
	return status;
}

static enum status
change_user(struct shard_change *spread, const struct shard_link *link,
    struct error *err)
{
	enum status status = STATUS_CONFLICT;

	for (int i = 0; i < TRIES && status == STATUS_CONFLICT; i++)
		status = try_change(spread, link, err);
	return status;
}

/* Every shard must be able to verify a new hash. */
static enum status
lower_limits(struct shard_change *spread, const struct shard_link *link,
    struct error *err)
{
	const struct frame_request request = {.opcode = FRAME_OPCODE_INFO};
	struct change *change = spread->context;
	struct secret_limits *limits = &change->limits;
	struct frame_reply reply;
	int64_t bytes;

	if (node_client_call(link->node, &request, &reply, err) != STATUS_OK)
		return err->code;
	limits->is_small |=
	    slice_is_word(frame_reply_info(&reply, "password_cost"), "small");
	if (decimal_parse(
		frame_reply_info(&reply, "password_bytes_max"), &bytes))
		limits->bytes_max = u64_min(limits->bytes_max, (uint64_t)bytes);
	return STATUS_OK;
}

static enum exit_code
make_change(const struct kvctl *kvctl, struct change *change)
{
	struct shard_change spread = {.apply = change_user, .context = change};
	char memory[USER_KEY_BYTES_MAX];

	if (!change->is_revocation)
		spread.key = user_key(change->name, memory);
	if (user_needs_hash(buffer_slice(&change->rules))) {
		/* kvctl may share the node's container, or have a small one. */
		uint64_t own_bytes = usable_memory_bytes();

		change->limits =
		    secret_limits_in_process((struct secret_limits){
			.is_small = own_bytes < STANDARD_HASH_LIMIT_MIN,
			.bytes_max = own_bytes});
		spread.prepare = lower_limits;
	}
	return shard_change_run(kvctl, &spread);
}

/* Warns that users have no effect yet if authentication is not required. */
static void
note_access(const struct kvctl *kvctl)
{
	struct frame_request request = {.opcode = FRAME_OPCODE_INFO};
	struct frame_reply reply;
	struct slice access;
	struct error err;

	if (node_client_call(*kvctl->node, &request, &reply, &err) != STATUS_OK)
		return;
	access = frame_reply_info(&reply, "access");
	if (access.size > 0 && !slice_is_word(access, "users"))
		kvctl_note("authentication is not required yet: "
			   "auth.access is %.*s, not users",
		    (int)access.size, (const char *)access.data);
}

static enum exit_code
run_change(const struct kvctl *kvctl, bool is_new)
{
	bool has_password =
	    arguments_has(kvctl->arguments, OPTION_PASSWORD_FILE);
	struct change change = {.options.is_new = is_new};
	enum exit_code code = take_change(kvctl, &change);

	if (code == EXIT_DONE)
		code = make_change(kvctl, &change);
	if (code == EXIT_DONE && is_new && !has_password)
		kvctl_note(
		    "%s has no password or token yet; create a token with %s",
		    kvctl->words[0],
		    ADVICE("token create %s", kvctl->words[0]));
	if (code == EXIT_DONE && (is_new || has_password))
		note_access(kvctl);
	buffer_forget(&change.rules);
	return kvctl_confirm(kvctl, code);
}

enum exit_code
kvctl_user_add(const struct kvctl *kvctl)
{
	return run_change(kvctl, true);
}

enum exit_code
kvctl_user_set(const struct kvctl *kvctl)
{
	return run_change(kvctl, false);
}

static enum status
delete_user(struct shard_change *spread, const struct shard_link *link,
    struct error *err)
{
	const struct change *change = spread->context;
	char memory[USER_KEY_BYTES_MAX];
	struct frame_request request =
	    request_for(FRAME_OPCODE_DELETE, change->name, memory);
	struct frame_reply reply;

	if (node_client_call(link->node, &request, &reply, err) != STATUS_OK)
		return err->code;
	spread->is_redundant = !reply.result.affected;
	return reply.result.affected
	    ? STATUS_OK
	    : error_set(err, STATUS_NOT_FOUND, "user %.*s does not exist",
		  TEXT_SHOWN(change->name, 100));
}

enum exit_code
kvctl_user_delete(const struct kvctl *kvctl)
{
	struct change change = {.name = slice_of_string(kvctl->words[0])};
	struct shard_change spread = {.apply = delete_user, .context = &change};

	if (change.name.size > USER_NAME_BYTES_MAX)
		return kvctl_say(EXIT_NOT_FOUND, "user %.100s does not exist",
		    kvctl->words[0]);
	return kvctl_confirm(kvctl, shard_change_run(kvctl, &spread));
}

/* Tokens */

/* When it ends, in seconds since 1970; 0: it does not. */
static enum exit_code
take_end(const struct kvctl *kvctl, uint64_t *end_s)
{
	const char *ttl = kvctl->arguments->options[OPTION_TTL];
	uint64_t ttl_ms;
	struct error err;

	*end_s = 0;
	if (ttl == NULL)
		return EXIT_DONE;
	if (value_parse_seconds(ttl, &ttl_ms, &err) != STATUS_OK ||
	    ttl_ms < 1000)
		return kvctl_say(EXIT_MISUSED,
		    "--ttl takes a duration such as 90d, 12h or 30m");
	*end_s = (clock_wall_ms(&clock_system) + ttl_ms) / 1000;
	return EXIT_DONE;
}

enum exit_code
kvctl_token_create(const struct kvctl *kvctl)
{
	struct change change = {.name = slice_of_string(kvctl->words[0])};
	char token[USER_NAME_BYTES_MAX + 2 + TOKEN_DIGITS];
	char secret[SECRET_TEXT_BYTES_MAX];
	char name[SECRET_NAME_DIGITS + 1];
	uint64_t end_s;
	enum exit_code code = take_end(kvctl, &end_s);
	size_t size;

	if (code != EXIT_DONE)
		return code;
	size = (size_t)snprintf(
	    token, sizeof(token) - TOKEN_DIGITS, "%s.", kvctl->words[0]);
	if (!user_is_name(change.name))
		return kvctl_say(EXIT_MISUSED, "invalid user name");
	secret_random(token + size, TOKEN_DIGITS);
	secret_keep_token(slice_of_string(token), end_s, secret);
	secret_name(slice_of_string(secret), name);
	sized_append(&change.rules, slice_of_string(secret));
	code = make_change(kvctl, &change);
	buffer_deinit(&change.rules);
	if (code != EXIT_DONE)
		return code;
	privacy_protect_output();
	if (kvctl->is_json)
		output_json(json_pack("{s:s,s:s,s:s}", "user", kvctl->words[0],
		    "name", name, "token", token));
	else
		printf("%s\n", token);
	return EXIT_DONE;
}

enum exit_code
kvctl_token_revoke(const struct kvctl *kvctl)
{
	struct change change = {.name = slice_of_string(kvctl->words[0])};
	struct buffer rule = {0};
	enum exit_code code;

	change.is_revocation = true;
	buffer_printf(&rule, "!%s", kvctl->words[1]);
	sized_append(&change.rules, buffer_slice(&rule));
	code = make_change(kvctl, &change);
	buffer_deinit(&rule);
	buffer_deinit(&change.rules);
	return kvctl_confirm(kvctl, code);
}

/* Telling */

/* Names the secret, and the day of its end; "" without one. */
static void
name_secret(
    struct slice secret, char name[SECRET_NAME_DIGITS + 1], char day[DAY_BYTES])
{
	struct slice hash;
	int64_t end_s;
	struct tm date;
	time_t time;

	secret_name(secret, name);
	day[0] = '\0';
	if (!text_cut(&secret, '@', &hash) || !decimal_parse(secret, &end_s))
		return;
	time = (time_t)end_s;
	strftime(day, DAY_BYTES, "%Y-%m-%d", gmtime_r(&time, &date));
}

/* Appends the user's secrets to `list`, or prints them if it is NULL. */
static void
print_secrets(const struct user *user, json_t *list)
{
	for (size_t i = 0; i < user->secret_count; i++) {
		char name[SECRET_NAME_DIGITS + 1];
		char day[DAY_BYTES];

		name_secret(buffer_slice(&user->secrets[i]), name, day);
		if (list != NULL)
			json_array_append_new(list,
			    json_pack("{s:s,s:s*}", "name", name, "ends",
				day[0] != '\0' ? day : NULL));
		else
			printf("%s%s%s%s", i == 0 ? "  " : ",", name,
			    day[0] != '\0' ? " until " : "", day);
	}
}

static void
print_user(
    const struct kvctl *kvctl, struct slice name, const struct user *user)
{
	struct buffer rules = {0};

	user_describe(user, ' ', &rules);
	rules.end--;
	if (kvctl->is_json) {
		json_t *object = json_object();
		json_t *secrets = json_array();

		output_set(object, "user", name);
		output_set(object, "rules", buffer_slice(&rules));
		print_secrets(user, secrets);
		json_object_set_new(object, "secrets", secrets);
		output_json(object);
	} else {
		printf("%-16.*s  ", (int)name.size, (const char *)name.data);
		output_escaped(buffer_slice(&rules));
		print_secrets(user, NULL);
		putchar('\n');
	}
	buffer_deinit(&rules);
}

static void
print_page(const struct kvctl *kvctl, struct frame_reply *reply)
{
	struct frame_entry entry;
	struct user *user;
	struct error err;

	while (frame_reply_next_entry(&reply->list, &entry)) {
		struct slice name =
		    text_behind(entry.key, strlen(USER_KEY_PREFIX));

		if (user_decode(entry.value, &user, &err) != STATUS_OK) {
			kvctl_shortfall("user %.*s is not listed: %s",
			    (int)name.size, (const char *)name.data, err.text);
			continue;
		}
		print_user(kvctl, name, user);
		user_close(user);
	}
}

enum exit_code
kvctl_user_list(const struct kvctl *kvctl)
{
	struct frame_request request = {
	    .opcode = FRAME_OPCODE_SCAN, .database = SYSTEM_DATABASE};
	struct frame_reply reply = {.more = true};
	struct buffer start = {0};
	enum exit_code code = EXIT_DONE;

	buffer_printf(&start, USER_KEY_PREFIX);
	request.end = slice_of_string(USER_KEYS_END);
	while (reply.more && code == EXIT_DONE) {
		request.start = buffer_slice(&start);
		code = node_client_ask(kvctl, &request, &reply);
		if (code != EXIT_DONE)
			break;
		print_page(kvctl, &reply);
		buffer_replace(&start, reply.next);
	}
	buffer_deinit(&start);
	return code;
}

void
kvctl_user_note(const struct kvctl *kvctl)
{
	struct frame_request request = {.opcode = FRAME_OPCODE_SCAN,
	    .database = SYSTEM_DATABASE,
	    .start = slice_of_string(USER_KEY_PREFIX),
	    .end = slice_of_string(USER_KEYS_END)};
	struct frame_reply reply;
	struct frame_entry entry;
	struct error err;

	if (node_client_open(kvctl) == EXIT_DONE &&
	    node_client_call(*kvctl->node, &request, &reply, &err) ==
		STATUS_OK &&
	    !frame_reply_next_entry(&reply.list, &entry) && !reply.more)
		kvctl_note("no user exists yet: while auth.access is users, "
			   "clients cannot log in until you run %s",
		    ADVICE("user add"));
}

enum exit_code
kvctl_user_whoami(const struct kvctl *kvctl)
{
	struct frame_request request = {.opcode = FRAME_OPCODE_INFO};
	struct frame_reply reply;
	enum exit_code code = node_client_ask(kvctl, &request, &reply);
	struct slice user;

	if (code != EXIT_DONE)
		return code;
	user = frame_reply_info(&reply, "user");
	if (kvctl->is_json) {
		json_t *object = json_object();

		output_set(object, "user", user);
		output_json(object);
	} else if (user.size > 0) {
		printf("%.*s\n", (int)user.size, (const char *)user.data);
	}
	return EXIT_DONE;
}
