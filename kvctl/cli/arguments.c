#include "kvctl/cli/arguments.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/nearest.h"
#include "config/value.h"

static const struct {
	const char *name; /* with two dashes */
	bool has_value;
} rows[OPTION_COUNT] = {
#define OPTION(symbol, name, has_value) \
	[OPTION_##symbol] = {"--" name, has_value},
#include "kvctl/cli/options.def"
};

const char *
option_name(enum option option)
{
	return rows[option].name;
}

bool
option_has_value(enum option option)
{
	return rows[option].has_value;
}

enum option
option_find(const char *text, size_t size)
{
	if (size == 1 && *text == 'o')
		return OPTION_OUTPUT;
	if (size == 1 && *text == 'h')
		return OPTION_HELP;
	for (size_t i = 0; i < OPTION_COUNT; i++)
		if (strlen(rows[i].name + 2) == size &&
		    memcmp(rows[i].name + 2, text, size) == 0)
			return (enum option)i;
	return OPTION_COUNT;
}

/* What other tools call them. */
static const struct {
	const char *name;
	enum option option;
} synonyms[] = {
    {"a", OPTION_SECRET_FILE},
    {"cacert", OPTION_TLS_AUTHORITY},
    {"cert", OPTION_TLS_CERTIFICATE},
    {"endpoints", OPTION_ENDPOINT},
    {"ex", OPTION_TTL},
    {"f", OPTION_YES},
    {"force", OPTION_YES},
    {"from", OPTION_START},
    {"host", OPTION_ENDPOINT},
    {"key", OPTION_TLS_KEY},
    {"keys-only", OPTION_KEYS},
    {"n", OPTION_DB},
    {"p", OPTION_ENDPOINT},
    {"pass", OPTION_SECRET_FILE},
    {"password", OPTION_SECRET_FILE},
    {"port", OPTION_ENDPOINT},
    {"to", OPTION_END},
    {"u", OPTION_USER},
    {"rev", OPTION_AFTER},
    {"revision", OPTION_AFTER},
    {"v", OPTION_VERSION},
    {"w", OPTION_OUTPUT},
    {"write-out", OPTION_OUTPUT},
    {"y", OPTION_YES},
};

static enum status
unknown_option(
    const char *text, const char *name, size_t size, struct error *err)
{
	char wrong[NEAREST_BYTES_MAX + 1];
	struct nearest nearest = {.wrong = wrong};
	/* Without the value, which may be a secret. */
	int shown = (int)u64_min((size_t)(name - text) + size, 80);

	snprintf(wrong, sizeof(wrong), "%.*s",
	    (int)(size < sizeof(wrong) ? size : sizeof(wrong) - 1), name);
	for (size_t i = 0; i < OPTION_COUNT; i++)
		nearest_offer(&nearest, rows[i].name + 2);
	for (size_t i = 0; i < sizeof(synonyms) / sizeof(synonyms[0]); i++)
		if (strcmp(synonyms[i].name, wrong) == 0)
			nearest.best = rows[synonyms[i].option].name + 2;
	if (nearest.best != NULL)
		return error_set(err, STATUS_INVALID,
		    "%.*s: unknown option; did you mean --%s?", shown, text,
		    nearest.best);
	return error_set(err, STATUS_INVALID,
	    "%.*s: unknown option (put -- before a key or value that starts "
	    "with a dash)",
	    shown, text);
}

static bool
is_lock(const struct arguments *arguments)
{
	return arguments->word_count > 0 &&
	    strcmp(arguments->words[0], "lock") == 0;
}

/* Only kvctl lock has flock's letters: elsewhere -n suggests a database. */
static enum option
find_flock_option(const char *name, size_t size)
{
	static const char letters[] = "nwEc";
	static const enum option options[] = {OPTION_NONBLOCK, OPTION_WAIT,
	    OPTION_CONFLICT_EXIT_CODE, OPTION_EXEC};
	const char *letter = size == 1 ? strchr(letters, *name) : NULL;

	return letter != NULL ? options[letter - letters] : OPTION_COUNT;
}

/* Takes the option at argv[*index], and moves over its value. */
static enum status
take_option(char **argv, int *index, struct arguments *out, struct error *err)
{
	const char *text = argv[*index];
	const char *name = text + (text[1] == '-' ? 2 : 1);
	size_t size = strcspn(name, "=");
	const char *value = name[size] == '=' ? name + size + 1 : NULL;
	enum option option = option_find(name, size);

	if (option == OPTION_COUNT && is_lock(out))
		option = find_flock_option(name, size);
	if (option == OPTION_COUNT)
		return unknown_option(text, name, size, err);
	if (out->options[option] != NULL)
		return error_set(err, STATUS_INVALID, "%s was given twice",
		    rows[option].name);
	if (!rows[option].has_value) {
		if (value != NULL)
			return error_set(err, STATUS_INVALID,
			    "%s takes no value", rows[option].name);
		value = "";
	} else if (value == NULL) {
		value = argv[++*index];
		if (value == NULL)
			return error_set(err, STATUS_INVALID,
			    option == OPTION_PREFIX
				? "%s needs a value, as in --prefix session:"
				: "%s needs a value",
			    rows[option].name);
	}
	out->options[option] = value;
	return STATUS_OK;
}

enum status
arguments_parse(int argc, char **argv, struct arguments *out, struct error *err)
{
	bool has_options = true;

	*out = (struct arguments){.words = (const char *const *)argv};
	for (int i = 1; i < argc; i++) {
		/* A dash alone is standard input, and no option is a number. */
		if (has_options && argv[i][0] == '-' && argv[i][1] != '\0' &&
		    !isdigit((unsigned char)argv[i][1])) {
			if (strcmp(argv[i], "--") == 0) {
				/* An empty variable would hold the lock. */
				if (i + 1 == argc && is_lock(out))
					return error_set(err, STATUS_INVALID,
					    "no command follows --");
				has_options = false;
				continue;
			}
			if (take_option(argv, &i, out, err) != STATUS_OK)
				return err->code;
			continue;
		}
		argv[out->word_count++] = argv[i];
		/* Options after `lock NAME COMMAND` are the command's. */
		if (out->word_count == 3 && is_lock(out))
			has_options = false;
	}
	return STATUS_OK;
}

/* A size, which may be followed by "/s". */
static enum status
parse_rate(const char *text, uint64_t *out, struct error *err)
{
	const char *slash = strrchr(text, '/');
	char size[64];

	if (slash == NULL || strcmp(slash, "/s") != 0 ||
	    strlen(text) >= sizeof(size))
		return value_parse_size(text, out, err);
	snprintf(size, sizeof(size), "%.*s", (int)(slash - text), text);
	return value_parse_size(size, out, err);
}

enum status
arguments_number(const struct arguments *arguments, enum option option,
    uint64_t *out, struct error *err)
{
	const char *text = arguments->options[option];

	if (text == NULL ||
	    (option == OPTION_RATE ? parse_rate : value_parse_count)(
		text, out, err) == STATUS_OK)
		return STATUS_OK;
	return error_wrap(err, "%s", rows[option].name);
}
