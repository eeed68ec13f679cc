/*
 * isolation - disconnects the Redis clients of a node that has lost the
 * majority.
 *
 * Most clients in Sentinel mode ask for the master again only when their
 * connection ends. So an isolated node closes the connections that it had
 * before, and later ones once they use data. A client that has chosen local
 * reads stays connected. A client with pending writes first gets their results,
 * if these arrive soon, so that it knows which writes were not applied.
 *
 * Subscribers at the Sentinel port are disconnected too, because they would
 * miss the next +switch-master.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_SENTINEL_ISOLATION_H
#define FRONTEND_REDIS_SENTINEL_ISOLATION_H

#include <stdint.h>

struct front;

/* Zeroed at first. */
struct isolation {
	uint64_t since_ms; /* 0: the node is not isolated */
};

/* Call several times a second. */
void isolation_poll(struct isolation *isolation, struct front *front);

#endif
