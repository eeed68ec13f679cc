/*
 * sharder_state - all that the threads of the sharder share.
 *
 * The inbox adds messages. The map keeper publishes the stored rows, and writes
 * the rows that links propose. Each link reads its row, and takes messages.
 * Rows are passed as bytes, because a slot table belongs to one thread.
 *
 * Threads  Any. No function holds the lock during I/O.
 */
#ifndef WORKERS_SHARDER_SHARDER_STATE_H
#define WORKERS_SHARDER_SHARDER_STATE_H

#include <pthread.h>

#include "common/engine/shard/move_state.h"
#include "common/engine/shard/shard_report.h"
#include "workers/sharder/message_queue.h"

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

/* What another shard has said, for the owner check. Zeroed: nothing. */
struct shard_answer {
	struct buffer report; /* its map has at most the row for this shard */
	bool is_current; /* the node has a leader, and does not lag */
	/* Of its open import, as in struct fence_witness: */
	struct move_id import_id;
	uint64_t read_sequence;
};

/* The next tasks of a link. */
struct link_work {
	bool is_wanted; /* false: the link ends */
	bool is_leader; /* this node leads, so the link refreshes the row */
	bool is_permitted; /* the link may send more than questions */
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

/* Starts a thread with a small stack. Returns false if it cannot. */
bool sharder_state_start_thread(
    pthread_t *thread, void *(*run)(void *), void *context);

/* -- For the inbox. -- */

void sharder_state_push(
    struct sharder_state *state, const struct shard_message *message);

/* Wakes the links, after one or more messages were pushed. */
void sharder_state_wake(struct sharder_state *state);

/* -- For the map keeper. -- */

/* Ends the map keeper's sleep. */
void sharder_state_wake_keeper(struct sharder_state *state);

/* Sleeps until that time, or a wakeup. Returns false if the sharder stops. */
bool sharder_state_sleep(struct sharder_state *state, uint64_t until_ms);

void sharder_state_set_leader(struct sharder_state *state, bool is_leader);

/* Publishes the rows of the other shards; `own` is 0 if this is not a shard. */
void sharder_state_set_rows(struct sharder_state *state, unsigned own,
    const struct stored_row rows[SHARD_NUMBER_MAX + 1]);

/* If the shard has a new answer, frees *answer and replaces it by that. */
void sharder_state_take_answer(
    struct sharder_state *state, unsigned shard, struct shard_answer *answer);

/* Returns the shards whose last poll found no node with a leader. */
struct shard_set sharder_state_failing(struct sharder_state *state);

/* Lets messages and moves go to a shard. They wait until then. */
void sharder_state_permit(struct sharder_state *state, unsigned shard);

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

bool sharder_state_is_permitted(struct sharder_state *state, unsigned shard);

/* Adds the rows of the other shards to a map. */
void sharder_state_copy_map(struct sharder_state *state, struct shard_map *out);

/* -- For links. -- */

/*
 * Updates *work. It first waits until `until_ms`, unless the link must end,
 * or `wakes_for_messages` is set and there are some that it may send.
 */
void sharder_state_await(struct sharder_state *state, unsigned shard,
    uint64_t until_ms, bool wakes_for_messages, struct link_work *work);

/*
 * Proposes a row. `sequence` is that of the row which it is based on, or 0 for
 * a shard that was not known.
 */
void sharder_state_propose(struct sharder_state *state,
    const struct shard_info *row, uint64_t sequence);

/* Takes what *answer owns, and wakes the map keeper. */
void sharder_state_post_answer(
    struct sharder_state *state, unsigned shard, struct shard_answer *answer);

void sharder_state_set_failing(
    struct sharder_state *state, unsigned shard, bool is_failing);

/* Appends the stored row of this shard, if it has one. */
void
sharder_state_copy_own_row(struct sharder_state *state, struct buffer *out);

/* Takes the next messages for a shard, which are never handed out again. */
void sharder_state_take_batch(
    struct sharder_state *state, unsigned shard, struct message_batch *out);

/* Frees a batch, and counts its messages as forwarded or as lost. */
void sharder_state_end_batch(struct sharder_state *state,
    struct message_batch *batch, bool is_forwarded);

/* Counts all messages that wait for a shard as lost. */
void sharder_state_drop_messages(struct sharder_state *state, unsigned shard);

#endif
