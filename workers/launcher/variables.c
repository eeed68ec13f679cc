#include "workers/launcher/variables.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/text.h"
#include "common/codec/placeholder.h"
#include "common/codec/secret_line.h"
#include "config/environment.h"
#include "config/validation.h"
#include "workers/launcher/account.h"

#define FILE_BYTES_MAX 4096
#define NAME_BYTES_MAX 80
#define IMPORT_VARIABLE "KVSTORE_IMPORT"

/* Compose sets a variable to the empty string if its source is undefined. */
static const char *
get_variable(const char *name)
{
	const char *value = getenv(name);

	return value != NULL && value[0] != '\0' ? value : NULL;
}

bool
variables_is_set(const char *prefix, const char *suffix)
{
	char name[NAME_BYTES_MAX];

	snprintf(name, sizeof(name), "%s%s", prefix, suffix);
	if (get_variable(name) != NULL)
		return true;
	snprintf(name, sizeof(name), "%s%s_FILE", prefix, suffix);
	return get_variable(name) != NULL;
}

static enum status
read_line_file(const char *path, struct buffer *out, struct error *err)
{
	FILE *file = account_open(path);
	uint8_t bytes[FILE_BYTES_MAX + 1];
	enum status status;
	size_t size;

	if (file == NULL)
		return error_set_errno(err, errno, "cannot open %.100s", path);
	size = fread(bytes, 1, sizeof(bytes), file);
	if (ferror(file))
		status =
		    error_set_errno(err, errno, "cannot read %.100s", path);
	else if (size > FILE_BYTES_MAX)
		status = error_set(err, STATUS_INVALID,
		    "%.100s has more than %d bytes", path, FILE_BYTES_MAX);
	else
		status =
		    secret_line_take(path, slice_of(bytes, size), out, err);
	explicit_bzero(bytes, sizeof(bytes));
	fclose(file);
	if (status == STATUS_OK &&
	    memchr(out->data, '\0', buffer_size(out)) != NULL)
		return error_set(
		    err, STATUS_INVALID, "%.100s contains a NUL byte", path);
	return status;
}

enum status
variables_read(const char *name, struct buffer *out, struct error *err)
{
	char file_name[NAME_BYTES_MAX];

	snprintf(file_name, sizeof(file_name), "%s_FILE", name);
	if (get_variable(file_name) != NULL) {
		if (read_line_file(get_variable(file_name), out, err) !=
		    STATUS_OK)
			return error_wrap(err, "%s", file_name);
	} else if (get_variable(name) != NULL) {
		buffer_append_slice(out, slice_of_string(get_variable(name)));
	} else {
		return STATUS_OK;
	}
	buffer_append_byte(out, '\0');
	return STATUS_OK;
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
			else if (read_line_file(value, memory, err) !=
			    STATUS_OK)
				return error_wrap(err, "%s", names[i]);
			buffer_append_byte(memory, '\0');
			translation->password = (const char *)memory->data;
		}
		unsetenv(names[i]);
	}
	if (placeholder_check_password(
		slice_of_string(translation->password), err) != STATUS_OK)
		return error_wrap(err, "requirepass or REDIS_PASSWORD");
	return STATUS_OK;
}

static bool
is_import_choice(const char *text)
{
	struct slice rest = slice_of_string(text);

	return strcmp(text, "yes") == 0 || strcmp(text, "no") == 0 ||
	    ((text_take(&rest, "rdb:") || text_take(&rest, "aof:") ||
		 text_take(&rest, "keep:")) &&
		rest.size == 2 * sizeof(uint32_t));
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
	if (imports != NULL && !is_import_choice(imports))
		return error_set(err, STATUS_INVALID,
		    IMPORT_VARIABLE ": expected yes, no, or a value that a "
				    "refused start has logged");
	snprintf(translation->import_choice, sizeof(translation->import_choice),
	    "%s", imports != NULL ? imports : "yes");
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
