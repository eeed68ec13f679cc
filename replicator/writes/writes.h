/*
 * writes - the writes that this node has been given, until each has its answer:
 * by its frontends and, while it leads, by other nodes.
 *
 * A batch goes into the log through the leader: this node proposes it, or
 * forwards it to the node that leads (FORWARD), again when another leads or
 * nothing was heard of it for a while. A frontend is answered with what this
 * node's own storaged says when it applies an entry that holds the batch, found
 * by writer and number; so it does not matter through whom, or how often, it
 * got into the log. The answer is given once as many nodes have the entry as
 * the settings ask for. Who forwarded a batch answers it itself, likewise.
 *
 * What the disks of the cluster have no room for (admission.h) is refused
 * before that with NO_SPACE, as far as it surely comes for the first time.
 *
 * Contended scripts run before other writes (common/sequencer/sequencer.h).
 *
 * Writes wait until the log has the floor
 * (common/engine/command/format_floor.h). The first use of a feature above it
 * is refused with VERSION until every member is known to support it.
 *
 * Failure    A write that has no answer in time is told NOT_LEADER if it
 *            surely is in no log and never will be, at once where nobody has
 *            led for as long; or TIMEOUT: nobody can tell. Nothing else is
 *            ever said of one that may be in a log.
 * Ownership  A request belongs to its server until it is answered here.
 * Threads    All on the loop's thread.
 * Limits     IPC_REQUESTS_MAX writes of frontends; FORWARDED_MAX of other
 *            nodes, of FORWARDED_BYTES_MAX bytes, or one that is larger: what
 *            is beyond is dropped, and comes again.
 */
#ifndef REPLICATOR_WRITES_WRITES_H
#define REPLICATOR_WRITES_WRITES_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/space_room.h"
#include "common/base/status.h"
#include "common/sequencer/sequencer.h"

#define FORWARDED_MAX 1024
#define FORWARDED_BYTES_MAX ((size_t)128 << 20)

struct batch_origin;
struct clock;
struct ipc_request;
struct lease_page;
struct loop;
struct replicator;
struct writes;

struct writes_options {
	struct replicator *replicator;
	const struct clock *clock;
	uint64_t clock_ms; /* the store's */
	uint32_t features; /* that the store has used */
	uint64_t wait_ms; /* until a write is answered at the latest */
	struct sequencer_options scripts; /* where its workers are */
	struct lease_page *lease_page; /* shows frontends what is refused */
	/* Returns what this node's disk has left. */
	struct space_room (*find_room)(void *context);
	/* Returns the sequence of the fences in this node's store. */
	uint64_t (*find_fences)(void *context);
	/* What is committed is to be applied without delay. */
	void (*on_await)(void *context);
	void *context;
};

struct writes *
writes_create(struct loop *loop, const struct writes_options *options);

/* A batch of a frontend; what is none is refused at once. */
void writes_add(
    struct writes *writes, struct ipc_request *request, struct slice payload);

/* A HOLD (common/protocols/workers/write_hold.h). Only the leader grants it. */
void writes_hold(
    struct writes *writes, struct ipc_request *request, struct slice payload);

/* Batches that another node has forwarded: the body of a FORWARD. */
void writes_receive(struct writes *writes, struct slice body);

/* Role or leader have changed. */
void writes_on_role(struct writes *writes);

/* The quorum's index has grown. */
void writes_on_quorum(struct writes *writes);

/* What storaged says to a batch of the entry at `index`. */
void writes_on_answer(struct writes *writes, uint64_t index,
    const struct batch_origin *origin, enum status status,
    struct slice content);

/*
 * Records that the log is applied up to this time, and used these features.
 * The members are not checked for them again.
 */
void
writes_on_applied(struct writes *writes, uint64_t stamp_ms, uint32_t features);

/* This bundle, from an entry of `term`, was applied. */
void
writes_on_bundle(struct writes *writes, uint64_t term, struct slice bundle);

/* This node's storaged has applied so much of the log. */
void writes_on_index(struct writes *writes, uint64_t index);

/* Changes the number of databases that scripts may write. */
void writes_set_databases(struct writes *writes, unsigned databases);

/* Whether scripts or a hold wait for that. */
bool writes_await_index(const struct writes *writes);

/* Returns true while a leader holds all writes until its store catches up. */
bool writes_await_inherited(const struct writes *writes);

/* Returns the time of the last applied entry; 0 if there is none. */
uint64_t writes_clock_ms(const struct writes *writes);

/* Returns the format features of the applied part of the log. */
uint32_t writes_features(const struct writes *writes);

/* Of some entries that are applied, the answers will not come. */
void writes_on_skipped(struct writes *writes);

/* How many of frontends wait: if any do, storaged's answers are of use. */
size_t writes_count(const struct writes *writes);

/* Answers nothing. Behind the replicator and the server. NULL is allowed. */
void writes_close(struct writes *writes);

#endif
