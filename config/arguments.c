#include "config/arguments.h"

#include <getopt.h>
#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/nearest.h"
#include "common/base/text.h"
#include "config/config.h"

static const struct {
	const char *name;
	enum arguments_action action;
	const char *help;
} actions[] = {
    {"check-config", ARGUMENTS_CHECK_CONFIG,
	"check the configuration, and exit"},
    {"print-config", ARGUMENTS_PRINT_CONFIG,
	"print every setting and its source, and exit"},
    {"version", ARGUMENTS_VERSION, "print the version, and exit"},
    {"help", ARGUMENTS_HELP, "print this help, and exit"},
};

#define ACTION_COUNT (sizeof(actions) / sizeof(actions[0]))
/* With -config, -h and the terminator. */
#define FLAGS_MAX (CONFIG_KEY_COUNT + ACTION_COUNT + 3)

/* What getopt returns for a flag. A key or an action is added to its base. */
enum {
	FLAG_CONFIG = 256,
	FLAG_KEY,
	FLAG_ACTION = FLAG_KEY + CONFIG_KEY_COUNT
};

static void
list_flags(struct option out[FLAGS_MAX])
{
	*out++ =
	    (struct option){"config", required_argument, NULL, FLAG_CONFIG};
	*out++ = (struct option){
	    "h", no_argument, NULL, FLAG_ACTION + ARGUMENTS_HELP};
	for (size_t i = 0; i < ACTION_COUNT; i++)
		*out++ = (struct option){actions[i].name, no_argument, NULL,
		    FLAG_ACTION + (int)actions[i].action};
	for (enum config_key key = 0; key < CONFIG_KEY_COUNT; key++)
		if (schema_key(key)->flag[0] != '\0')
			*out++ = (struct option){schema_key(key)->flag,
			    required_argument, NULL, FLAG_KEY + (int)key};
	*out = (struct option){0};
}

static enum status
unknown_flag(const char *name, struct error *err)
{
	struct nearest nearest = {.wrong = name};

	for (enum config_key key = 0; key < CONFIG_KEY_COUNT; key++)
		if (schema_key(key)->flag[0] != '\0')
			nearest_offer(&nearest, schema_key(key)->flag);
	nearest_offer(&nearest, "config");
	for (size_t i = 0; i < ACTION_COUNT; i++)
		nearest_offer(&nearest, actions[i].name);
	if (nearest.best != NULL)
		return error_set(err, STATUS_INVALID,
		    "unknown flag -%s; did you mean -%s?", name, nearest.best);
	return error_set(
	    err, STATUS_INVALID, "unknown flag -%s; -help lists them", name);
}

static enum status
unexpected_argument(const char *text, struct error *err)
{
	static const char *const dashes[] = {"\u2012", "\u2013", "\u2014"};

	for (size_t i = 0; i < sizeof(dashes) / sizeof(dashes[0]); i++) {
		if (strncmp(text, dashes[i], strlen(dashes[i])) == 0)
			return error_set(err, STATUS_INVALID,
			    "\"%.60s\" begins with a typographic dash; type a "
			    "plain hyphen",
			    text);
	}
	return error_set(err, STATUS_INVALID,
	    "unexpected argument \"%.60s\"; flags begin with a dash, -help "
	    "lists them",
	    text);
}

enum status
arguments_parse(struct config *config, int argc, char **argv,
    struct arguments *out, struct error *err)
{
	struct option flags[FLAGS_MAX];

	*out = (struct arguments){.action = ARGUMENTS_RUN};
	list_flags(flags);
	optind = 0;
	for (int at = 1; at < argc; at = optind) {
		char place[SCHEMA_NAME_BYTES_MAX + 1];
		int index = 0;
		int found = getopt_long_only(argc, argv, "+:", flags, &index);
		const char *text = argv[at] + (strncmp(argv[at], "--", 2) == 0);

		if (found == -1)
			return unexpected_argument(argv[at], err);
		snprintf(place, sizeof(place), "%.*s", (int)strcspn(text, "="),
		    text);
		if (found == ':')
			return error_set(err, STATUS_INVALID,
			    "%s: its value is missing", place);
		if (found == '?' && optopt >= FLAG_ACTION)
			return error_set(err, STATUS_INVALID,
			    "%s: this flag takes no value", place);
		/* A new flag could change the meaning of an abbreviation. */
		if (found == '?' || strcmp(flags[index].name, place + 1) != 0)
			return unknown_flag(place + 1, err);
		if (found == FLAG_CONFIG)
			out->config_path = optarg;
		else if (found >= FLAG_ACTION)
			out->action =
			    (enum arguments_action)(found - FLAG_ACTION);
		else if (config_set(config, (enum config_key)(found - FLAG_KEY),
			     optarg, CONFIG_FROM_FLAG, place, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/* The flags that start a first node, and a first cluster. */
static const char *const main_flags[] = {"data-dir", "http-addr", "tcp-addr",
    "metrics-addr", "node-id", "replication-addr", "peers", "quorum-size",
    NULL};

static void
append_flag(struct buffer *out, enum config_key which)
{
	const struct schema_key *key = schema_key(which);
	const char *end = strstr(key->help, ". ");
	size_t size =
	    end != NULL ? (size_t)(end - key->help) : strlen(key->help);

	buffer_printf(out, "  -%-17s %.*s (%s)\n", key->flag, (int)size,
	    key->help, key->fallback);
}

void
arguments_help(struct buffer *out)
{
	char name[SCHEMA_NAME_BYTES_MAX];
	enum config_key key;

	buffer_printf(out,
	    "Usage: server [flag]...\n\n"
	    "Runs one node of kvstore in the foreground. For example, alone or "
	    "as one of three:\n"
	    "  server -data-dir ./data -http-addr :8080 -tcp-addr :9090\n"
	    "  server -node-id a -replication-addr :10001 -peers "
	    "b:10001,c:10001\n\n"
	    "Flags, with their defaults:\n");
	for (size_t i = 0; main_flags[i] != NULL; i++) {
		CHECK(schema_find_flag(main_flags[i], &key));
		append_flag(out, key);
	}
	buffer_printf(out, "  -%-17s %s\n", "config",
	    "YAML configuration file, which can set these and all other "
	    "settings");
	for (key = 0; key < CONFIG_KEY_COUNT; key++)
		if (schema_key(key)->flag[0] != '\0' &&
		    !text_is_any(
			slice_of_string(schema_key(key)->flag), main_flags))
			append_flag(out, key);
	for (size_t i = 0; i < ACTION_COUNT; i++)
		buffer_printf(
		    out, "  -%-17s %s\n", actions[i].name, actions[i].help);
	buffer_printf(out,
	    "\n"
	    "All settings, with their key in the file and their environment "
	    "variable.\n"
	    "Precedence, highest first: flag, environment variable, file, "
	    "default.\n\n");
	for (size_t i = 0; i < CONFIG_KEY_COUNT; i++) {
		schema_environment_name((enum config_key)i, name);
		buffer_printf(out, "  %-28s %s\n",
		    schema_key((enum config_key)i)->path, name);
	}
}
