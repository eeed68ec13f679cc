/*
 * inbox - delivers another node's pub/sub events in order and at most once,
 * whatever the network does to them.
 *
 * Events that arrive early wait up to INBOX_GAP_MS for the missing ones, which
 * then count as lost. Later arrivals and duplicates are ignored.
 *
 * Threads  Pure.
 * Limits   INBOX_BYTES_MAX are buffered; further events are lost meanwhile.
 */
#ifndef REPLICATOR_PUBSUB_INBOX_H
#define REPLICATOR_PUBSUB_INBOX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "replicator/protocol/pubsub_message.h"

#define INBOX_GAP_MS 2000u
/* A message of the largest size, and 8 MiB of other messages. */
#define INBOX_BYTES_MAX ((size_t)24 << 20)

struct state_coder;

struct inbox {
	uint64_t run; /* of the node that speaks; 0: it has not yet */
	uint64_t previous_run;
	uint64_t messages; /* of that run, that came or are lost */
	uint64_t changes;
	bool has_table; /* no change is missing */
	uint64_t lost; /* messages, ever */
	size_t bytes; /* that wait */
	TAILQ_HEAD(inbox_items, inbox_item) items;
};

enum inbox_turn {
	INBOX_EMPTY,
	INBOX_GAP, /* the next one has not come yet */
	INBOX_READY,
};

void inbox_init(struct inbox *inbox);
void inbox_deinit(struct inbox *inbox);

/*
 * Keeps a copy of EVENTS, or a TABLE. If a later message has overtaken it, the
 * copy gets that message's arrived_ns.
 */
void inbox_add(
    struct inbox *inbox, const struct pubsub_message *message, uint64_t now_ms);

/* If it is READY, *out is next, borrowed until inbox_take(). */
enum inbox_turn inbox_next(
    struct inbox *inbox, uint64_t now_ms, const struct pubsub_message **out);

/* The next one is done with. */
void inbox_take(struct inbox *inbox);

/* Encodes the inbox, or decodes into an empty one. */
void inbox_code(struct inbox *inbox, struct state_coder *coder);

#endif
