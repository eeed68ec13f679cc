/*
 * lossy_transport - a bad network in front of a transport: what its owner
 * sends is lost, doubled, delayed and overtaken, and peers are cut off.
 *
 * What goes out is all that it touches: two nodes that both have one have a
 * bad network in both directions.
 */
#ifndef TESTS_SUPPORT_TRANSPORT_LOSSY_TRANSPORT_H
#define TESTS_SUPPORT_TRANSPORT_LOSSY_TRANSPORT_H

#include <sys/queue.h>

#include "common/base/rng.h"
#include "replicator/transport/transport.h"

struct loop;

struct lossy_transport_options {
	uint64_t seed;
	unsigned loss_percent;
	unsigned double_percent;
	unsigned delay_max_ms; /* of what is not an answer */
};

/* Holds nothing once the transport is closed. */
struct lossy_transport {
	struct transport_filter filter; /* first: found by it */
	struct lossy_transport_options options;
	struct loop *loop;
	struct rng rng;
	bool is_cut[TRANSPORT_PEERS_MAX]; /* what is sent to the peer is lost */
	uint64_t lost; /* so far */
	bool is_sending; /* itself */
	LIST_HEAD(, delayed) delayed;
};

/* Returns what is to stand in the options of the transport. */
struct transport_filter *lossy_transport_init(struct lossy_transport *lossy,
    struct loop *loop, const struct lossy_transport_options *options);

#endif
