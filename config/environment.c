#include "config/environment.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/nearest.h"
#include "config/config.h"

#define PREFIX "KVSTORE_"
/* A refusal needs a closer name than a hint does: TLS_CA is not TLS_KEY. */
#define LETTERS_PER_TYPO 4
#define TYPOS_MAX 3

static const char *
find_variable(char *const *environment, const char *name)
{
	size_t size = strlen(name);

	for (; *environment != NULL; environment++) {
		if (strncmp(*environment, name, size) == 0 &&
		    (*environment)[size] == '=')
			return *environment + size + 1;
	}
	return NULL;
}

enum status
config_load_environment(
    struct config *config, char *const *environment, struct error *err)
{
	if (environment_check_names(environment, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < CONFIG_KEY_COUNT; i++) {
		char name[SCHEMA_NAME_BYTES_MAX];
		const char *text;

		schema_environment_name((enum config_key)i, name);
		text = find_variable(environment, name);
		if (text == NULL || text[0] == '\0')
			continue;
		if (config_set(config, (enum config_key)i, text,
			CONFIG_FROM_ENVIRONMENT, name, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/* Kubernetes sets these for each service whose name begins with kvstore. */
static bool
is_of_service(const char *name, const char *value)
{
	const char *port = strstr(name, "_PORT_");
	size_t size = strlen(name);

	return strstr(name, "_SERVICE_HOST") != NULL ||
	    strstr(name, "_SERVICE_PORT") != NULL ||
	    (port != NULL && isdigit((unsigned char)port[strlen("_PORT_")])) ||
	    (strcmp(name + size - strlen("_PORT"), "_PORT") == 0 &&
		strstr(value, "://") != NULL);
}

/* Copies the name. Returns false unless the variable is meant for kvstore. */
static bool
parse_name(const char *variable, char name[SCHEMA_NAME_BYTES_MAX])
{
	size_t size = strcspn(variable, "=");

	if (strncmp(variable, PREFIX, strlen(PREFIX)) != 0)
		return false;
	snprintf(name, SCHEMA_NAME_BYTES_MAX, "%.*s", (int)size, variable);
	return !is_of_service(name, variable + size);
}

/* How a name relates to the variables that the programs read. */
struct match {
	bool is_known;
	bool is_misspelled;
	char nearest[SCHEMA_NAME_BYTES_MAX]; /* empty if none is similar */
};

static struct match
match_name(const char *name)
{
	/* The server's file, kvctl's variables, and the Redis image's. */
	static const char *const others[] = {PREFIX "CONFIG", PREFIX "ENDPOINT",
	    PREFIX "SECRET_FILE", PREFIX "IMPORT", PREFIX "START_TIMEOUT"};
	char settings[CONFIG_KEY_COUNT][SCHEMA_NAME_BYTES_MAX];
	char upper[SCHEMA_NAME_BYTES_MAX] = "";
	struct nearest nearest = {.wrong = upper + strlen(PREFIX)};
	struct match match = {0};
	size_t size;

	for (size_t i = 0; name[i] != '\0'; i++)
		upper[i] = (char)toupper((unsigned char)name[i]);
	for (size_t i = 0; i < CONFIG_KEY_COUNT; i++) {
		schema_environment_name((enum config_key)i, settings[i]);
		nearest_offer(&nearest, settings[i] + strlen(PREFIX));
	}
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		nearest_offer(&nearest, others[i] + strlen(PREFIX));
	if (nearest.best == NULL)
		return match;
	snprintf(
	    match.nearest, sizeof(match.nearest), PREFIX "%s", nearest.best);
	size = u64_max(strlen(nearest.best), strlen(nearest.wrong));
	match.is_known = strcmp(match.nearest, name) == 0;
	match.is_misspelled = !match.is_known &&
	    nearest.distance <= u64_min(size / LETTERS_PER_TYPO, TYPOS_MAX);
	return match;
}

enum status
environment_check_names(char *const *environment, struct error *err)
{
	for (; *environment != NULL; environment++) {
		char name[SCHEMA_NAME_BYTES_MAX];
		const char *value = strchr(*environment, '=');
		struct match match;

		if (value == NULL || value[1] == '\0' ||
		    !parse_name(*environment, name))
			continue;
		match = match_name(name);
		if (match.is_misspelled)
			return error_set(err, STATUS_INVALID,
			    "%s is not a setting; did you mean %s? Rename or "
			    "unset the variable",
			    name, match.nearest);
	}
	return STATUS_OK;
}

void
environment_list_ignored(char *const *environment, struct buffer *out)
{
	for (; *environment != NULL; environment++) {
		char name[SCHEMA_NAME_BYTES_MAX];
		struct match match;

		if (!parse_name(*environment, name))
			continue;
		match = match_name(name);
		if (match.nearest[0] == '\0')
			buffer_printf(out,
			    "%s is not a setting, and is ignored; -help lists "
			    "the settings\n",
			    name);
		else if (!match.is_known)
			buffer_printf(out,
			    "%s is not a setting, and is ignored; did you mean "
			    "%s?\n",
			    name, match.nearest);
	}
}
