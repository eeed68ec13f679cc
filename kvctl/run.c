/* Dispatches a command line to its verb. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/failure_timeout.h"
#include "common/base/version.h"
#include "common/codec/encoding.h"
#include "common/revision/revision.h"
#include "config/value.h"
#include "kvctl/backup/s3/s3_client.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/connect/chosen_store.h"
#include "kvctl/connect/client_config.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/connect/store_rule.h"
#include "kvctl/cli/verbs.h"

#define TIMEOUT_MS_DEFAULT 30000
/*
 * KV.STATUS replies within 3 s. A longer wait would outlast a frontend that
 * hangs, and report its successor as healthy.
 */
#define REMOTE_STATUS_TIMEOUT_MS failure_timeout(SILENCE_OF_WORKER, 4000)

/* The option that is neither common nor the verb's; OPTION_COUNT if none. */
static enum option
foreign_option(const struct arguments *arguments, const struct verb *verb)
{
	for (size_t i = 0; i < OPTION_COUNT; i++)
		if (arguments->options[i] != NULL &&
		    !verb_has_option(verb, (enum option)i))
			return (enum option)i;
	return OPTION_COUNT;
}

static void
limit_range_to_prefix(struct kvctl_keys *keys)
{
	struct slice prefix = buffer_slice(&keys->prefix);
	struct buffer end = {0};

	if (slice_compare(buffer_slice(&keys->start), prefix) < 0)
		buffer_replace(&keys->start, prefix);
	buffer_append_prefix_end(&end, prefix);
	if (buffer_size(&end) > 0 &&
	    (buffer_size(&keys->end) == 0 ||
		slice_compare(buffer_slice(&end), buffer_slice(&keys->end)) <
		    0))
		buffer_replace(&keys->end, buffer_slice(&end));
	buffer_deinit(&end);
}

static enum exit_code
take_keys(struct kvctl *kvctl)
{
	const char *const *options = kvctl->arguments->options;
	struct kvctl_keys *keys = &kvctl->keys;
	const struct {
		const char *text;
		struct buffer *key;
	} rows[] = {
	    {kvctl->word_count > 0 ? kvctl->words[0] : NULL, &keys->word},
	    {options[OPTION_PREFIX], &keys->prefix},
	    {options[OPTION_KEY], &keys->key},
	    {options[OPTION_START], &keys->start},
	    {options[OPTION_END], &keys->end},
	    {options[OPTION_DELIMITER], &keys->delimiter},
	};
	struct error err;

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		if (rows[i].text != NULL &&
		    kvctl_take_key(kvctl, rows[i].text, rows[i].key, &err) !=
			STATUS_OK)
			return kvctl_say(
			    EXIT_MISUSED, "%s; see kvctl --help", err.text);
	limit_range_to_prefix(keys);
	return EXIT_DONE;
}

static void
keys_deinit(struct kvctl_keys *keys)
{
	buffer_deinit(&keys->word);
	buffer_deinit(&keys->prefix);
	buffer_deinit(&keys->key);
	buffer_deinit(&keys->start);
	buffer_deinit(&keys->end);
	buffer_deinit(&keys->delimiter);
}

/*
 * A shell loop over the lines of a Windows file passes stray bytes. They are
 * kept as part of the argument, which is rarely intended.
 */
static void
note_line_ends(const struct arguments *arguments)
{
	for (size_t i = 0; i < arguments->word_count; i++) {
		const char *word = arguments->words[i];
		size_t size = strlen(word);

		if (size > 0 && word[size - 1] == '\r')
			kvctl_note(
			    "\"%.*s\" ends in a carriage return, as lines "
			    "from Windows files do; it is kept as "
			    "part of the argument",
			    (int)(size - 1), word);
		if (encoding_skip_utf8_mark(slice_of_string(word)).size < size)
			kvctl_note("\"%s\" begins with a byte-order mark, as "
				   "Windows files do; it is kept as part of "
				   "the argument",
			    word);
	}
}

/* Takes the settings that all verbs share. */
static enum exit_code
prepare(struct kvctl *kvctl)
{
	const char *const *options = kvctl->arguments->options;
	uint64_t number = 0;
	struct error err;

	kvctl->data_dir = options[OPTION_DATA_DIR];
	kvctl->timeout_ms = TIMEOUT_MS_DEFAULT;
	if (options[OPTION_TIMEOUT] != NULL &&
	    (value_parse_seconds(options[OPTION_TIMEOUT], &kvctl->timeout_ms,
		 &err) != STATUS_OK ||
		kvctl->timeout_ms == 0))
		return kvctl_say(EXIT_MISUSED,
		    "--timeout takes a duration such as 500ms, 10s or 10, not "
		    "%s; see kvctl --help",
		    options[OPTION_TIMEOUT]);
	if (arguments_number(kvctl->arguments, OPTION_DB, &number, &err) !=
		STATUS_OK ||
	    number > UINT8_MAX)
		return kvctl_say(EXIT_MISUSED,
		    "--db takes a database number, not %s; see kvctl --help",
		    options[OPTION_DB]);
	kvctl->database = (uint8_t)number;
	if (options[OPTION_CONSISTENCY] != NULL &&
	    !consistency_parse(slice_of_string(options[OPTION_CONSISTENCY]),
		&kvctl->consistency))
		return kvctl_say(EXIT_MISUSED,
		    "--consistency takes " CONSISTENCY_WORDS
		    ", not %s; see kvctl --help",
		    options[OPTION_CONSISTENCY]);
	if (options[OPTION_OUTPUT] == NULL ||
	    strcmp(options[OPTION_OUTPUT], "text") == 0)
		return EXIT_DONE;
	kvctl->is_json = strcmp(options[OPTION_OUTPUT], "json") == 0;
	if (!kvctl->is_json)
		return kvctl_say(EXIT_MISUSED,
		    "--output takes text or json, not %s; see kvctl --help",
		    options[OPTION_OUTPUT]);
	return EXIT_DONE;
}

/*
 * An empty value usually comes from an unset variable. For these options it
 * would select all keys or clients, another node, no login, no TLS or the
 * locale's encoding.
 */
static enum exit_code
check_empty_values(const struct kvctl *kvctl)
{
	static const enum option options[] = {OPTION_PREFIX, OPTION_END,
	    OPTION_CLIENT, OPTION_DATA_DIR, OPTION_USER, OPTION_SECRET_FILE,
	    OPTION_TLS_AUTHORITY, OPTION_TLS_CERTIFICATE, OPTION_TLS_KEY,
	    OPTION_ENCODING, OPTION_DELIMITER, OPTION_KEY};
	const struct verb *verb = kvctl->verb;
	/* The first four only read keys. delete has a message of its own. */
	bool takes_all_keys = verb->run == kvctl_scan ||
	    verb->run == kvctl_count || verb->run == kvctl_watch ||
	    verb->run == kvctl_db_dump || verb->run == kvctl_delete;

	for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
		const char *value = kvctl->arguments->options[options[i]];
		bool is_range =
		    options[i] == OPTION_PREFIX || options[i] == OPTION_END;

		if (value != NULL && value[0] == '\0' &&
		    !(is_range && takes_all_keys))
			return kvctl_say(EXIT_MISUSED,
			    "%s is empty; give it a value, or omit the option",
			    option_name(options[i]));
	}
	return EXIT_DONE;
}

static enum exit_code
check_options(const struct kvctl *kvctl)
{
	const struct arguments *arguments = kvctl->arguments;
	const struct verb *verb = kvctl->verb;
	enum option foreign = foreign_option(arguments, verb);

	/* One that does not say which node is meant would hit another one. */
	if (foreign == OPTION_ENDPOINT)
		return kvctl_misuse(kvctl,
		    "this verb has no option --endpoint: select the local node "
		    "with --data-dir");
	if (foreign == OPTION_PREFIX && verb->run == kvctl_get)
		return kvctl_misuse(kvctl,
		    "get takes exact keys: use %s to list the keys with a "
		    "prefix",
		    ADVICE("scan PREFIX"));
	if (foreign == OPTION_JSON)
		return kvctl_misuse(kvctl,
		    "this verb has no option --json; did you mean --output?");
	if (foreign != OPTION_COUNT)
		return kvctl_misuse(
		    kvctl, "this verb has no option %s", option_name(foreign));
	if (arguments_has(arguments, OPTION_PREFIX) &&
	    (arguments_has(arguments, OPTION_START) ||
		arguments_has(arguments, OPTION_END)) &&
	    verb->run != kvctl_scan && verb->run != kvctl_count &&
	    verb->run != kvctl_db_dump)
		return kvctl_misuse(
		    kvctl, "a prefix cannot be combined with --start or --end");
	if (arguments_has(arguments, OPTION_ENDPOINT) &&
	    arguments_has(arguments, OPTION_DATA_DIR))
		return kvctl_say(EXIT_MISUSED,
		    "--endpoint and --data-dir are mutually exclusive; see "
		    "kvctl --help");
	return EXIT_DONE;
}

static enum exit_code
choose_store(struct kvctl *kvctl)
{
	static const enum option of_login[] = {OPTION_USER, OPTION_SECRET_FILE,
	    OPTION_TLS, OPTION_TLS_AUTHORITY, OPTION_TLS_CERTIFICATE,
	    OPTION_TLS_KEY, OPTION_COUNT};
	enum exit_code code = store_rule_apply(kvctl);

	if (!chosen_store.is_remote)
		advice_set_store(kvctl->arguments, NULL);
	if (code != EXIT_DONE || store_rule_use(kvctl->verb) != STORE_BY_EITHER)
		return code;
	if (!chosen_store.is_remote)
		return kvctl_exclude(kvctl, of_login, "needs --endpoint");
	if (!arguments_has(kvctl->arguments, OPTION_TIMEOUT))
		kvctl->timeout_ms = REMOTE_STATUS_TIMEOUT_MS;
	return EXIT_DONE;
}

/* Refuses the options that only a bucket gives a meaning. */
static enum exit_code
check_backup_target(const struct kvctl *kvctl)
{
	const struct verb *verb = kvctl->verb;
	/* backup restore reads its --data-dir, and asks no node. */
	bool asks_node = verb_has_option(verb, OPTION_DATA_DIR) &&
	    verb->run != kvctl_backup_restore;
	const enum option options[] = {OPTION_PART_SIZE,
	    asks_node ? OPTION_COUNT : OPTION_TIMEOUT, OPTION_COUNT};

	return kvctl->word_count > 0 && s3_is_url(kvctl->words[0])
	    ? EXIT_DONE
	    : kvctl_exclude(kvctl, options,
		  "applies only to a bucket, s3://BUCKET/PREFIX");
}

/* Redis puts the TTL after the value: SET KEY VALUE EX 60. */
static bool
has_redis_ttl(const struct kvctl *kvctl, const struct verb *verb)
{
	return verb->run == kvctl_put && kvctl->word_count == 4 &&
	    (strcasecmp(kvctl->words[2], "ex") == 0 ||
		strcasecmp(kvctl->words[2], "px") == 0);
}

/* Prints the verb's usage after too few or too many arguments. */
static enum exit_code
wrong_count(const struct kvctl *kvctl, const struct verb *verb)
{
	if (has_redis_ttl(kvctl, verb))
		fprintf(stderr, "kvctl: use --ttl %s%s, not %s %s\n",
		    kvctl->words[3],
		    strcasecmp(kvctl->words[2], "px") == 0 ? "ms" : "",
		    kvctl->words[2], kvctl->words[3]);
	else if (verb->words_max == 0)
		fprintf(stderr,
		    "kvctl: unexpected argument \"%s\": this verb takes only "
		    "options\n",
		    kvctl->words[0]);
	else if (kvctl->word_count > verb->words_max)
		fprintf(stderr,
		    "kvctl: too many arguments; quote an argument that "
		    "contains spaces\n");
	else
		fprintf(stderr, "kvctl: too few arguments\n");
	fprintf(stderr, "Usage: kvctl %s [OPTIONS]\nExample: %s\n", verb->usage,
	    verb->example);
	return EXIT_MISUSED;
}

static enum exit_code
run(struct arguments *arguments)
{
	const struct verb *verb =
	    verb_find(arguments->words, arguments->word_count);
	struct node_client *node = NULL;
	struct kvctl kvctl = {
	    .arguments = arguments, .verb = verb, .node = &node};
	enum exit_code code;

	if (arguments_has(arguments, OPTION_VERSION)) {
		printf("kvctl %s (commit %s)\n", KVSTORE_VERSION,
		    revision_commit());
		return EXIT_DONE;
	}
	if (arguments_has(arguments, OPTION_HELP))
		return verb_help(arguments->words, arguments->word_count);
	if (arguments->word_count == 0)
		return verb_missing();
	if (verb == NULL)
		return verb_unknown(arguments->words, arguments->word_count);
	kvctl.words = arguments->words + verb_word_count(verb);
	kvctl.word_count = arguments->word_count - verb_word_count(verb);
	if ((verb->run == kvctl_scan || verb->run == kvctl_count ||
		verb->run == kvctl_watch) &&
	    kvctl.word_count > 0) {
		if (arguments_has(arguments, OPTION_PREFIX))
			return kvctl_misuse(
			    &kvctl, "give either PREFIX or --prefix, not both");
		arguments->options[OPTION_PREFIX] = kvctl.words[0];
	}
	code = check_options(&kvctl);
	if (code == EXIT_DONE)
		code = check_empty_values(&kvctl);
	if (code != EXIT_DONE)
		return code;
	if (kvctl.word_count < verb->words_min ||
	    kvctl.word_count > verb->words_max)
		return wrong_count(&kvctl, verb);
	note_line_ends(arguments);
	code = check_backup_target(&kvctl);
	if (code == EXIT_DONE)
		code = prepare(&kvctl);
	if (code == EXIT_DONE)
		code = take_keys(&kvctl);
	if (code == EXIT_DONE)
		code = choose_store(&kvctl);
	if (code == EXIT_DONE)
		code = verb->run(&kvctl);
	node_client_close(node);
	keys_deinit(&kvctl.keys);
	return code;
}

enum exit_code
kvctl_run(int argc, char **argv)
{
	struct arguments arguments;
	struct error err;
	enum exit_code code;

	if (arguments_parse(argc, argv, &arguments, &err) != STATUS_OK)
		return kvctl_say(
		    EXIT_MISUSED, "%s; see kvctl --help", err.text);
	advice_set_store(&arguments, getenv(CLIENT_ENDPOINT_VARIABLE));
	code = kvctl_conclude(run(&arguments));
	advice_set_store(NULL, NULL);
	chosen_store_clear();
	if (fflush(stdout) != 0 || ferror(stdout))
		return kvctl_say(EXIT_NO_OUTPUT, "cannot write the output");
	return code;
}
