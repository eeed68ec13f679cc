/*
 * bootstrap - how nodes that never met become one cluster, once, as a pure
 * state machine.
 *
 * Nodes that are in no cluster tell each other their names, ids, settings and
 * the nodes that they were told of. When every one of them has said that it
 * is in no cluster either and agrees in all that, the one with the smallest
 * name writes the charter; that decides. Whoever has the charter gives it to
 * the founders that lack it. README.md says why this makes one cluster only.
 * A node that has data takes no part in that: it is asked to found one alone.
 *
 * Durability  A node's id is on disk before anybody hears of it; a charter is
 *             before it is passed on.
 * Failure     A failed save() is returned, and the process ends: what is on
 *             disk is not known.
 * Ownership   What the host lends and is lent is borrowed for the call.
 * Threads     Pure.
 */
#ifndef REPLICATOR_BOOTSTRAP_BOOTSTRAP_H
#define REPLICATOR_BOOTSTRAP_BOOTSTRAP_H

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "config/peers.h"
#include "replicator/bootstrap/own_data.h"
#include "replicator/bootstrap/replica_file.h"
#include "replicator/protocol/envelope.h"
#include "replicator/protocol/hello.h"

/* How often bootstrap_tick() is to be called. */
#define BOOTSTRAP_TICK_MS 250

/* It came over a connection that another node dialed. */
#define BOOTSTRAP_NO_PEER SIZE_MAX

struct bootstrap;

struct bootstrap_host {
	void *context;

	/* Returns when it is durable. */
	enum status (*save)(
	    void *context, const struct replica *replica, struct error *err);

	/* Sends to a peer, by its place in the list; or drops. */
	void (*send)(void *context, size_t peer, enum envelope_kind kind,
	    struct slice body);

	/* Answers what is being received; or drops. */
	void (*answer)(
	    void *context, enum envelope_kind kind, struct slice body);

	/* Random bytes that are nobody else's. */
	void (*draw)(void *context, void *bytes, size_t size);
};

struct bootstrap_options {
	const char *name;
	const struct peers *peers; /* may be empty: a cluster of one */
	const char *address; /* where peers reach this node */
	struct cluster_settings settings;
	uint64_t incarnation; /* what stands in its envelopes; not 0 */
	/* What is here already, if it is in no cluster; NULL: nothing. */
	const struct own_data *data;
};

/*
 * `replica` is what was loaded; one with id 0 if there was no file: then it
 * is saved here. INVALID: the disk is that of a node of another name.
 */
enum status bootstrap_create(const struct bootstrap_options *options,
    const struct bootstrap_host *host, const struct replica *replica,
    struct bootstrap **out, struct error *err) MUST_CHECK;

/* NULL is allowed. */
void bootstrap_close(struct bootstrap *bootstrap);

/* Says HELLO to every peer, also when there is a cluster. */
enum status
bootstrap_tick(struct bootstrap *bootstrap, struct error *err) MUST_CHECK;

/*
 * Who applies the log has found the store at this place. A node with data, or
 * one that is to found a cluster, says nothing of itself before.
 */
void bootstrap_note_store(
    struct bootstrap *bootstrap, const struct store_position *place);

/*
 * What is here besides. Where there is a cluster, only until when what it was
 * founded with was written to, if that was by this process.
 */
const struct own_data *bootstrap_own_data(const struct bootstrap *bootstrap);

/*
 * What this node says in its next HELLOs. Who it is stands there; how it does
 * is for the caller to fill in (from disk_wait_ms on, but for the name).
 */
struct hello *bootstrap_own_hello(struct bootstrap *bootstrap);

/* Says HELLO to every listed peer. */
void bootstrap_greet_peers(struct bootstrap *bootstrap);

/* Says HELLO to a peer that was not listed: send() gets its number as it is. */
void bootstrap_greet(struct bootstrap *bootstrap, size_t peer);

/*
 * Takes a HELLO, CHARTER, ADMIT or REFUSE, whatever cluster its envelope names.
 * `peer`: over whose connection an answer came, or BOOTSTRAP_NO_PEER. Bytes
 * that make no sense are STATUS_CORRUPT in `rejected` and change nothing.
 */
enum status bootstrap_receive(struct bootstrap *bootstrap, size_t peer,
    const struct envelope *envelope, struct slice body, struct error *rejected,
    struct error *err) MUST_CHECK;

/* Who this server is; formed or not. Borrowed until the next call. */
const struct replica *bootstrap_replica(const struct bootstrap *bootstrap);

/* The last HELLO of a peer; NULL before the first. Borrowed likewise. */
const struct hello *
bootstrap_peer(const struct bootstrap *bootstrap, size_t peer);

/*
 * Appends what is wrong with a peer, of it: "has not answered"; nothing if it
 * is well.
 */
void bootstrap_trouble(
    const struct bootstrap *bootstrap, size_t peer, struct buffer *out);

#endif
