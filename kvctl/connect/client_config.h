/*
 * client_config - the endpoint and user that kvctl connects with. Precedence,
 * highest first: option, environment variable, the user's own file.
 *
 * The file is kvstore/kvctl.yaml in $XDG_CONFIG_HOME, or else in ~/.config. Its
 * keys are the option names with underscores, and `secret`. Paths in it are
 * relative to its directory, or start with ~.
 *
 * Failure  STATUS_INVALID: the file is invalid, and the message has the
 *          location. A missing file is not an error.
 */
#ifndef KVCTL_CONNECT_CLIENT_CONFIG_H
#define KVCTL_CONNECT_CLIENT_CONFIG_H

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/os/path.h"

#define CLIENT_ENDPOINT_VARIABLE "KVSTORE_ENDPOINT"

struct arguments;

enum client_setting {
	CLIENT_ENDPOINT, /* one or more, with commas between */
	CLIENT_USER,
	CLIENT_SECRET, /* of the file alone */
	CLIENT_SECRET_FILE,
	CLIENT_TLS, /* "true", or not set */
	CLIENT_TLS_AUTHORITY,
	CLIENT_TLS_CERTIFICATE,
	CLIENT_TLS_KEY,
	CLIENT_SETTING_COUNT
};

struct client_config {
	struct client_value {
		struct buffer text; /* with a NUL; empty: it is not set */
		const char *origin; /* an option, a variable or the file */
	} values[CLIENT_SETTING_COUNT];
	char path[PATH_BYTES_MAX]; /* of the file; "": it could have no place */
	bool has_file;
	bool is_for_other; /* a user other than the file's logs in */
};

/* The caller deinits *out whatever the status is. */
enum status client_config_load(const struct arguments *arguments,
    struct client_config *out, struct error *err) MUST_CHECK;

/*
 * Like client_config_load(), but ignores the options, prints nothing, and may
 * omit every setting except the endpoint.
 */
enum status client_config_load_endpoint(
    bool reads_file, struct client_config *out, struct error *err) MUST_CHECK;

/* Leaves no secret in memory. */
void client_config_deinit(struct client_config *config);

/* Returns the setting's value, borrowed, or NULL if it is unset. */
const char *client_config_text(
    const struct client_config *config, enum client_setting setting);

#endif
