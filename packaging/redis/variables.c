#include "packaging/redis/variables.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/os/file.h"
#include "config/environment.h"
#include "config/validation.h"
#include "frontend/access/secret_line.h"

#define PASSWORD_FILE_BYTES_MAX 4096
#define IMPORT_VARIABLE "KVSTORE_IMPORT"

/* Compose sets a variable to the empty string if its source is undefined. */
static const char *
get_variable(const char *name)
{
	const char *value = getenv(name);

	return value != NULL && value[0] != '\0' ? value : NULL;
}

static enum status
read_password_file(const char *path, struct buffer *out, struct error *err)
{
	struct buffer file = {0};
	enum status status = file_read_whole(
	    file_system_real(), path, PASSWORD_FILE_BYTES_MAX, &file, err);

	if (status == STATUS_OK)
		status = secret_line_take(path, buffer_slice(&file), out, err);
	buffer_forget(&file);
	if (status == STATUS_OK &&
	    memchr(out->data, '\0', buffer_size(out)) != NULL)
		return error_set(
		    err, STATUS_INVALID, "%.100s contains a NUL byte", path);
	return status;
}

static enum status
import_password(
    struct translation *translation, struct buffer *memory, struct error *err)
{
	static const char *const names[] = {"REDIS_PASSWORD_FILE",
	    "VALKEY_PASSWORD_FILE", "REDIS_PASSWORD", "VALKEY_PASSWORD"};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		const char *value = get_variable(names[i]);

		if (value != NULL && translation->password[0] == '\0') {
			if (strstr(names[i], "_FILE") == NULL)
				buffer_append_slice(
				    memory, slice_of_string(value));
			else if (read_password_file(value, memory, err) !=
			    STATUS_OK)
				return error_wrap(err, "%s", names[i]);
			buffer_append_byte(memory, '\0');
			translation->password = (const char *)memory->data;
		}
		unsetenv(names[i]);
	}
	return STATUS_OK;
}

enum status
variables_import(
    struct translation *translation, struct buffer *memory, struct error *err)
{
	const char *imports = get_variable(IMPORT_VARIABLE);
	struct config *config = &translation->config;

	if (get_variable("KVSTORE_DATA_DIR") != NULL)
		return error_set(err, STATUS_INVALID,
		    "KVSTORE_DATA_DIR: use the option 'dir' with this image");
	if (get_variable("KVSTORE_REPLICATION_ADDR") != NULL)
		return error_set(err, STATUS_INVALID,
		    "KVSTORE_REPLICATION_ADDR: this image runs a single node; "
		    "form a cluster with the image kvstore");
	if (imports != NULL && strcmp(imports, "no") != 0 &&
	    strcmp(imports, "yes") != 0)
		return error_set(err, STATUS_INVALID,
		    IMPORT_VARIABLE ": expected yes or no");
	translation->imports = imports == NULL || strcmp(imports, "yes") == 0;
	unsetenv(IMPORT_VARIABLE);
	if (import_password(translation, memory, err) != STATUS_OK)
		return err->code;
	/* No variable opens a node that has a password. */
	if (translation->password[0] != '\0')
		setenv("KVSTORE_AUTH_ACCESS", "users", 1);
	if (config_load_environment(config, environ, err) != STATUS_OK)
		return err->code;
	config_imply_users(config);
	return config_check(config, err);
}

void
variables_export(const struct config *config)
{
	char name[SCHEMA_NAME_BYTES_MAX];

	for (enum config_key key = 0; key < CONFIG_KEY_COUNT; key++) {
		if (config->values[key].origin != CONFIG_FROM_FILE)
			continue;
		schema_environment_name(key, name);
		setenv(name, config_text(config, key), 1);
	}
}
