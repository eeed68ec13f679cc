/*
 * chosen_store - how this run of kvctl reaches its store. store_rule.h sets it
 * before the verb starts, and the other modules read it.
 */
#ifndef KVCTL_CONNECT_CHOSEN_STORE_H
#define KVCTL_CONNECT_CHOSEN_STORE_H

#include <stdbool.h>

#include "common/os/path.h"

enum endpoint_source {
	ENDPOINT_OF_LOCAL_NODE,
	ENDPOINT_OF_USER, /* the option, the variable or the file */
	ENDPOINT_OF_DEFAULT,
};

struct chosen_store {
	/* With commas between. NULL: the local node's supervisor has it. */
	char *endpoints;
	enum endpoint_source source;
	char origin[PATH_BYTES_MAX]; /* the source, for messages */
	bool is_remote; /* the verb uses the endpoints, and no local socket */
	bool is_service; /* the local node is the service, even beside ./data */
	bool is_provisional; /* no local node was running */
};

extern struct chosen_store chosen_store;

/* Copies both strings. */
void chosen_store_set_endpoints(
    const char *endpoints, enum endpoint_source source, const char *origin);

/* Sets the local node's own endpoint. NULL: it is not known yet. */
void chosen_store_set_local_port(const char *endpoint);

void chosen_store_clear(void);

#endif
