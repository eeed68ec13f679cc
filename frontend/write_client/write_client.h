/*
 * write_client - the way that a frontend's writes take to the write sink.
 *
 * Groups that are submitted while the loop turns are gathered into a batch;
 * one batch at a time is under way, so that batches grow by themselves under
 * load (gather.h). When the sink is lost, batches stay and are sent again when
 * it is back: the sink knows the writer and the numbers of its batches, so that
 * each is applied once. Clients see a delay and no error, within the bounds
 * below.
 *
 * Results come in the order of submission, each exactly once. They tell the
 * truth about what became of a group: judged by the store (whatever the
 * result), surely not applied, or unknown: sent, and no answer in time. A
 * batch whose outcome is unknown is still sent until it is answered, so that
 * nothing that is submitted later can overtake it.
 *
 * Failure    Every failure is the result of a group. Losing and finding the
 *            sink is logged here.
 * Ownership  Commands are copied; tokens are the owner's, given back with the
 *            result. A group whose client has gone keeps its token all the
 *            same.
 * Threads    All on the loop's thread.
 * Limits     Bytes and time in struct write_client_options; a group fits in a
 *            batch.
 */
#ifndef FRONTEND_WRITE_CLIENT_WRITE_CLIENT_H
#define FRONTEND_WRITE_CLIENT_WRITE_CLIENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/engine/command/command.h"
#include "common/engine/command/reply.h"

struct batch_builder;
struct write_client;
struct write_screen;
struct loop;

enum write_outcome {
	WRITE_EVALUATED, /* by the store: applied, or not, as it says */
	WRITE_NOT_APPLIED, /* surely; it may be tried again */
	WRITE_UNKNOWN, /* applied or not */
};

struct write_result {
	enum write_outcome outcome;
	/* If JUDGED: the first group's, and a copy to take the rest from. */
	struct reply_group group;
	struct reply_cursor commands;
	enum group_result worst; /* of all groups */
	/*
	 * If not: BUSY, NO_SPACE, TIMEOUT, UNAVAILABLE, INVALID, UNKNOWN,
	 * MOVED for a foreign key (common/engine/shard/slot.h), or READ_ONLY.
	 */
	enum status status;
	/*
	 * The cause, borrowed for the length of the call. It never states the
	 * outcome: each protocol derives those words from `outcome`.
	 */
	const char *reason;
};

struct write_client_options {
	const char *path; /* the sink's socket */
	size_t bytes_max; /* of what waits; at least one group is taken */
	uint64_t wait_ms; /* until a result comes at the latest */
	/*
	 * May submit; may not close the client. What the result points to is
	 * borrowed for the length of the call.
	 */
	void (*on_result)(
	    void *context, void *token, const struct write_result *result);
	/* Room is back after write_client_has_room() was false. Or NULL. */
	void (*on_room)(void *context);
	/*
	 * Returns true while disk space is short: then no write that adds
	 * shares a batch with others (common/engine/command/growth.h). Or NULL.
	 */
	bool (*is_short)(void *context);
	const struct write_screen *screen; /* NULL: no write is checked */
	void *context;
};

/* Connects and registers by itself; submitting is possible at once. */
enum status write_client_create(struct loop *loop,
    const struct write_client_options *options, struct write_client **out,
    struct error *err) MUST_CHECK;

/*
 * A second writer, for batches that the sink may keep for a while: the others
 * need not wait for them. No order holds between the two, but that nothing
 * overtakes a batch whose outcome is unknown. Made by the first call, and owned
 * by `client`.
 */
struct write_client *write_client_sibling(struct write_client *client);

/*
 * Where the commands of the next groups go, each of which passes
 * command_check(). The owner adds a group and ends it, or several, then calls
 * write_client_commit(); or he leaves the builder as it was. Nothing else is
 * called on the client in between. Fails with BUSY (no room) and UNAVAILABLE
 * (the sink has been away for too long).
 *
 * Groups that are committed together stay in one batch, so that all are judged
 * or none, and no reader sees only some of them; their results come together.
 * That holds if they are joined (batch_builder_join()). Otherwise the last of
 * them may follow in the next batch.
 */
enum status write_client_begin(struct write_client *client,
    struct batch_builder **out, struct error *err) MUST_CHECK;

/*
 * Has them sent by the end of the turn. Their results will come, never from
 * inside this call. Returns a number for the batch that they are in.
 */
uint32_t write_client_commit(struct write_client *client, void *token);

/* Returns true if no batch up to that number waits for its results. */
bool
write_client_has_answered(const struct write_client *client, uint32_t batch);

/* Returns the number of the batch that takes the next groups. */
uint32_t write_client_next(const struct write_client *client);

/* Returns the last sequence of the last batch whose results were delivered. */
uint64_t write_client_answered_sequence(const struct write_client *client);

/*
 * The builder had no room for a group, which he discarded: the next
 * write_client_begin() gives an empty one.
 */
void write_client_turn(struct write_client *client);

/*
 * Whether half of the room is left: a frontend that stops reading from its
 * clients when it is not will see no BUSY.
 */
bool write_client_has_room(struct write_client *client);

/*
 * Like write_client_has_room(), for the next step of a long job that polls.
 * Busy clients use up the room as soon as it returns, so each time one step
 * may exceed the half.
 */
bool write_client_admit_step(struct write_client *client);

/*
 * Lets the open batch wait up to this long for a group that is about to come. 0
 * ends the wait. A batch waits only once.
 */
void write_client_postpone(struct write_client *client, uint64_t most_ns);

/* Returns the size of the batches that have no results yet. */
size_t write_client_waiting_bytes(const struct write_client *client);

/* Causes an on_room after a batch has its results, once there is room. */
void write_client_await_room(struct write_client *client);

/* Returns about how long a small batch takes: a sync, or a quorum commit. */
uint64_t write_client_commit_ns(const struct write_client *client);

/*
 * Returns how many writes one connection may have pending. Other writers wait
 * for those, so the share exceeds the minimum only where commits are slow.
 */
#define WRITE_SHARE_MIN 4096U
uint32_t write_client_share(const struct write_client *client);

/* While this is on, write_client_begin() does not fail with BUSY. */
void write_client_allow_excess(struct write_client *client, bool allows);

/* Whether groups are taken: the sink is there, or not away for long. */
bool write_client_is_open(const struct write_client *client);

/* No result is due, nor of its sibling. */
bool write_client_is_idle(const struct write_client *client);

/*
 * Returns true if a batch awaits the store, even one that has timed out.
 * *progress changes whenever the store applies a batch, or finally refuses one.
 */
bool
write_client_is_pending(const struct write_client *client, uint64_t *progress);

/* Results that are due do not come any more. NULL is allowed. */
void write_client_close(struct write_client *client);

/* Changes these two options for later writes. */
void write_client_set_limits(
    struct write_client *client, size_t bytes_max, uint64_t wait_ms);

#endif
