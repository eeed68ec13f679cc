#include "kvctl/migrate/import/import_sources.h"

#include "common/base/text.h"
#include "common/base/word.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/migrate/loader/import_run.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

enum {
	FROM_ENTRIES = FROM_FILE & ~FROM_COMMANDS,
	FROM_REPLICATION = FROM_LIVE | FROM_LOST,
	FROM_URL = FROM_SCAN | FROM_REPLICATION,
	FROM_ANY = FROM_FILE | FROM_AOF | FROM_URL,
	FROM_SNAPSHOT = FROM_RDB | FROM_AOF | FROM_URL,
	/* These apply commands, so --skip takes the name of any. */
	FROM_STREAM = FROM_COMMANDS | FROM_AOF | FROM_REPLICATION,
};

/* An option without a row, such as --endpoint, applies to every source. */
static const struct option_use {
	enum option option;
	unsigned sources;
	unsigned
	    unchecked; /* those of them on whose --check it has no effect */
} uses[] = {
    {OPTION_CHECK, FROM_ANY & ~FROM_LOST, 0},
    {OPTION_DRY_RUN, FROM_ANY & ~FROM_LOST, 0},
    {OPTION_DB, FROM_FILE | FROM_URL, 0},
    {OPTION_PREFIX, FROM_FILE | FROM_URL, 0},
    {OPTION_START, FROM_FILE | FROM_URL, 0},
    {OPTION_END, FROM_FILE | FROM_URL, 0},
    {OPTION_ESCAPED, FROM_FILE | FROM_URL, 0},
    {OPTION_SHARD, FROM_FILE, 0},
    {OPTION_CONTINUE, FROM_FILE, FROM_COMMANDS},
    {OPTION_IF_ABSENT, FROM_ENTRIES | FROM_SCAN, 0},
    {OPTION_PARTIAL, FROM_FILE | FROM_AOF | FROM_SCAN, FROM_AOF | FROM_SCAN},
    {OPTION_MAX_ERRORS, FROM_ANY, FROM_LIVE},
    {OPTION_REPLACE, FROM_ANY, FROM_AOF | FROM_LIVE},
    {OPTION_FORMAT, FROM_TEXT | FROM_AOF, 0},
    {OPTION_ENCODING, FROM_TEXT, 0},
    {OPTION_COLUMNS, FROM_CSV, 0},
    {OPTION_KEY_COLUMN, FROM_CSV, 0},
    {OPTION_VALUE_COLUMN, FROM_CSV, 0},
    {OPTION_AS_HASH, FROM_CSV, 0},
    {OPTION_REDIS_PASSWORD_FILE, FROM_URL, 0},
    {OPTION_REDIS_AUTHORITY, FROM_URL, 0},
    {OPTION_REDIS_CERTIFICATE, FROM_URL, 0},
    {OPTION_REDIS_KEY, FROM_URL, 0},
    {OPTION_SPOOL, FROM_URL, 0},
    {OPTION_SCAN, FROM_SCAN, 0},
    {OPTION_RATE, FROM_REPLICATION, FROM_LIVE},
    {OPTION_COMPARE, FROM_LIVE, FROM_LIVE},
    {OPTION_SWITCH, FROM_LIVE, FROM_LIVE},
    {OPTION_EXEC, FROM_LIVE, FROM_LIVE},
    {OPTION_YES, FROM_FILE | FROM_LIVE, FROM_LIVE},
    {OPTION_FINISH, FROM_LOST | FROM_NOTHING, 0},
};

/* Options that need another one, or exclude it. */
static const struct option_pair {
	enum option option;
	enum option other;
	bool needs_other;
	unsigned sources;
} pairs[] = {
    {OPTION_EXEC, OPTION_SWITCH, true, FROM_LIVE},
    {OPTION_YES, OPTION_SWITCH, true, FROM_LIVE},
    {OPTION_YES, OPTION_REPLACE, true, FROM_ANY & ~FROM_LIVE},
    {OPTION_REPLACE, OPTION_IF_ABSENT, false, FROM_ANY},
    {OPTION_REPLACE, OPTION_SHARD, false, FROM_ANY},
    {OPTION_VALUE_COLUMN, OPTION_AS_HASH, false, FROM_ANY},
};

/* What --skip may name besides a command. */
static const struct skip_kind {
	const char *name;
	unsigned sources;
} kinds[] = {
    {"FUNCTION", FROM_JSON | FROM_RDB | FROM_SCAN | FROM_STREAM},
    {"MODULE", FROM_JSON | FROM_RDB | FROM_SCAN | FROM_STREAM},
    {"DUMP", FROM_SCAN | FROM_COMMANDS},
    {"JSON", FROM_AOF | FROM_REPLICATION | FROM_NOTHING},
    {"LEASED", FROM_ETCD | FROM_CONSUL},
    {"SESSIONS", FROM_CONSUL},
    {"FLAGS", FROM_CONSUL | FROM_SNAPSHOT},
    {"TYPE", FROM_SNAPSHOT | FROM_COMMANDS},
    {"MEMBERTTL", FROM_SNAPSHOT},
    {"ACL", FROM_SCAN | FROM_STREAM},
    {"CONFIG", FROM_SCAN | FROM_STREAM},
};

static const char *
describe(enum import_source source)
{
	switch (source) {
	case FROM_JSON:
		return "a JSON file";
	case FROM_CSV:
		return "a CSV file";
	case FROM_COMMANDS:
		return "a file of commands";
	case FROM_ETCD:
		return "a dump of etcd";
	case FROM_CONSUL:
		return "a dump of Consul";
	case FROM_RDB:
		return "an RDB file";
	case FROM_AOF:
		return "an AOF";
	case FROM_SCAN:
		return "--scan";
	case FROM_LIVE:
		return "a live import";
	case FROM_LOST:
		return "--finish";
	case FROM_NOTHING:
		return "--finish without a source";
	default:
		return "a file";
	}
}

static bool
can_skip(enum import_source source, struct slice item)
{
	struct slice name;

	/* ACL:NAME is one user, and CONFIG:NAME one setting. */
	if (text_cut(&item, ':', &name))
		return (source & FROM_URL) != 0 &&
		    (slice_is_word(name, "ACL") ||
			slice_is_word(name, "CONFIG"));
	for (size_t i = 0; i < COUNT(kinds); i++)
		if (slice_is_word(name, kinds[i].name))
			return (kinds[i].sources & source) != 0;
	return (source & FROM_STREAM) != 0;
}

static enum exit_code
check_skip(const struct kvctl *kvctl, enum import_source source)
{
	const char *names = kvctl->arguments->options[OPTION_SKIP];

	while (names != NULL && *names != '\0') {
		struct slice name = slice_of(names, strcspn(names, ", "));

		if (name.size > 0 && !can_skip(source, name))
			return kvctl_misuse(kvctl,
			    "--skip %.*s cannot be used with %s",
			    TEXT_SHOWN(name, 40), describe(source));
		names += name.size + strspn(names + name.size, ", ");
	}
	return EXIT_DONE;
}

enum exit_code
import_sources_check(const struct kvctl *kvctl, enum import_source source)
{
	const struct arguments *arguments = kvctl->arguments;

	for (const struct option_use *use = uses; use < uses + COUNT(uses);
	     use++) {
		if (!arguments_has(arguments, use->option))
			continue;
		if ((use->sources & source) == 0)
			return kvctl_misuse(kvctl, "%s cannot be used with %s",
			    option_name(use->option), describe(source));
		if (import_is_check(kvctl) && (source & ~use->unchecked) == 0)
			return kvctl_misuse(kvctl,
			    "%s has no effect on the check of %s",
			    option_name(use->option), describe(source));
	}
	for (const struct option_pair *pair = pairs;
	     pair < pairs + COUNT(pairs); pair++)
		if ((pair->sources & source) != 0 &&
		    arguments_has(arguments, pair->option) &&
		    arguments_has(arguments, pair->other) != pair->needs_other)
			return kvctl_misuse(kvctl, "%s %s %s",
			    option_name(pair->option),
			    pair->needs_other ? "needs" : "cannot be used with",
			    option_name(pair->other));
	return check_skip(kvctl, source);
}
