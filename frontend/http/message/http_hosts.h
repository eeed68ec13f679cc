/*
 * http_hosts - by which names a node that serves its own host may be asked for.
 *
 * A page of any site can have its name resolve to 127.0.0.1, and a browser
 * then takes the node for a part of that site. What such a page cannot choose
 * is the name in the Host field: it is the site's. So the node answers to IP
 * addresses, "localhost", the host's own name, and the names that it is given.
 *
 * Threads  Immutable once it is made.
 * Limits   A name has up to HTTP_HOST_BYTES_MAX bytes.
 */
#ifndef FRONTEND_HTTP_MESSAGE_HTTP_HOSTS_H
#define FRONTEND_HTTP_MESSAGE_HTTP_HOSTS_H

#include <stdbool.h>

#include "common/base/slice.h"

#define HTTP_HOST_BYTES_MAX 255u

/* What somebody is told who asks for another name. */
#define HTTP_HOSTS_REFUSAL                                                 \
	"this node serves only local clients, under its own name and "     \
	"address; to let a proxy forward another name, add it to 'http:' " \
	"and '  allowed_hosts:' in the configuration file"

struct http_hosts;
struct settings;

/*
 * `names` has commas, blanks or both between its names, and may be empty;
 * `own` is the host's name. Both are copied.
 */
struct http_hosts *http_hosts_create(const char *names, const char *own);

/* By the settings of a worker; NULL where they say that any name will do. */
struct http_hosts *http_hosts_open(const struct settings *settings);

/* NULL is allowed. */
void http_hosts_close(struct http_hosts *hosts);

/* Whether a Host field, with or without a port, names this node. */
bool http_hosts_has(const struct http_hosts *hosts, struct slice field);

#endif
