/*
 * store - the requests of bench_coordination, in each store's own protocol.
 *
 * A request is appended to the client's output. receive() consumes the input,
 * and records the replies and events in the client's public fields.
 *
 * Failure  An error reply, a gap or a malformed message ends the program.
 */
#ifndef TESTS_BENCH_COORDINATION_STORE_H
#define TESTS_BENCH_COORDINATION_STORE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"

/* No run is as long, so a lock is never renewed. */
#define STORE_LOCK_TTL_S 3600

struct store_client {
	int fd;
	int epoll_fd; /* a store may add a second socket, for receive() */
	uint64_t number; /* unique among the clients of all runs; not 0 */
	struct buffer input;
	struct buffer output;
	void *state; /* of the protocol */

	bool is_ready; /* watch() or contend() has completed */
	uint64_t writes; /* acknowledged puts */
	uint64_t events;
	uint64_t token; /* set when the lock is granted; the caller clears it */
};

struct store {
	const char *name;
	void (*open)(struct store_client *client);
	void (*close)(struct store_client *client);
	void (*receive)(struct store_client *client);
	void (*put)(
	    struct store_client *client, struct slice key, struct slice value);
	void (*watch)(struct store_client *client, struct slice prefix);
	/* Prepares for a lock. The name is borrowed until close(). */
	void (*contend)(struct store_client *client, struct slice name);
	void (*lock)(struct store_client *client);
	/* Releases the lock, and at once contends again. */
	void (*pass_lock)(struct store_client *client);
};

extern const struct store store_etcd;
extern const struct store store_kvstore;

#endif
