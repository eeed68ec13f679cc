#include "supervisor/plan/configuration.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/log/log.h"
#include "config/arguments.h"
#include "config/config.h"
#include "config/environment.h"
#include "config/loader.h"
#include "config/validation.h"

#define FILE_VARIABLE "KVSTORE_CONFIG"

/* An unknown variable may be a typo, or belong to another program. */
static void
warn_of_variables(void)
{
	struct buffer lines = {0};
	char *rest;

	environment_list_ignored(environ, &lines);
	buffer_append_byte(&lines, '\0');
	rest = (char *)lines.data;
	for (char *line; (line = strsep(&rest, "\n")) != NULL && *line != '\0';)
		fprintf(stderr, "%sserver: %s\n", log_is_journal() ? "<4>" : "",
		    line);
	buffer_deinit(&lines);
}

/* Flags first, since they name the file; precedence does not depend on it. */
int
configuration_load(struct config *config, int argc, char **argv,
    struct arguments *arguments, struct error *err)
{
	if (arguments_parse(config, argc, argv, arguments, err) != STATUS_OK)
		return EX_USAGE;
	if (arguments->action == ARGUMENTS_HELP ||
	    arguments->action == ARGUMENTS_VERSION)
		return EXIT_SUCCESS;
	if (arguments->config_path == NULL)
		arguments->config_path = getenv(FILE_VARIABLE);
	if (arguments->config_path != NULL &&
	    config_load_files(config, arguments->config_path, err) != STATUS_OK)
		return err->code == STATUS_INVALID ? EX_CONFIG : EX_NOINPUT;
	if (config_load_environment(config, environ, err) != STATUS_OK)
		return EX_CONFIG;
	warn_of_variables();
	config_imply_users(config);
	return config_check(config, err) == STATUS_OK ? EXIT_SUCCESS
						      : EX_CONFIG;
}

const char *
configuration_file(int argc, char **argv)
{
	struct arguments arguments;
	struct config ignored;
	struct error err;
	enum status status;

	config_init(&ignored);
	status = arguments_parse(&ignored, argc, argv, &arguments, &err);
	config_deinit(&ignored);
	return status == STATUS_OK && arguments.config_path != NULL
	    ? arguments.config_path
	    : getenv(FILE_VARIABLE);
}

void
configuration_close(struct config *config)
{
	if (config != NULL)
		config_deinit(config);
	mem_free(config);
}
