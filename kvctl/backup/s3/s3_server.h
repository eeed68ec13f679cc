/*
 * s3_server - the address of an HTTP server, and of the proxy that leads to it.
 *
 * Failure  STATUS_INVALID. No message quotes a URL, which may have a password.
 * Threads  Any.
 */
#ifndef KVCTL_BACKUP_S3_S3_SERVER_H
#define KVCTL_BACKUP_S3_S3_SERVER_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

#define S3_HOST_BYTES_MAX 262
#define S3_ENDPOINT_BYTES_MAX (S3_HOST_BYTES_MAX + 8)
#define S3_NAME_CHARACTERS \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

struct s3_server {
	char host[S3_HOST_BYTES_MAX]; /* the Host header */
	char endpoint[S3_ENDPOINT_BYTES_MAX]; /* host:port */
	bool is_tls;
	char proxy[S3_ENDPOINT_BYTES_MAX]; /* host:port; "": none */
	char proxy_login[1024]; /* "user:password" in Base64; "": none */
};

/* Returns true for 1 to `size_max` - 1 bytes, all of them in `characters`. */
bool s3_is_word(struct slice text, const char *characters, size_t size_max);

/*
 * Decodes http[s]://HOST[:PORT][/PATH], and sets no proxy. `path` is the part
 * after the first slash, and is not checked. Returns false for any other text.
 */
bool
s3_server_parse(struct slice url, struct s3_server *out, struct slice *path);

/* Returns true if the server is in a list like that of no_proxy. */
bool s3_server_is_listed(const struct s3_server *server, const char *list);

/* Sets the proxy from [http://][USER:PASSWORD@]HOST[:PORT]. */
enum status s3_server_set_proxy(
    struct s3_server *server, const char *url, struct error *err) MUST_CHECK;

/* Sets the proxy that https_proxy, http_proxy and no_proxy select, if any. */
enum status
s3_server_choose_proxy(struct s3_server *server, struct error *err) MUST_CHECK;

/*
 * Appends a request's first line, and the header with the proxy's login where
 * the proxy reads the request. `target` is a percent-encoded path and query.
 */
void s3_server_start_request(const struct s3_server *server, const char *method,
    struct slice target, struct buffer *out);

/* Appends the whole request that asks the proxy for a tunnel. */
void
s3_server_request_tunnel(const struct s3_server *server, struct buffer *out);

#endif
