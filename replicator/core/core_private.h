/*
 * core_private - the state of the core. core.c starts it, steps it and acts on
 * each step, core_send.c sends frames, core_receive.c feeds them to libraft,
 * core_submit.c proposes entries, changes and snapshots, and core_lease.c keeps
 * the leader's lease. Together they exceed the limit of a file.
 */
#ifndef REPLICATOR_CORE_CORE_PRIVATE_H
#define REPLICATOR_CORE_CORE_PRIVATE_H

#include <raft.h>

#include "common/base/buffer.h"
#include "replicator/core/core.h"
#include "replicator/core/guard.h"

/* A configuration and the index of its entry. */
struct dated_configuration {
	uint64_t index;
	struct configuration configuration;
};

/* What was given to append(): `last` goes back when the log is cut. */
struct pending_append {
	uint64_t first;
	uint64_t last;
};

/* An entry's place in the log. */
struct log_point {
	uint64_t index;
	uint64_t term;
};

/* As this leader sends it the log: core_send.c. */
struct follower {
	uint64_t id;
	uint64_t told_index; /* committed, as it was told; that may be lost */
	/* Up to there it was sent; of index 0: libraft is to find out. */
	struct log_point sent;
	uint64_t begin_ms; /* since when that is so, */
	uint64_t begin_index; /* from which entry on, */
	bool is_probe; /* and it may be refused: nothing follows the first */
	/* The same, of what nothing large was in front of. */
	struct log_point firm;
	uint64_t
	    behind_index; /* up to there it went the way of what is large */
	uint64_t said_ms; /* when something last went the other way */
};

/*
 * How long a server that has heard a leader promises at most to vote for no
 * other. It is no setting: one that starts anew has to know what it may have
 * promised before, however it was set then.
 */
#define PROMISE_MS_MAX 500u

/* A server that follows this leader, and until when it votes for no other. */
struct supporter {
	uint64_t id;
	uint64_t until_ms; /* by this server's clock */
};

struct core {
	struct raft raft;
	struct core_options options;
	struct core_host host;
	uint64_t now_ms;
	uint64_t deadline_ms;
	uint64_t fired_ms; /* when core_timeout() was last called */
	uint64_t heard_ms; /* when a leader was last heard of */
	uint64_t heard_term; /* its term */
	uint32_t heard_stamp; /* when it sent that, as it says */
	uint64_t silent_ms; /* no vote before: see guard.h, N */
	uint64_t called_term; /* to stand for which a leader has called */

	uint64_t first_index; /* of the log */
	uint64_t last_index;
	uint64_t stored_index;
	uint64_t commit_index; /* the greatest libraft has told */
	uint64_t term_index; /* where the term of this leader begins */

	/* As the leader: */
	uint64_t led_ms; /* since when */
	bool has_transferred; /* or tried to */
	struct supporter supporters[CONFIGURATION_SERVERS_MAX];
	size_t supporter_count;
	struct core_lease lease; /* as the host was told */

	/* The newest snapshot; its content is owned here. */
	struct snapshot snapshot;
	struct buffer content;
	bool is_installing;
	struct raft_snapshot_metadata installing; /* libraft's, held for it */

	/* Of the log and the snapshot, ascending; at most one uncommitted. */
	struct dated_configuration *configurations;
	size_t configuration_count;
	uint64_t applied_configuration_index;

	/* In the order of append(). */
	struct pending_append *appends;
	size_t append_count;
	size_t append_capacity;

	struct follower followers[CONFIGURATION_SERVERS_MAX];

	/* The entries of the event, of which libraft has no commands. */
	const struct log_entry *given;
	size_t given_count;
	struct log_entry *scratch; /* for what is handed to the host */
	size_t scratch_capacity;
	struct buffer frame;
	unsigned saving_count; /* of save_vote() that were not reported */
	struct buffer held; /* frames until then, each behind its head */
	struct error failure; /* not OK once the core has ended */
};

/*
 * One event to libraft, and all that follows from it. `is_stale`: the event
 * is a message of an older term.
 */
enum status core_step(struct core *core, struct raft_event *event,
    bool is_stale, struct error *err) MUST_CHECK;

/* Sends a message of libraft's, as one frame or more. */
enum status core_send(struct core *core, const struct raft_message *raft,
    bool is_stale, struct error *err) MUST_CHECK;

/* Sends what followers were not sent yet, as far as there is room. */
enum status core_feed_follower(
    struct core *core, uint64_t id, struct error *err) MUST_CHECK;
enum status
core_feed_followers(struct core *core, struct error *err) MUST_CHECK;
/* The same to those without a vote, who get what is committed. */
enum status core_feed_others(struct core *core, struct error *err) MUST_CHECK;

/* Makes libraft find out again what each follower has. */
void core_forget_followers(struct core *core);

/* A follower's answer, which may say what got lost; libraft is next. */
void core_take_result(struct core *core, struct message *message);

/* Has the term and vote that libraft has now saved. */
enum status core_save_vote(struct core *core, uint64_t term, uint64_t voted_for,
    struct error *err) MUST_CHECK;

/* A leader's entries, or its heartbeat, have come; of no term that is over. */
void core_hear(struct core *core, const struct message *message);

/* Says in a frame that is sent when the leader sent it, or what it answers. */
void core_put_stamp(const struct core *core, struct message *message);
void core_take_stamp(struct core *core, const struct message *message);

/*
 * Returns how long ago this leader sent a stamp. A stamp is the lower half of
 * the time, so it must not be compared with a time that may be weeks old.
 */
uint64_t core_stamp_age_ms(const struct core *core, uint32_t stamp);

/* This server leads a new term. */
void core_begin_lead(struct core *core);

/* Tells the host how this server stands, if that has changed. */
void core_renew_lease(struct core *core);

/* Room for `count` entries, until the next call. */
struct log_entry *core_scratch(struct core *core, size_t count);

/* Notes the failure that ends the core and returns it. */
enum status core_fail(struct core *core, struct error *err);

/* Sets the time of an event; fails where the core has ended. */
enum status
core_begin(struct core *core, uint64_t now_ms, struct error *err) MUST_CHECK;

/*
 * Entries in libraft's memory: an array and one chunk for all their bytes, but
 * those of commands: these are found in `given`.
 */
struct raft_entry *
core_raft_entries(const struct log_entry *entries, size_t count);

/* In libraft's memory. */
void core_to_raft(
    const struct configuration *configuration, struct raft_configuration *out);

bool core_has_guard(const struct core *core, enum guard guard);

/* The configuration in force at `index`; NULL if there was none. */
const struct dated_configuration *
core_configuration_at(const struct core *core, uint64_t index);

/* Makes `snapshot` the newest, and forgets what came before it. */
void core_set_snapshot(struct core *core, const struct snapshot *snapshot);

#endif
