/*
 * redis_address - the location of a Redis and the login there, from a URL.
 *
 *     redis://[[user:]password@]host[:port][/database]
 *     redis+sentinel://[[user:]password@]host[:port][,...]/name[/database]
 *     unix://[[user:]password@]/path[?db=database]
 *
 * rediss:// and rediss+sentinel:// use TLS. The user and the password may have
 * %XX escapes.
 */
#ifndef COMMON_CLIENT_REDIS_REDIS_ADDRESS_H
#define COMMON_CLIENT_REDIS_REDIS_ADDRESS_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/tls/tls.h"

#define REDIS_ADDRESS_ENDPOINT_BYTES_MAX 300
#define REDIS_ADDRESS_PEERS_BYTES_MAX 2000

/* How redis_connect() finds the server. */
enum redis_lookup {
	REDIS_DIRECT, /* at the endpoint */
	REDIS_SENTINEL, /* the peers know the master of this name */
	REDIS_CLUSTER, /* the peers know the master of this slot */
};

/* A copy of the struct borrows the user and the password. */
struct redis_address {
	/* "host:port" or a path. With a lookup it only names the server. */
	char endpoint[REDIS_ADDRESS_ENDPOINT_BYTES_MAX];
	enum redis_lookup lookup;
	char peers[REDIS_ADDRESS_PEERS_BYTES_MAX]; /* "host:port,host:port" */
	char master_name[100];
	unsigned slot;
	/* NUL-terminated, or empty if the URL has none. */
	struct buffer user;
	struct buffer password;
	int database; /* -1: the URL names none */
	bool is_tls;
	struct tls_files tls; /* borrowed; a URL sets only its use */
};

/* Returns true if the text has one of the schemes. */
bool redis_address_is_url(const char *text);

/* The text of an error (INVALID) does not contain the password. */
enum status redis_address_parse(
    const char *url, struct redis_address *out, struct error *err) MUST_CHECK;

/* Joins a host and a port as servers report them, with brackets for IPv6. */
void redis_endpoint_format(struct slice host, struct slice port,
    char out[REDIS_ADDRESS_ENDPOINT_BYTES_MAX]);

/* Copies the endpoint in a form that can be part of a file name. */
void redis_address_name(const struct redis_address *address,
    char out[REDIS_ADDRESS_ENDPOINT_BYTES_MAX]);

/* Erases the password. A zeroed address is allowed. */
void redis_address_deinit(struct redis_address *address);

#endif
