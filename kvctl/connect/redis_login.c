#include "kvctl/connect/redis_login.h"

#include <stdlib.h>
#include <string.h>

#include "kvctl/cli/arguments.h"
#include "kvctl/cli/secret_file.h"
#include "common/client/redis/redis_address.h"

/* The password of a file, or of the environment if the URL has none. */
static enum status
take_password(
    const char *file, struct redis_address *address, struct error *err)
{
	const char *text = getenv("REDISCLI_AUTH");
	struct buffer alone;

	if (file == NULL && buffer_size(&address->password) > 0)
		return STATUS_OK;
	/* A single word in front of the host was the user, then. */
	alone = address->password;
	address->password = (struct buffer){0};
	if (buffer_size(&address->user) == 0)
		address->user = alone;
	else
		buffer_forget(&alone);
	if (file != NULL)
		return secret_file_read(
		    file, "Redis password", &address->password, err);
	if (text != NULL && text[0] != '\0')
		buffer_append(&address->password, text, strlen(text) + 1);
	return STATUS_OK;
}

enum status
redis_login_take(const struct arguments *arguments, const char *url,
    struct redis_address *out, struct error *err)
{
	const char *const *options = arguments->options;

	if (redis_address_parse(url, out, err) != STATUS_OK)
		return err->code;
	out->tls.authority = options[OPTION_REDIS_AUTHORITY];
	out->tls.certificate = options[OPTION_REDIS_CERTIFICATE];
	out->tls.key = options[OPTION_REDIS_KEY] != NULL
	    ? options[OPTION_REDIS_KEY]
	    : options[OPTION_REDIS_CERTIFICATE];
	if (!out->is_tls &&
	    (out->tls.authority != NULL || out->tls.key != NULL))
		error_set(err, STATUS_INVALID,
		    "--redis-authority, --redis-certificate and --redis-key "
		    "need a URL with TLS, such as rediss://HOST");
	else if (take_password(options[OPTION_REDIS_PASSWORD_FILE], out, err) ==
	    STATUS_OK)
		return STATUS_OK;
	redis_address_deinit(out);
	return err->code;
}
