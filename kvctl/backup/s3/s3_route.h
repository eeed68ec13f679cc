/*
 * s3_route - the scheme, host and port of a server, and the choice of a proxy.
 *
 * Failure  STATUS_INVALID. No message quotes a URL, which may have a password.
 * Threads  Any.
 */
#ifndef KVCTL_BACKUP_S3_S3_ROUTE_H
#define KVCTL_BACKUP_S3_S3_ROUTE_H

#include <stdbool.h>

#include "common/base/slice.h"
#include "common/base/status.h"

#define S3_HOST_BYTES_MAX 262
#define S3_ENDPOINT_BYTES_MAX (S3_HOST_BYTES_MAX + 8)

struct s3_route {
	char host[S3_HOST_BYTES_MAX]; /* the Host header */
	char endpoint[S3_ENDPOINT_BYTES_MAX]; /* host:port */
	bool is_tls;
	char proxy[S3_ENDPOINT_BYTES_MAX]; /* host:port; "": none */
	char proxy_login[2048]; /* USER:PASSWORD, percent-encoded; "": none */
};

/*
 * Decodes http[s]://HOST[:PORT][/PATH], and sets no proxy. `path` is the part
 * after the first slash, and is not checked. Returns false for any other text.
 */
bool s3_route_parse(struct slice url, struct s3_route *out, struct slice *path);

/* Returns true if the server is in a list like that of no_proxy. */
bool s3_route_is_listed(const struct s3_route *server, const char *list);

/* Sets the proxy from [http://][USER:PASSWORD@]HOST[:PORT]. */
enum status s3_route_set_proxy(
    struct s3_route *server, const char *url, struct error *err) MUST_CHECK;

/* Sets the proxy that https_proxy, http_proxy and no_proxy select, if any. */
enum status
s3_route_choose_proxy(struct s3_route *server, struct error *err) MUST_CHECK;

/* Overwrites the proxy's login, as a request's header has it, in the text. */
void s3_route_redact(const struct s3_route *server, char *text);

#endif
