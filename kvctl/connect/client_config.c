#include "kvctl/connect/client_config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/nearest.h"
#include "config/source.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/output.h"
#include "kvctl/connect/chosen_store.h"
#include "kvctl/connect/node_client.h"

#define FILE_NAME "kvstore/kvctl.yaml"

static const struct row {
	const char *key; /* in the file */
	enum option option; /* COUNT: there is none */
	const char *variable;
	bool is_path;
} rows[CLIENT_SETTING_COUNT] = {
    [CLIENT_ENDPOINT] = {"endpoint", OPTION_ENDPOINT, CLIENT_ENDPOINT_VARIABLE},
    [CLIENT_USER] = {"user", OPTION_USER, "KVSTORE_USER"},
    [CLIENT_SECRET] = {"secret", OPTION_COUNT, NULL},
    [CLIENT_SECRET_FILE] = {"secret_file", OPTION_SECRET_FILE,
	"KVSTORE_SECRET_FILE", true},
    [CLIENT_TLS] = {"tls", OPTION_TLS, "KVCTL_TLS"},
    [CLIENT_TLS_AUTHORITY] = {"tls_authority", OPTION_TLS_AUTHORITY,
	"KVCTL_TLS_AUTHORITY", true},
    [CLIENT_TLS_CERTIFICATE] = {"tls_certificate", OPTION_TLS_CERTIFICATE,
	"KVCTL_TLS_CERTIFICATE", true},
    [CLIENT_TLS_KEY] = {"tls_key", OPTION_TLS_KEY, "KVCTL_TLS_KEY", true},
};

/* Makes "yes" and the like "true", and "no" nothing. */
static enum status
take_switch(const char **text, const char *origin, struct error *err)
{
	static const char *const words[] = {
	    "false", "true", "no", "yes", "off", "on", "0", "1"};

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (strcasecmp(*text, words[i]) == 0) {
			*text = i % 2 == 0 ? "" : "true";
			return STATUS_OK;
		}
	return error_set(err, STATUS_INVALID,
	    "%s: tls must be true or false, not \"%.60s\"", origin, *text);
}

static enum status
set(struct client_config *config, enum client_setting setting, const char *text,
    const char *origin, struct error *err)
{
	struct client_value *value = &config->values[setting];
	const char *home = getenv("HOME");

	if (setting == CLIENT_TLS &&
	    take_switch(&text, origin, err) != STATUS_OK)
		return err->code;
	value->origin = origin;
	buffer_clear(&value->text, SIZE_MAX);
	if (text[0] == '\0')
		return STATUS_OK;
	/* A path of the file begins where the file is, or at home. */
	if (rows[setting].is_path && origin == config->path &&
	    strcmp(text, "-") != 0) {
		if (strncmp(text, "~/", 2) == 0 && home != NULL) {
			buffer_printf(&value->text, "%s", home);
			text++;
		} else if (text[0] != '/')
			buffer_printf(&value->text, "%.*s",
			    (int)(strrchr(origin, '/') - origin) + 1, origin);
	}
	buffer_append(&value->text, text, strlen(text) + 1);
	return STATUS_OK;
}

/* The file */

static enum status
unknown_key(const struct source *source, const char *key,
    const yaml_mark_t *mark, struct error *err)
{
	struct nearest nearest = {.wrong = key};

	if (source_find_unseen(source, mark, err))
		return err->code;
	for (size_t i = 0; i < CLIENT_SETTING_COUNT; i++)
		nearest_offer(&nearest, rows[i].key);
	if (nearest.best != NULL)
		return source_refuse(source, mark, err,
		    "unknown key \"%.60s\"; did you mean \"%s\"?", key,
		    nearest.best);
	return source_refuse(source, mark, err,
	    "unknown key \"%.60s\"; valid keys are endpoint, user, secret, "
	    "secret_file, tls, tls_authority, tls_certificate and tls_key",
	    key);
}

/* Appends the scalar that is next, or of a list all, with commas between. */
static enum status
take_text(struct source *source, const char *key, struct buffer *text,
    struct error *err)
{
	bool is_list = false;
	bool is_end = false;

	while (!is_end) {
		yaml_event_t event;
		enum status status = source_next(source, &event, err);

		if (status != STATUS_OK)
			return status;
		if (event.type == YAML_SEQUENCE_START_EVENT && !is_list &&
		    strcmp(key, rows[CLIENT_ENDPOINT].key) == 0) {
			is_list = true;
		} else if (event.type == YAML_SCALAR_EVENT) {
			buffer_printf(text, "%s%s",
			    buffer_size(text) > 0 ? "," : "",
			    (const char *)event.data.scalar.value);
			is_end = !is_list;
		} else if (event.type == YAML_SEQUENCE_END_EVENT) {
			is_end = true;
		} else {
			status = source_refuse(source, &event.start_mark, err,
			    "%s must be a single value", key);
		}
		yaml_event_delete(&event);
		if (status != STATUS_OK)
			return status;
	}
	buffer_append_byte(text, '\0');
	return STATUS_OK;
}

/* Takes the value of a key, unless something else has set it. */
static enum status
take_entry(struct client_config *config, struct source *source,
    const yaml_event_t *event, struct error *err)
{
	const char *key = event->type == YAML_SCALAR_EVENT
	    ? (const char *)event->data.scalar.value
	    : "";
	struct buffer text = {0};
	enum status status;
	size_t i = 0;

	while (i < CLIENT_SETTING_COUNT && strcmp(rows[i].key, key) != 0)
		i++;
	if (strcmp(key, "endpoints") == 0)
		i = CLIENT_ENDPOINT;
	if (i == CLIENT_SETTING_COUNT)
		return unknown_key(source, key, &event->start_mark, err);
	status = take_text(source, rows[i].key, &text, err);
	if (status == STATUS_OK && config->values[i].origin != NULL)
		config->is_for_other |= i == CLIENT_USER &&
		    !slice_equal(buffer_slice(&text),
			buffer_slice(&config->values[i].text));
	else if (status == STATUS_OK)
		status = set(config, (enum client_setting)i,
		    (const char *)buffer_slice(&text).data, config->path, err);
	buffer_forget(&text);
	return status;
}

static enum status
take_file(
    struct client_config *config, struct source *source, struct error *err)
{
	bool is_inside = false;

	for (;;) {
		yaml_event_t event;
		enum status status = source_next(source, &event, err);
		bool is_end;

		if (status != STATUS_OK)
			return status;
		is_end = event.type == YAML_STREAM_END_EVENT;
		if (event.type == YAML_MAPPING_START_EVENT) {
			is_inside = true;
		} else if (event.type == YAML_MAPPING_END_EVENT) {
			is_inside = false;
		} else if (is_inside) {
			status = take_entry(config, source, &event, err);
		} else if (event.type == YAML_SEQUENCE_START_EVENT ||
		    (event.type == YAML_SCALAR_EVENT &&
			event.data.scalar.length > 0)) {
			status = source_refuse(source, &event.start_mark, err,
			    "the file must be a mapping of keys to values, "
			    "such as \"endpoint: node1:9090\"");
		}
		yaml_event_delete(&event);
		if (status != STATUS_OK || is_end)
			return status;
	}
}

/* Warns if others can access this file, which decides where secrets go. */
static void
warn_of_mode(const struct client_config *config)
{
	bool has_secret = config->values[CLIENT_SECRET].origin == config->path;
	struct stat info;

	if (stat(config->path, &info) != 0)
		return;
	if ((info.st_mode & (S_IWGRP | S_IWOTH)) != 0)
		kvctl_warn("other users can modify %s and so redirect your "
			   "connections; restrict it with chmod 600",
		    config->path);
	else if (has_secret && (info.st_mode & (S_IRGRP | S_IROTH)) != 0)
		kvctl_warn("other users can read the secret in %s; restrict it "
			   "with chmod 600",
		    config->path);
}

static void
find_file(char path[PATH_BYTES_MAX])
{
	const char *folder = getenv("XDG_CONFIG_HOME");
	const char *home = getenv("HOME");
	int size = 0;

	if (folder != NULL && folder[0] == '/')
		size = snprintf(path, PATH_BYTES_MAX, "%s/" FILE_NAME, folder);
	else if (home != NULL && home[0] == '/')
		size = snprintf(
		    path, PATH_BYTES_MAX, "%s/.config/" FILE_NAME, home);
	if (size <= 0 || size >= PATH_BYTES_MAX)
		path[0] = '\0';
}

static enum status
load_file(struct client_config *config, struct error *err)
{
	struct source source;
	enum status status;

	find_file(config->path);
	config->has_file = config->path[0] != '\0' && path_exists(config->path);
	if (!config->has_file)
		return STATUS_OK;
	status = source_open(&source, config->path, err);
	if (status == STATUS_OK)
		status = take_file(config, &source, err);
	source_close(&source);
	/* The file's secret is not used for a user that is set elsewhere. */
	for (int i = CLIENT_SECRET; i <= CLIENT_SECRET_FILE; i++)
		if (config->is_for_other &&
		    config->values[i].origin == config->path)
			buffer_clear(&config->values[i].text, SIZE_MAX);
	return status;
}

enum status
client_config_load(const struct arguments *arguments, struct client_config *out,
    struct error *err)
{
	*out = (struct client_config){0};
	for (int i = 0; i < CLIENT_SETTING_COUNT; i++) {
		const struct row *row = &rows[i];
		const char *text = row->option < OPTION_COUNT
		    ? arguments->options[row->option]
		    : NULL;
		const char *origin = row->variable;

		if (text != NULL)
			origin = option_name(row->option);
		else if (origin != NULL)
			text = getenv(origin);
		/* Without its login, a client may have all rights. */
		if (text != NULL && text[0] == '\0' &&
		    (i == CLIENT_SECRET_FILE || i == CLIENT_TLS_CERTIFICATE))
			return error_set(err, STATUS_INVALID,
			    "%s is empty; name a file, or unset it", origin);
		if (text != NULL && i == CLIENT_TLS && origin != row->variable)
			text = "true";
		if (text != NULL &&
		    (text[0] != '\0' || origin != row->variable) &&
		    set(out, (enum client_setting)i, text, origin, err) !=
			STATUS_OK)
			return err->code;
	}
	if (load_file(out, err) != STATUS_OK)
		return err->code;
	warn_of_mode(out);
	return STATUS_OK;
}

enum status
client_config_load_endpoint(
    bool reads_file, struct client_config *out, struct error *err)
{
	const char *text = getenv(CLIENT_ENDPOINT_VARIABLE);

	*out = (struct client_config){0};
	if (text != NULL && text[0] != '\0')
		return set(
		    out, CLIENT_ENDPOINT, text, CLIENT_ENDPOINT_VARIABLE, err);
	return reads_file ? load_file(out, err) : STATUS_OK;
}

void
client_config_deinit(struct client_config *config)
{
	for (size_t i = 0; i < CLIENT_SETTING_COUNT; i++)
		buffer_forget(&config->values[i].text);
}

const char *
client_config_text(
    const struct client_config *config, enum client_setting setting)
{
	const struct buffer *text = &config->values[setting].text;

	return buffer_size(text) > 0 ? (const char *)text->data + text->start
				     : NULL;
}

/* kvctl config */

static void
print_setting(const struct kvctl *kvctl, const char *name, const char *text,
    const char *origin)
{
	json_t *object;

	if (!kvctl->is_json) {
		printf("%-16s ", name);
		output_escaped(slice_of_string(text));
		printf("  (%s)\n", origin);
		return;
	}
	object = json_object();
	output_set(object, "name", slice_of_string(name));
	output_set(object, "value", slice_of_string(text));
	output_set(object, "from", slice_of_string(origin));
	output_json(object);
}

enum exit_code
kvctl_config(const struct kvctl *kvctl)
{
	struct client_config config;
	struct error err;
	enum status status =
	    client_config_load(kvctl->arguments, &config, &err);

	if (status == STATUS_OK)
		status = node_client_find_endpoints(kvctl, &err);
	if (status == STATUS_OK)
		status = set(&config, CLIENT_ENDPOINT, chosen_store.endpoints,
		    chosen_store.origin, &err);
	for (size_t i = 0; status == STATUS_OK && i < CLIENT_SETTING_COUNT;
	     i++) {
		const char *text =
		    client_config_text(&config, (enum client_setting)i);

		if (text != NULL)
			print_setting(kvctl, rows[i].key,
			    i == CLIENT_SECRET ? "..." : text,
			    config.values[i].origin);
	}
	if (status == STATUS_OK && !config.has_file && !kvctl->is_json &&
	    config.path[0] != '\0')
		printf("The file %s does not exist.\n", config.path);
	client_config_deinit(&config);
	return status == STATUS_OK ? EXIT_DONE : kvctl_fail(&err);
}
