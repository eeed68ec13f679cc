#include "workers/launcher/bitnami.h"

#include <errno.h>
#include <string.h>
#include <strings.h>

#include "common/base/mem.h"
#include "common/log/log.h"
#include "common/os/path.h"
#include "workers/launcher/variables.h"

#define DEFAULT_PORT "6379"
#define BLANKS " \t\r\n"

static const char *const products[][2] = {
    {"REDIS_", "redis"}, {"VALKEY_", "valkey"}};

/* After a failure, further steps do nothing. */
struct loader {
	struct directives *directives;
	const char *prefix;
	const char *product;
	char name[64]; /* of the variable that was read last */
	struct buffer value; /* and its value */
	struct error failure;
};

/* Returns NULL if the variable is not set. Borrowed until the next call. */
static char *
read_variable(struct loader *loader, const char *prefix, const char *suffix)
{
	if (loader->failure.code != STATUS_OK)
		return NULL;
	snprintf(loader->name, sizeof(loader->name), "%s%s", prefix, suffix);
	buffer_forget(&loader->value);
	if (variables_read(loader->name, &loader->value, &loader->failure) !=
		STATUS_OK ||
	    buffer_size(&loader->value) == 0)
		return NULL;
	return (char *)loader->value.data;
}

static char *
get_variable(struct loader *loader, const char *suffix)
{
	return read_variable(loader, loader->prefix, suffix);
}

static void
refuse_variable(struct loader *loader, const char *reason)
{
	error_set(
	    &loader->failure, STATUS_INVALID, "%s: %s", loader->name, reason);
}

/* The directive's origin is the variable that was read last. */
static void
add_directive(struct loader *loader, const char *name, const char *value)
{
	if (loader->failure.code == STATUS_OK)
		(void)!directives_add(loader->directives, loader->name, name,
		    value, &loader->failure);
}

static bool
is_yes(const char *value)
{
	return value != NULL &&
	    (strcasecmp(value, "yes") == 0 || strcasecmp(value, "true") == 0 ||
		strcmp(value, "1") == 0);
}

static void
copy_variable(struct loader *loader, const char *suffix, const char *option)
{
	const char *value = get_variable(loader, suffix);

	if (value != NULL)
		add_directive(loader, option, value);
}

static void
load_tls(struct loader *loader, bool has_default_port)
{
	const char *port;

	if (!is_yes(get_variable(loader, "TLS_ENABLED")))
		return;
	if ((port = get_variable(loader, "TLS_PORT_NUMBER")) == NULL &&
	    (port = get_variable(loader, "TLS_PORT")) == NULL) {
		(void)get_variable(loader, "TLS_ENABLED");
		port = DEFAULT_PORT;
	}
	add_directive(loader, "tls-port", port);
	if (has_default_port && strcmp(port, DEFAULT_PORT) == 0)
		add_directive(loader, "port", "0");
	copy_variable(loader, "TLS_CERT_FILE", "tls-cert-file");
	copy_variable(loader, "TLS_KEY_FILE", "tls-key-file");
	copy_variable(loader, "TLS_AUTH_CLIENTS", "tls-auth-clients");
	copy_variable(loader, "TLS_CA_FILE", "tls-ca-cert-file");
	copy_variable(loader, "TLS_CA_DIR", "tls-ca-cert-dir");
	copy_variable(loader, "TLS_DH_PARAMS_FILE", "tls-dh-params-file");
	if (get_variable(loader, "TLS_KEY_FILE_PASS") != NULL)
		refuse_variable(loader,
		    "an encrypted key is not supported; decrypt it with "
		    "'openssl pkey'");
}

static void
load_replication(struct loader *loader)
{
	/* In Bitnami's images, too, only a replica uses these. */
	static const char *const unused[] = {"MASTER_HOST",
	    "MASTER_PORT_NUMBER", "MASTER_PASSWORD", "PRIMARY_HOST",
	    "PRIMARY_PORT_NUMBER", "PRIMARY_PASSWORD", "REPLICA_IP",
	    "REPLICA_PORT", "SENTINEL_HOST", "SENTINEL_PORT_NUMBER",
	    "SENTINEL_PASSWORD", "SENTINEL_MASTER_NAME",
	    "SENTINEL_PRIMARY_NAME"};
	const char *mode = get_variable(loader, "REPLICATION_MODE");

	if (mode != NULL && strcmp(mode, "master") != 0 &&
	    strcmp(mode, "primary") != 0)
		refuse_variable(loader,
		    "this image runs a single node, which cannot be a replica; "
		    "for replication, form a cluster with the image kvstore");
	for (size_t i = 0; i < sizeof(unused) / sizeof(unused[0]); i++)
		if (variables_is_set(loader->prefix, unused[i]))
			log_event(LOG_INFO, "variable_ignored",
			    "variable=%s%s text=\"this node is not a replica\"",
			    loader->prefix, unused[i]);
}

/* The variable has rules such as "900#1 300#10". */
static void
load_rdb_policy(struct loader *loader)
{
	char *rules = get_variable(loader, "RDB_POLICY");

	if (rules != NULL) {
		for (char *at = rules; (at = strchr(at, '#')) != NULL;)
			*at = ' ';
		add_directive(loader, "save", rules);
	} else if (is_yes(get_variable(loader, "RDB_POLICY_DISABLED"))) {
		add_directive(loader, "save", "");
	}
}

static void
load_variables(struct loader *loader, struct buffer *disabled)
{
	static const char *const options[][2] = {{"DATA_DIR", "dir"},
	    {"ACLFILE", "aclfile"}, {"IO_THREADS", "io-threads"},
	    {"IO_THREADS_DO_READS", "io-threads-do-reads"},
	    {"PORT_NUMBER", "port"}};
	const char *value;

	for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++)
		copy_variable(loader, options[i][0], options[i][1]);
	value = get_variable(loader, "PORT_NUMBER");
	load_tls(loader, value == NULL || strcmp(value, DEFAULT_PORT) == 0);
	load_replication(loader);
	load_rdb_policy(loader);
	if ((value = get_variable(loader, "AOF_ENABLED")) != NULL)
		add_directive(
		    loader, "appendonly", is_yes(value) ? "yes" : "no");
	value = get_variable(loader, "ALLOW_REMOTE_CONNECTIONS");
	if (value != NULL && !is_yes(value))
		add_directive(loader, "bind", "127.0.0.1");
	if ((value = get_variable(loader, "DISABLE_COMMANDS")) != NULL)
		buffer_printf(disabled, "%s,", value);
}

/* A file in a directory that root cannot search must not be skipped. */
static bool
may_exist(const char *path)
{
	return path_exists(path) || errno == EACCES;
}

static void
include_if_present(struct loader *loader, const char *path)
{
	if (may_exist(path))
		add_directive(loader, "include", path);
}

static void
load_mounted_files(struct loader *loader)
{
	const char *overrides = get_variable(loader, "OVERRIDES_FILE");
	const char *product = loader->product;
	char path[PATH_BYTES_MAX];

	snprintf(path, sizeof(path), "/opt/bitnami/%s/mounted-etc/%s.conf",
	    product, product);
	if (!may_exist(path))
		snprintf(path, sizeof(path), "/opt/bitnami/%s/etc/%s.conf",
		    product, product);
	include_if_present(loader, path);
	snprintf(path, sizeof(path),
	    "/opt/bitnami/%s/mounted-etc/overrides.conf", product);
	if (overrides != NULL)
		add_directive(loader, "include", overrides);
	else
		include_if_present(loader, path);
}

/* The variable holds arguments, which are split at blanks. */
static void
load_flags(struct loader *loader, const char *prefix)
{
	char *rest = read_variable(loader, prefix, "EXTRA_FLAGS");
	size_t count = 0;
	char **words;

	if (rest == NULL)
		return;
	words = mem_new_array(strlen(rest) + 1, sizeof(*words));
	while ((words[count] = strtok_r(rest, BLANKS, &rest)) != NULL)
		count++;
	loader->directives->origin = loader->name;
	(void)!directives_load(loader->directives, words, &loader->failure);
	loader->directives->origin = DIRECTIVES_ARGUMENTS;
	mem_free(words);
}

enum status
bitnami_load(struct directives *directives, char *const *arguments,
    struct buffer *disabled, struct error *err)
{
	struct loader loader = {.directives = directives};

	if (is_yes(read_variable(&loader, "", "ALLOW_EMPTY_PASSWORD")))
		add_directive(&loader, "protected-mode", "no");
	for (size_t i = 0; i < sizeof(products) / sizeof(products[0]); i++) {
		loader.prefix = products[i][0];
		loader.product = products[i][1];
		load_variables(&loader, disabled);
		load_mounted_files(&loader);
	}
	load_flags(&loader, "REDIS_");
	if (loader.failure.code == STATUS_OK)
		(void)!directives_load(directives, arguments, &loader.failure);
	/* Valkey's own image appends this one to the arguments. */
	load_flags(&loader, "VALKEY_");
	buffer_forget(&loader.value);
	return error_copy(err, &loader.failure);
}
