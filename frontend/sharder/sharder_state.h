/*
 * sharder_state - all that the threads of the sharder share.
 *
 * The inbox adds messages. The map keeper publishes the stored rows, and writes
 * the rows that links propose. Each link reads its row, and takes messages.
 * Rows are passed as bytes, because a slot table belongs to one thread.
 *
 * Threads  Any. No function holds the lock during I/O.
 */
#ifndef FRONTEND_SHARDER_SHARDER_STATE_H
#define FRONTEND_SHARDER_SHARDER_STATE_H

#include "common/shard/shard_report.h"
#include "frontend/sharder/message_queue.h"

/* The interval at which rows are refreshed. */
#define SHARDER_POLL_MS 500u

struct file;
struct sharder_state;

/* Zeroed: no row. */
struct stored_row {
	struct buffer bytes;
	uint64_t sequence; /* of the entry; of a proposal: that it replaces */
};

/* Messages that a link has taken. Zeroed: none. */
struct message_batch {
	struct buffer bytes;
	uint64_t count;
};

/* An instance of this shard, as the map of another shard names it. */
struct recorded_instance {
	uint64_t id;
	uint64_t generation;
	unsigned recorded_by; /* the other shard */
};

/* The next tasks of a link. */
struct link_work {
	bool is_wanted; /* false: the link ends */
	bool is_leader; /* this node leads, so the link refreshes the row */
	bool has_messages;
	unsigned own_shard;
	struct shard_set known; /* the shards that have a row, and this one */
	struct stored_row row; /* copied when its sequence differs */
};

struct sharder_state *sharder_state_create(void);
void sharder_state_close(struct sharder_state *state);

/* Ends all waits. Links end when they have sent the remaining messages. */
void sharder_state_stop(struct sharder_state *state);

/* Returns the next time on the monotonic clock at which rows are refreshed. */
uint64_t sharder_state_next_poll_ms(void);

/* -- For the inbox. -- */

void sharder_state_push(
    struct sharder_state *state, const struct shard_message *message);

/* Wakes the links, after one or more messages were pushed. */
void sharder_state_wake(struct sharder_state *state);

/* -- For the map keeper. -- */

/* Sleeps until the next poll. Returns false if the sharder stops. */
bool sharder_state_sleep(struct sharder_state *state);

void sharder_state_set_leader(struct sharder_state *state, bool is_leader);

/* Publishes the rows of the other shards; `own` is 0 if this is not a shard. */
void sharder_state_set_rows(struct sharder_state *state, unsigned own,
    const struct stored_row rows[SHARD_NUMBER_MAX + 1]);

/* Returns the noted instance with the highest generation; zeroed if none. */
struct recorded_instance
sharder_state_latest_instance(struct sharder_state *state);

/* Moves the proposed row of a shard to *out; returns false without one. */
bool sharder_state_take_proposal(
    struct sharder_state *state, unsigned shard, struct stored_row *out);

/*
 * Drops the messages that all links have taken, but keeps those since the
 * previous call: a shard that has just joined has no link yet.
 */
void sharder_state_trim(struct sharder_state *state);

/* -- For the move runner. -- */

/* Takes the file of move_stall.h, or NULL, before any thread has started. */
void
sharder_state_set_stall_file(struct sharder_state *state, struct file *file);

struct file *sharder_state_stall_file(const struct sharder_state *state);

/* Returns true if this node leads a joined shard, and is not stopping. */
bool sharder_state_leads(struct sharder_state *state);

/* Adds the rows of the other shards to a map. */
void sharder_state_copy_map(struct sharder_state *state, struct shard_map *out);

/* -- For links. -- */

/*
 * Updates *work. It first waits until `until_ms`, unless the link must end,
 * or `wakes_for_messages` is set and there are some.
 */
void sharder_state_await(struct sharder_state *state, unsigned shard,
    uint64_t until_ms, bool wakes_for_messages, struct link_work *work);

/*
 * Proposes a row. `sequence` is that of the row which it is based on, or 0 for
 * a shard that was not known.
 */
void sharder_state_propose(struct sharder_state *state,
    const struct shard_info *row, uint64_t sequence);

void sharder_state_note_instance(
    struct sharder_state *state, const struct recorded_instance *instance);

/* Takes the next messages for a shard, which are never handed out again. */
void sharder_state_take_batch(
    struct sharder_state *state, unsigned shard, struct message_batch *out);

/* Frees a batch, and counts its messages as forwarded or as lost. */
void sharder_state_end_batch(struct sharder_state *state,
    struct message_batch *batch, bool is_forwarded);

/* Counts all messages that wait for a shard as lost. */
void sharder_state_drop_messages(struct sharder_state *state, unsigned shard);

#endif
