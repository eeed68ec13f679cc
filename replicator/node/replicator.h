/*
 * replicator - one node of a cluster: the consensus of replicator/core on a
 * disk (replicator/log), on a network (replicator/transport) and under a name
 * (replicator/bootstrap).
 *
 * It takes entries and has them committed, and hands out what is committed,
 * by a cursor over its log. What entries mean is not its business; whoever
 * applies them keeps the index up to which it has, and tells it at the start.
 *
 * Durability  A submission that is answered with STATUS_OK is on the disks of
 *             a majority, in the log of every later leader, and will be handed
 *             out on every node, at the same index.
 * Failure     A disk that cannot be trusted any more ends it: on_failure()
 *             tells once, nothing is committed from then on, and the process
 *             is to end.
 * Ownership   All of the options is copied but the peers' certificates' paths,
 *             the file system and the clock, which are borrowed.
 * Threads     All on the loop's thread. Handlers and answers come from the
 *             loop, and none before the call that led to it has returned.
 * Limits      Entries of 1 to LOG_ENTRY_BYTES_MAX bytes.
 */
#ifndef REPLICATOR_NODE_REPLICATOR_H
#define REPLICATOR_NODE_REPLICATOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/space_state.h"
#include "common/base/status.h"
#include "common/os/clock.h"
#include "common/os/file_system.h"
#include "config/peers.h"
#include "replicator/bootstrap/own_data.h"
#include "replicator/keys/key_exchange.h"
#include "replicator/log/configuration.h"
#include "replicator/node/read_barrier.h"
#include "replicator/node/submissions.h"
#include "replicator/protocol/hello.h"
#include "common/tls/tls.h"
#include "replicator/transport/transport.h"

struct loop;
struct replicator;
struct lease_page;

enum replicator_change {
	REPLICATOR_COMMITTED, /* there is something for replicator_next() */
	REPLICATOR_QUORUM, /* quorum_index of the status has grown */
	REPLICATOR_ROLE, /* role, term, leader or is_removed have changed */
};

struct replicator_handlers {
	void (*on_change)(void *context, enum replicator_change change);
	/*
	 * The body of a message that is not this folder's, borrowed for the
	 * call: FETCH, MANAGE, MANAGED, DIGEST or PUBSUB of another member, a
	 * PIECE, or a FORWARD (replicator/protocol/forward.h) that was checked,
	 * to this node as it leads.
	 */
	void (*on_message)(void *context, uint64_t from,
	    enum envelope_kind kind, struct slice body);
	/*
	 * The others' logs, or this node's, begin behind an entry at `index`
	 * that its store lacks: it is to be brought there by other means, until
	 * replicator_skip() tells that it is.
	 */
	void (*on_behind)(void *context, uint64_t index);
	/* It has ended; to be closed, but not from inside a handler. */
	void (*on_failure)(void *context, const struct error *err);
	void *context;
	/*
	 * The majority has other entries than this node: when the store has all
	 * up to `index` in tables, its workers are to be started anew. Comes
	 * again until they are. Or NULL.
	 */
	void (*on_diverged)(void *context, uint64_t index);
	/*
	 * Sees the commands of each entry before the log takes it, and during
	 * the start those after `applied_index`. A failure ends the node. Or
	 * NULL.
	 */
	enum status (*check_entry)(
	    void *context, struct slice commands, struct error *err);
};

struct replicator_options {
	struct file_system *fs;
	const struct clock *clock;
	const char *directory; /* the data directory; exists, durably */
	const char *name; /* the node's */
	const struct peers *peers; /* the others, as far as they are known */
	bool has_members_file; /* so `peers` is expected to become outdated */
	const char *listen; /* "host:port" */
	const char *address; /* where peers reach it */
	/* The addresses for clients, as in struct hello; NULL: none. */
	const char *cluster_address;
	const char *sentinel_address;
	const char *master_address;
	const char *status_address;
	const char *tcp_address;
	const char *http_address;
	bool has_shards_enabled;
	uint64_t instance_id; /* as in struct own_data */
	bool reports_replica; /* as in struct hello */
	uint32_t leader_priority; /* likewise */
	const struct tls_files *tls; /* NULL: no certificates */
	bool is_tls_optional; /* peers may lack certificates */
	bool requires_key; /* see replicator_require_key() */
	struct cluster_settings settings;
	uint64_t applied_index; /* up to there nothing is handed out */
	/*
	 * Up to there who applies may be ahead of the log: it got that from
	 * another member, and not from here.
	 */
	uint64_t adopted_index;
	uint64_t segment_bytes; /* of the log's journal */
	unsigned spares_max;
	uint64_t kept_bytes_max; /* as journal.h has it */
	/*
	 * Of the log, on disk: what stays always, and what may stay while a
	 * member lacks it.
	 */
	uint64_t log_bytes_min;
	uint64_t log_bytes_max;
	uint64_t unapplied_bytes_max; /* of a follower's log; 0: no limit */
	size_t held_bytes_max; /* of the newest entries, in memory */
	size_t pending_bytes_max; /* of submissions that are not answered */
	size_t waiting_bytes_max; /* for the disk, before no more is taken */
	unsigned submit_timeout_ms; /* after which one is answered UNKNOWN */
	unsigned read_timeout_ms; /* after which one is UNAVAILABLE */
	/* Tells readers beside this node of its lease; NULL: there are none. */
	struct lease_page *lease_page;
	struct replicator_handlers handlers;
	/* Puts a network of the tests' in front of the real one; or NULL. */
	struct transport_filter *filter;
};

enum replicator_role {
	REPLICATOR_FORMING, /* in no cluster yet */
	REPLICATOR_FOLLOWER,
	REPLICATOR_CANDIDATE,
	REPLICATOR_LEADER,
};

const char *replicator_role_name(enum replicator_role role);

#define REPLICATOR_SUPERSEDED_TEXT                                      \
	"this node's cluster was replaced by kvctl cluster recover on " \
	"another node; use the new cluster"

struct replicator_status {
	enum replicator_role role;
	uint64_t id;
	uint64_t incarnation; /* new with each start */
	uint8_t cluster_id[CLUSTER_ID_BYTES]; /* zeroes: of none */
	uint64_t term;
	uint64_t leader; /* 0: not known */
	const char *leader_name; /* "" likewise; borrowed until the next turn */
	bool is_leader_up; /* this one, or it can be told something */
	/*
	 * It was a member, and is none any more: it takes no part, and what it
	 * has is of the past.
	 */
	bool is_removed;
	bool is_superseded; /* removed, because a recovered cluster took over */
	/*
	 * Not 0: it takes no part since its disk is an older copy, and up to
	 * here it had acknowledged the log.
	 */
	uint64_t lost_index;
	bool is_changing; /* the newest members in the log may not stay */
	uint64_t first_index;
	uint64_t last_index;
	uint64_t commit_index;
	uint64_t handed_index; /* up to which entries were handed out */
	/*
	 * Up to where as many voters as the settings ask for have on disk
	 * what is committed: where that is more than the majority, what is
	 * behind is not yet to be acknowledged. As far as it is known, from
	 * the leader; it never goes back.
	 */
	uint64_t quorum_index;
	size_t quorum_size;
	size_t configured_quorum_size; /* may exceed the voters; 0: majority */
	bool lacks_voters; /* see replicator_check_voters() */
	size_t pending_bytes; /* of submissions */
	size_t waiting_bytes; /* for the disk */
	bool is_log_full; /* entries wait for space on the disk */
	const struct hello *hello; /* how this server does; borrowed likewise */
	/*
	 * Until when data were written to that were here before there was a
	 * cluster, as far as it is known; else 0.
	 */
	uint64_t written_ms;
};

struct replicator_member {
	const struct server *server; /* borrowed until the next turn */
	uint64_t match_index; /* of self, or known to the leader; else 0 */
	uint64_t lag_bytes; /* of the leader's log, what it lacks; else 0 */
	uint64_t lag_ms; /* the age of the oldest such entry */
	uint64_t store_lag_ms; /* as it reports in its HELLO */
	bool is_self;
	/* What it said of itself; borrowed likewise. Zeroes: nothing yet */
	const struct hello *hello;
	uint32_t features; /* that it is known to support */
	uint64_t incarnation;
	bool is_up; /* this one, or it answers and is who it is taken for */
	bool is_connecting; /* not up yet: the link is, and its HELLO is due */
	bool
	    is_too_old; /* it would be up, but runs a release that is refused */
	bool has_peer; /* there is an address for it, and this is valid: */
	struct transport_peer_status link;
};

/*
 * Returns true if the member lags so little that it can vote or lead. A distant
 * member of a busy cluster always lacks many entries, so they are not counted.
 */
bool replicator_member_is_current(const struct replicator_member *member);

#define STRANGERS_MAX 8

/* A node that is not a member, and contacts the members. */
struct stranger {
	uint64_t id; /* 0: none */
	uint64_t heard_ms;
	uint64_t data; /* as in its HELLO */
	uint64_t written_ms;
	char software[HELLO_SOFTWARE_BYTES_MAX + 1];
	bool was_member; /* false: the node is in no cluster */
	bool is_admitted; /* it has the key; else only an operator may add it */
	bool is_plaintext; /* its release cannot get the key */
	char name[NODE_NAME_BYTES_MAX + 1];
	char address[HELLO_ADDRESS_BYTES_MAX + 1];
};

/* The next entry that is committed. */
struct committed {
	uint64_t index;
	uint64_t term;
	bool has_commands; /* else it concerns the cluster alone */
	struct slice commands; /* borrowed until the next call or turn */
};

/*
 * Opens what is on disk, listens, and takes part from the loop's next turn on.
 * CORRUPT or VERSION for files that are not right; INVALID where the disk is
 * another node's; BUSY where the address is taken.
 */
enum status
replicator_create(struct loop *loop, const struct replicator_options *options,
    struct replicator **out, struct error *err) MUST_CHECK;

/*
 * Answers what was proposed with UNKNOWN, and reads with UNAVAILABLE. Nothing
 * more is asked of it, and not from inside a handler or an answer. NULL is
 * allowed.
 */
void replicator_close(struct replicator *replicator);

/* Announces a planned stop to the peers. Call just before the close. */
void replicator_say_goodbye(struct replicator *replicator);

/* Applies `held_bytes_max`, `pending_bytes_max` and `waiting_bytes_max`. */
void replicator_set_budgets(
    struct replicator *replicator, const struct replicator_options *options);

/*
 * Sets the configured password, which a node must prove to be admitted; empty:
 * none. Call before the loop's next turn, and after each change.
 */
void replicator_set_password(struct replicator *replicator,
    struct slice password, enum password_validity validity);

/* Ends plaintext links, once the previous release cannot be a member. */
void replicator_require_key(struct replicator *replicator);

/*
 * Returns true for a member of a cluster that has had a key from its start, and
 * has no certificates. The previous release cannot use its links.
 */
bool replicator_excludes_previous(const struct replicator *replicator);

/* Follows a changed members file: only the addresses that it lists admit. */
enum status replicator_relist(struct replicator *replicator,
    const struct peers *peers, struct error *err) MUST_CHECK;

#define REPLICATOR_PROPOSE_MAX 16

/*
 * Has entries committed, if this node leads: OK, they are in its log, and each
 * submission is answered later. Else none is, nor ever will be applied, but for
 * UNKNOWN: it may be. INVALID: an entry is too large or empty; BUSY: there is
 * too much at hand; NOT_LEADER.
 */
enum status replicator_propose(struct replicator *replicator,
    struct submission *const *submissions, size_t count) MUST_CHECK;

/*
 * Finds out up to which index a read must see. What is asked in one turn of
 * the loop is asked together, and on any node.
 */
void
replicator_read(struct replicator *replicator, struct read_request *request);

/*
 * Returns the index up to which this node had applied the log before this
 * start. Those entries are handed out again without a leader. Returns 0 if the
 * index is unknown, or if the node is not a member in good order.
 */
uint64_t replicator_recovered_index(const struct replicator *replicator);

/* The next entry that is committed and on this node's disk, if there is one. */
bool replicator_next(struct replicator *replicator, struct committed *out);

/*
 * Hands out from behind `applied_index` on once more, as far as was handed out.
 * What the log does not have any more is on_behind()'s to get; CORRUPT if there
 * is nobody else to get it from.
 */
enum status replicator_rewind(struct replicator *replicator,
    uint64_t applied_index, struct error *err) MUST_CHECK;

/*
 * Who applies the entries has all up to `index`, which were handed out, for
 * good: this node's log may begin behind it.
 */
void replicator_note_durable(struct replicator *replicator, uint64_t index);

/*
 * Where who applies the entries is, at the start: a server that is in no
 * cluster yet may have data that are from before. From then on, the node
 * announces its features.
 */
void replicator_note_store(
    struct replicator *replicator, const struct store_position *place);

/*
 * Whether the log is to go on though nobody writes: a member that has diverged
 * can begin only behind what it has to give up.
 */
bool replicator_is_awaited(const struct replicator *replicator);

/* What the disk allows, as who applies the entries says. */
void
replicator_note_space(struct replicator *replicator, enum space_state space);

/* As entry_log_pause(). */
void replicator_pause_log(struct replicator *replicator, bool is_paused);

/* Announces this node's room for writes that drain a queue. */
void replicator_note_drain_room(struct replicator *replicator, uint64_t bytes);

/* Announces the digests of this node's size limits. */
void replicator_note_limits(
    struct replicator *replicator, struct limit_digests limits);

/* Announces the load of this node's clients. */
void replicator_note_load(
    struct replicator *replicator, const struct client_load *load);

/*
 * How the data are that come of the entries; and, if this node leads, which
 * member is to heal now. All members hear it.
 */
void replicator_note_health(
    struct replicator *replicator, enum store_health health, uint64_t turn);

/* Whether the leader says that this member is to heal now. */
bool replicator_has_turn(struct replicator *replicator);

/*
 * Who applies the entries has got all up to `index`, for good, without them:
 * they are not handed out any more.
 */
void replicator_skip(struct replicator *replicator, uint64_t index);

/* Sends to another member; it may get lost. PUBSUB and PIECE stay in order. */
void replicator_send(struct replicator *replicator, uint64_t to,
    enum envelope_kind kind, struct slice body);

void
replicator_status(struct replicator *replicator, struct replicator_status *out);

/* That of the status. */
uint64_t replicator_quorum_index(const struct replicator *replicator);

/* One of the members in the log, by its place; false behind the last one. */
bool replicator_member(
    struct replicator *replicator, size_t place, struct replicator_member *out);

/* All of them, in that order; returns how many there are. */
size_t replicator_members(struct replicator *replicator,
    struct replicator_member out[CONFIGURATION_SERVERS_MAX]);

/* The same by its id; false if it is no member. */
bool replicator_find_member(
    struct replicator *replicator, uint64_t id, struct replicator_member *out);

/* One that has asked lately, by its place; NULL behind the last one. */
const struct stranger *
replicator_stranger(const struct replicator *replicator, size_t place);

/*
 * The time since 1970 by this node's clock, unless it is off those of the other
 * voters: then by theirs. False: too few of them are known to tell.
 */
bool replicator_wall_ms(const struct replicator *replicator, uint64_t *out);

/*
 * Returns the age of the oldest entry after `applied_index`, or the time
 * without a leader if that is longer. Neither exceeds the time since the start.
 */
uint64_t
replicator_lag_ms(const struct replicator *replicator, uint64_t applied_index);

/* The name of a listed peer; NULL behind the last one. */
const char *replicator_peer(const struct replicator *replicator, size_t peer);

/* What it said last of itself; NULL: it does not answer. Borrowed likewise. */
const struct hello *
replicator_peer_hello(const struct replicator *replicator, size_t peer);

/*
 * Appends what is wrong with a listed peer, of it ("has not answered");
 * nothing if it is well. Returns its kind, for programs: "tls", "silent" if no
 * cause is known, or "other".
 */
const char *replicator_trouble(
    struct replicator *replicator, size_t peer, struct buffer *out);

/*
 * Changes who the members are, if this node leads: the change is in the log.
 * BUSY while another one is under way; INVALID where it is too much at once.
 */
enum status replicator_change(struct replicator *replicator,
    const struct configuration *next, struct error *err) MUST_CHECK;

/* The newest members in the log, committed or not; NULL: in no cluster. */
const struct configuration *
replicator_configuration(const struct replicator *replicator);

/* A member listens at this address, whatever it says itself. */
void replicator_meet(struct replicator *replicator, uint64_t id,
    const char *name, const char *address);

/*
 * Hands leadership to a voter; 0: to the one that does best
 * (transfer_target.h), as a node does by itself where another one leads better.
 * UNAVAILABLE: it does not lead, or is handing over already; CONFLICT: there is
 * no such voter.
 */
enum status replicator_transfer(
    struct replicator *replicator, uint64_t id, struct error *err) MUST_CHECK;

/*
 * Announces how far this node's store is behind. A leader whose lag
 * `holds_writes` of the whole cluster hands over to a voter without one.
 */
void replicator_note_store_lag(
    struct replicator *replicator, uint64_t lag_ms, bool holds_writes);

/* Announces the leader priority 0 from now on. */
void replicator_drop_priority(struct replicator *replicator);

/*
 * Returns NOT_LEADER, with the remedy, if writes are refused because the node
 * is standalone, or its cluster has never had cluster.quorum_size voters.
 */
enum status replicator_check_voters(
    const struct replicator *replicator, struct error *err) MUST_CHECK;

#endif
