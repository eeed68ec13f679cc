#include "kvctl/cli/verbs.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "common/base/nearest.h"
#include "common/protocols/access/command_set.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/arguments.h"
#include "common/protocols/binary/frame_format.h"

/* Of the list of verbs. */
#define USAGE_COLUMNS 24
#define COLUMNS_MAX 80

#define BEGINNING                                     \
	"Usage: kvctl VERB [ARGUMENTS] [OPTIONS]\n\n" \
	"  $ kvctl put greeting hello\n"              \
	"  $ kvctl get greeting\n"                    \
	"  $ kvctl scan\n\n"

/* A mask has 64 options, so the table is expanded once for each MASK. */
#define BIT(option) \
	((uint64_t)(OPTION_##option / 64 == MASK) << OPTION_##option % 64)
_Static_assert(OPTION_COUNT <= 2 * 64, "two masks hold all options");

/* The verbs that speak to a node take one of these, to say which. */
#define DOOR                                                            \
	(BIT(ENDPOINT) | BIT(DATA_DIR) | BIT(USER) | BIT(SECRET_FILE) | \
	    BIT(TLS) | BIT(TLS_AUTHORITY) | BIT(TLS_CERTIFICATE) |      \
	    BIT(TLS_KEY) | BIT(TIMEOUT))
#define NODE (BIT(DATA_DIR) | BIT(TIMEOUT))

#define ESCAPED                                                              \
	"  --escaped      key arguments use the escapes of kvctl scan: \\t " \
	"\\n \\r \\\\ \\xHH\n"

#define IF_SEQUENCE                                                           \
	"  --if-sequence N\n"                                                 \
	"                 only if the key has not changed since sequence N\n" \
	"                 (the \"sequence\" in kvctl get KEY -o json)\n"

#define RANGE                                  \
	"  --start KEY    start at this key\n" \
	"  --end KEY      stop before this key\n"

#define DELIMITER                                                           \
	"  --delimiter TEXT\n"                                              \
	"                 only one level: keys with TEXT after the prefix " \
	"appear\n"                                                          \
	"                 once, as their common prefix up to TEXT\n"

#define ARCHIVE                                                       \
	"  --archive DIR  the node's backup.archive directory\n"      \
	"                 (default: \"archive\" in the directory of " \
	"backups)\n"

#define RESTORE_CHOICE                                             \
	(BIT(ARCHIVE) | BIT(HISTORY) | BIT(SHARD) | BIT(TIMEOUT) | \
	    BIT(UNTIL) | BIT(WITHOUT))
#define RESTORE_CHOICE_HELP                                                   \
	"  --history ID,...\n"                                                \
	"                 choose among the histories that kvctl backup list " \
	"shows\n"                                                             \
	"  --shard N      only this shard of a deployment\n"                  \
	"  --without N,...\n"                                                 \
	"                 leave out these shards' archives, and lose "        \
	"their keys\n" ARCHIVE

#define DATABASE "  --db N         database number (default: 0)\n"

#define CONSISTENCY                                                            \
	"  --consistency WORD\n"                                               \
	"                 read consistency in a cluster (default: the node's " \
	"setting)\n"                                                           \
	"                 quorum and lease see all acknowledged writes; "      \
	"local reads this\n"                                                   \
	"                 node's copy\n"

#define LOCAL_BY_DEFAULT                                                       \
	"Asks the node on this host, unless --endpoint names another. Only a " \
	"host without\n"                                                       \
	"a node uses the configured or default endpoint.\n"

/* Of verbs that take the URL of a Redis (redis_login.h). */
#define REDIS                                              \
	(BIT(REDIS_PASSWORD_FILE) | BIT(REDIS_AUTHORITY) | \
	    BIT(REDIS_CERTIFICATE) | BIT(REDIS_KEY))
#define REDIS_HELP                                                         \
	"  --redis-password-file FILE\n"                                   \
	"                 file with the password for redis://USER@HOST\n"  \
	"                 (if the URL has none; or set REDISCLI_AUTH)\n"   \
	"  --redis-authority FILE\n"                                       \
	"                 CA certificate for rediss://HOST (default: the " \
	"system's CAs)\n"                                                  \
	"  --redis-certificate FILE\n"                                     \
	"                 client certificate for rediss://HOST\n"          \
	"  --redis-key FILE\n"                                             \
	"                 private key of that certificate\n"

#define MASK 0
#define VERB(word, second, ...) {TASK, {word, second}, __VA_ARGS__},
static const struct verb verbs[] = {
#include "kvctl/cli/verbs.def"
};
#undef MASK

#define MASK 1
#define VERB(word, second, run, least, most, options, ...) options,
static const uint64_t second_masks[] = {
#include "kvctl/cli/verbs.def"
};
#undef MASK

#define VERBS (sizeof(verbs) / sizeof(verbs[0]))

const char verb_common_options[] =
    "  --endpoint HOST:PORT  node to connect to, or a comma-separated list\n"
    "                        (the first available node is used; "
    "KVSTORE_ENDPOINT;\n"
    "                        default: 127.0.0.1:9090, or the local node)\n"
    "  --data-dir DIR        use the local node that has this data directory\n"
    "                        (default: ./data, or the installed service)\n"
    "                        Without either option, kvctl stops if it finds "
    "two\n"
    "                        different stores\n"
    "  --user NAME           user to log in as (KVSTORE_USER)\n"
    "  --secret-file FILE    file with the password or token "
    "(KVSTORE_SECRET_FILE)\n"
    "  --tls                 use TLS (KVCTL_TLS)\n"
    "  --tls-authority FILE  CA certificate that verifies the server\n"
    "                        (KVCTL_TLS_AUTHORITY; default: the system's CAs)\n"
    "  --tls-certificate FILE\n"
    "                        log in with a client certificate "
    "(KVCTL_TLS_CERTIFICATE)\n"
    "  --tls-key FILE        private key, if in a separate file "
    "(KVCTL_TLS_KEY)\n"
    "  --timeout TIME        how long to wait for a reply: 10, 500ms, 2m\n"
    "                        (default: 30s)\n"
    "  -o, --output FORM     text (default) or json; a change without another\n"
    "                        result prints {\"done\":true}\n";

const char verb_exit_codes[] =
    "  0   success\n"
    "  1   not found; for checks of data: damage was found\n"
    "  2   refused: a condition failed, a limit was exceeded, no such worker, "
    "...\n"
    "      for status: the node is not ready, or does not accept writes\n"
    "  3   unreachable: no connection, or no reply; nothing was changed\n"
    "  4   outcome unknown: the change may or may not have been applied, or "
    "was\n"
    "      applied in part\n"
    "  5   incomplete: a result was kept, but it differs from the request;\n"
    "      the lines with \"incomplete:\" say how\n"
    "  64  invalid command line\n"
    "  74  cannot write the output\n";

const struct verb *
verb_at(size_t index)
{
	return index < VERBS ? &verbs[index] : NULL;
}

bool
verb_begins_task(const struct verb *verb)
{
	return verb == verbs || strcmp(verb->task, verb[-1].task) != 0;
}

bool
verb_has_option(const struct verb *verb, enum option option)
{
	uint64_t mask =
	    option < 64 ? verb->options : second_masks[verb - verbs];

	if (option == OPTION_OUTPUT)
		return verb->run != kvctl_help &&
		    verb->run != kvctl_completion &&
		    verb->run != kvctl_backup_follow;
	return (mask >> option % 64 & 1) != 0 || option == OPTION_HELP ||
	    option == OPTION_VERSION;
}

/* What a text says of an option; NULL if nothing. */
static const char *
find_option(const char *text, const char *name)
{
	size_t size = strlen(name);

	while ((text = strstr(text, name)) != NULL) {
		text += size;
		if (*text == ' ' || *text == '\n')
			return text;
	}
	return NULL;
}

const char *
verb_option_help(const struct verb *verb, enum option option)
{
	char line[40];
	const char *help;

	/* Other lines of the verb's may name it in passing. */
	snprintf(line, sizeof(line), "  %s", option_name(option));
	help = find_option(verb->details, line);
	if (help == NULL)
		help = find_option(verb_common_options, option_name(option));
	/* As "the options of kvctl user add". */
	for (size_t i = 0; help == NULL && i < VERBS; i++)
		help = find_option(verbs[i].details, line);
	return help == NULL ? "" : help + 1;
}

size_t
verb_word_count(const struct verb *verb)
{
	return verb->words[1] != NULL ? 2 : 1;
}

const struct verb *
verb_find(const char *const *words, size_t count)
{
	for (size_t i = 0; i < VERBS; i++) {
		size_t own = verb_word_count(&verbs[i]);
		size_t same = 0;

		while (same < own && same < count &&
		    strcmp(verbs[i].words[same], words[same]) == 0)
			same++;
		if (same == own)
			return &verbs[i];
	}
	return NULL;
}

/* Whether it is one of those that the word is the first of two of. */
static bool
is_of(const struct verb *verb, const char *family)
{
	return verb->words[1] != NULL && strcmp(verb->words[0], family) == 0;
}

static bool
is_family(const char *word)
{
	for (size_t i = 0; i < VERBS; i++)
		if (is_of(&verbs[i], word))
			return true;
	return false;
}

/* A verb and what it does; in a line of its own if it is long. */
static void
list_verb(FILE *out, const struct verb *verb)
{
	bool is_long = strlen(verb->usage) > USAGE_COLUMNS;

	fprintf(out, "  %-*s%s%s\n", USAGE_COLUMNS, verb->usage,
	    is_long ? "\n                            " : "  ", verb->summary);
}

static void
list_all(void)
{
	fputs(BEGINNING, stdout);
	for (size_t i = 0; i < VERBS; i++) {
		if (verb_begins_task(&verbs[i]))
			printf("%s%s:\n", i > 0 ? "\n" : "", verbs[i].task);
		list_verb(stdout, &verbs[i]);
	}
	printf("\nHelp for one verb: kvctl VERB --help\n");
}

/* Lists the verbs of a family, with examples. */
static void
list_family(FILE *out, const char *family)
{
	fprintf(out, "Usage: kvctl %s VERB [ARGUMENTS] [OPTIONS]\n\n", family);
	for (size_t i = 0; i < VERBS; i++) {
		if (!is_of(&verbs[i], family))
			continue;
		list_verb(out, &verbs[i]);
		fprintf(
		    out, "  %-*s    %s\n", USAGE_COLUMNS, "", verbs[i].example);
	}
	fprintf(out, "\nHelp for one verb: kvctl %s VERB --help\n", family);
}

/* Names the options that the verb has from all, which fill no screen so. */
static void
print_common_options(const struct verb *verb)
{
	size_t column = 0;

	for (size_t i = 0; i < OPTION_COUNT; i++) {
		const char *name = option_name((enum option)i);
		char line[40];

		snprintf(line, sizeof(line), "  %s", name);
		if (!verb_has_option(verb, (enum option)i) ||
		    find_option(verb->details, line) != NULL ||
		    find_option(verb_common_options, name) == NULL)
			continue;
		if (column == 0)
			printf("\nCommon options (see kvctl help):");
		if (column == 0 || column + 1 + strlen(name) > COLUMNS_MAX)
			column = (size_t)printf("\n  %s", name) - 1;
		else
			column += (size_t)printf(" %s", name);
	}
	if (column > 0)
		putchar('\n');
}

/* What other tools call it. */
static const struct {
	const char *word;
	const char *command;
} synonyms[] = {
    {"add", "kvctl put"},
    {"auth", "kvctl user"},
    {"bgsave", "kvctl backup create"},
    {"cat", "kvctl get"},
    {"count", "kvctl command dbsize"},
    {"create", "kvctl put"},
    {"defrag", "kvctl compact"},
    {"del", "kvctl delete"},
    {"describe", "kvctl get"},
    {"dump", "kvctl export"},
    {"elect", "kvctl lock"},
    {"endpoint", "kvctl status"},
    {"exists", "kvctl get"},
    {"expire", "kvctl ttl"},
    {"find", "kvctl scan"},
    {"health", "kvctl status"},
    {"info", "kvctl status"},
    {"keys", "kvctl scan"},
    {"lease", "kvctl ttl"},
    {"list", "kvctl scan"},
    {"load", "kvctl import"},
    {"logs", "journalctl -u kvstore"},
    {"ls", "kvctl scan"},
    {"member", "kvctl cluster status"},
    {"mget", "kvctl get"},
    {"monitor", "kvctl trace"},
    {"node", "kvctl status"},
    {"nodes", "kvctl cluster status"},
    {"persist", "kvctl ttl"},
    {"ping", "kvctl status"},
    {"remove", "kvctl delete"},
    {"restore", "kvctl backup restore"},
    {"rm", "kvctl delete"},
    {"role", "kvctl user"},
    {"save", "kvctl backup create"},
    {"set", "kvctl put"},
    {"shutdown", "systemctl stop kvstore"},
    {"snapshot", "kvctl backup create"},
    {"start", "systemctl start kvstore"},
    {"stop", "systemctl stop kvstore"},
    {"txn", "kvctl command eval"},
    {"unlink", "kvctl delete"},
    {"verify", "kvctl backup verify"},
    {"version", "kvctl --version"},
    {"write", "kvctl put"},
};

/* The same for second words; the first one counts that the family has. */
static const struct {
	const char *word;
	const char *own;
} second_synonyms[] = {
    {"create", "add"},
    {"new", "add"},
    {"join", "add"},
    {"make", "create"},
    {"new", "create"},
    {"save", "create"},
    {"del", "delete"},
    {"remove", "delete"},
    {"rm", "delete"},
    {"del", "remove"},
    {"delete", "remove"},
    {"rm", "remove"},
    {"delete", "revoke"},
    {"remove", "revoke"},
    {"get", "list"},
    {"ls", "list"},
    {"show", "list"},
    {"status", "list"},
    {"health", "status"},
    {"info", "status"},
    {"list", "status"},
    {"members", "status"},
    {"nodes", "status"},
    {"grant", "set"},
    {"passwd", "set"},
    {"failover", "transfer"},
    {"move-leader", "transfer"},
};

/* The verb that the word is, but for its case; else one that ends with it. */
static const struct verb *
find_verb(const char *word)
{
	for (size_t i = 0; i < VERBS; i++)
		if (strcasecmp(verbs[i].words[0], word) == 0)
			return &verbs[i];
	for (size_t i = 0; i < VERBS; i++)
		if (verbs[i].words[1] != NULL &&
		    strcmp(verbs[i].words[1], word) == 0)
			return &verbs[i];
	return NULL;
}

/* Writes the beginning of the command that a first word was meant to be. */
static void
guess(const char *word, char *out, size_t size)
{
	int command = command_set_find(slice_of_string(word));
	const struct verb *verb = find_verb(word);
	struct nearest nearest = {.wrong = word};

	for (size_t i = 0; i < sizeof(synonyms) / sizeof(synonyms[0]); i++)
		if (strcasecmp(synonyms[i].word, word) == 0) {
			snprintf(out, size, "%s", synonyms[i].command);
			return;
		}
	if (verb != NULL) {
		bool has_two = strcasecmp(verb->words[0], word) != 0;

		snprintf(out, size, "kvctl %s%s%s", verb->words[0],
		    has_two ? " " : "", has_two ? verb->words[1] : "");
		return;
	}
	if (command >= 0 && (unsigned)command < command_set_served()) {
		snprintf(out, size, "%s", ADVICE("command %s", word));
		return;
	}
	for (size_t i = 0; i < VERBS; i++)
		if (verbs[i].words[1] == NULL)
			nearest_offer(&nearest, verbs[i].words[0]);
	if (nearest.best != NULL)
		snprintf(out, size, "kvctl %s", nearest.best);
}

/* The same for the second word of a family. */
static void
guess_of_family(const char *const *words, char *out, size_t size)
{
	struct nearest nearest = {.wrong = words[1]};

	for (size_t i = 0; i < VERBS; i++)
		if (is_of(&verbs[i], words[0]))
			nearest_offer(&nearest, verbs[i].words[1]);
	for (size_t i = sizeof(second_synonyms) / sizeof(second_synonyms[0]);
	     i-- > 0;) {
		const char *const meant[] = {words[0], second_synonyms[i].own};

		if (strcasecmp(second_synonyms[i].word, words[1]) == 0 &&
		    verb_find(meant, 2) != NULL)
			nearest.best = second_synonyms[i].own;
	}
	if (nearest.best != NULL)
		snprintf(out, size, "kvctl %s %s", words[0], nearest.best);
}

enum exit_code
verb_unknown(const char *const *words, size_t count)
{
	bool has_family = is_family(words[0]);
	bool has_two = has_family && count > 1;
	char meant[ADVICE_BYTES_MAX] = "";

	if (has_two)
		guess_of_family(words, meant, sizeof(meant));
	else if (!has_family)
		guess(words[0], meant, sizeof(meant));
	if (has_two || !has_family)
		fprintf(stderr, "kvctl: unknown verb %s%s%s%s%s%s", words[0],
		    has_two ? " " : "", has_two ? words[1] : "",
		    meant[0] != '\0' ? "; did you mean " : "", meant,
		    meant[0] != '\0' ? "?\n"
			: has_family ? "\n\n"
				     : "; kvctl help lists all verbs\n");
	if (has_family && meant[0] == '\0')
		list_family(stderr, words[0]);
	return EXIT_MISUSED;
}

enum exit_code
verb_missing(void)
{
	fputs(BEGINNING, stderr);
	for (size_t i = 0; i < VERBS && verbs[i].words[1] == NULL; i++)
		list_verb(stderr, &verbs[i]);
	fprintf(stderr,
	    "\n"
	    "All verbs and options: kvctl help. Help for one verb: kvctl VERB "
	    "--help\n");
	return EXIT_MISUSED;
}

enum exit_code
verb_help(const char *const *words, size_t count)
{
	const struct verb *verb = verb_find(words, count);

	if (count == 0) {
		list_all();
		printf("\nCommon options:\n");
		fputs(verb_common_options, stdout);
		printf("\nExit codes:\n%s", verb_exit_codes);
	} else if (verb != NULL) {
		printf("Usage: kvctl %s [OPTIONS]\n\n%c%s.\n\n", verb->usage,
		    verb->summary[0] - 'a' + 'A', verb->summary + 1);
		fputs(verb->details, stdout);
		printf("%sExample: %s\n", verb->details[0] != '\0' ? "\n" : "",
		    verb->example);
		print_common_options(verb);
	} else if (count == 1 && is_family(words[0])) {
		list_family(stdout, words[0]);
	} else {
		return verb_unknown(words, count);
	}
	return EXIT_DONE;
}

enum exit_code
kvctl_help(const struct kvctl *kvctl)
{
	return verb_help(kvctl->words, kvctl->word_count);
}
