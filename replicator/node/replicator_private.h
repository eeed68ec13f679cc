/*
 * replicator_private - the state of a node. replicator.c starts, stops and
 * answers, host.c does what the core asks for, network.c keeps the links,
 * contacts.c the addresses, and admission.c the cluster key. members.c,
 * memory.c and releases.c track the members, their disks and their features.
 * leadership.c hands over, divergence.c compares logs, growth.c keeps the
 * quorum of a growing cluster, and supersession.c stops a replaced one.
 * Together they exceed the limit of a file.
 */
#ifndef REPLICATOR_NODE_REPLICATOR_PRIVATE_H
#define REPLICATOR_NODE_REPLICATOR_PRIVATE_H

#include "common/log/log.h"
#include "common/loop/loop.h"
#include "replicator/addresses/address_file.h"
#include "replicator/core/core.h"
#include "replicator/bootstrap/bootstrap.h"
#include "replicator/log/entry_log.h"
#include "replicator/bootstrap/first_log.h"
#include "replicator/node/elections.h"
#include "replicator/node/hint_writer.h"
#include "replicator/node/leader_preference.h"
#include "replicator/node/log_ages.h"
#include "replicator/node/replicator.h"
#include "replicator/protocol/roster.h"
#include "replicator/transport/tcp_transport.h"

/* A node that this one dials, by the transport's number. */
struct contact {
	bool is_used;
	char name[NODE_NAME_BYTES_MAX + 1];
	char listed[HELLO_ADDRESS_BYTES_MAX + 1]; /* "": it was not */
	char heard[HELLO_ADDRESS_BYTES_MAX + 1]; /* where others say it is */
	char reached[HELLO_ADDRESS_BYTES_MAX + 1]; /* where it answered last */
	bool is_at_heard; /* a listed one is dialed there */
	unsigned silent_ticks;
	uint64_t id; /* 0: not known */
	uint64_t roster_index; /* whence that is, unless it is the log */
	uint64_t waits_until_ms; /* for what is committed; see host_tell() */
	uint64_t hello_ms; /* when its last HELLO came; 0: never */
	struct hello hello; /* and what it said; zeroes before that */
	bool is_too_old; /* by that HELLO: nothing else is accepted from it */
	bool has_answered; /* a HELLO of this incarnation */
	uint64_t held_index; /* the greatest that it ever said */
	bool differs; /* its log from this one's: see divergence.c */
	uint64_t compared_index; /* of its hello's `end` */
	uint64_t incarnation;
	struct buffer trouble; /* as it was last logged */
	struct key_taker taker;
	uint64_t keyed_incarnation; /* is known to have this node's key */
};

/* See admission.c. */
struct admission {
	bool has_key;
	bool is_key_saved;
	struct cluster_key key;
	uint64_t next_key_ms; /* when a node without a cluster may change it */
	struct buffer password;
	enum password_validity password_validity;
	struct key_giver giver;
	struct loop_timer *timer; /* runs while there are guest links */
	struct log_limiter refusal_limiter;
	struct log_limiter save_limiter;
};

#define MARKS_KNOWN 4

struct replicator {
	struct loop *loop;
	struct replicator_options options;
	char directory[PATH_BYTES_MAX];
	char name[NODE_NAME_BYTES_MAX + 1];
	uint64_t incarnation;
	struct cluster_settings settings; /* members_settings(), at the tick */
	bool is_growing; /* see growth.c */

	struct transport *transport;
	struct bootstrap *bootstrap;
	struct admission admission;
	struct loop_timer *tick; /* when HELLOs are due */
	struct contact contacts[TRANSPORT_PEERS_MAX];
	struct stranger strangers[STRANGERS_MAX];
	unsigned tick_count;
	struct roster listed; /* by -peers or the members file */
	struct buffer saved_addresses; /* what the file "addresses" has */
	struct server_set takers[FEATURE_COUNT]; /* see releases.c */
	bool knows_releases; /* the file's, too */
	struct log_limiter limiter; /* of frames that make no sense */

	/* Once there is a cluster: */
	struct log_position place;
	struct entry_log *log;
	struct core *core;
	struct hint_writer *hint_writer;
	uint64_t recovered_index; /* committed before this start; 0: unknown */
	struct loop_wake *disk_wake;
	struct loop_timer *alarm; /* the core's, or a submission's */
	bool is_starting; /* the core reads the log */
	uint64_t known_configuration; /* index of the one that peers have */
	struct elections elections;
	uint64_t arriving_bytes; /* transport_receiving(), at the last tick */
	uint64_t disk_pending; /* entry_log_pending(), at the last tick */
	enum space_state store_space; /* as who applies has it */
	uint64_t log_full_ms; /* entries have waited for space since; 0: none */
	uint32_t short_ms; /* for so long it led with less room than another */
	bool holds_writes; /* see replicator_note_store_lag() */
	uint32_t held_ms; /* how long it has done so as the leader */
	uint64_t yield_ms; /* when it may give leadership up again */
	struct log_limiter yield_limiter;
	struct leader_preference preference;
	struct log_ages ages;
	uint64_t leader_index; /* the last that a leader is known to have */
	uint64_t leader_heard_ms; /* when a leader's frame last arrived */

	uint64_t elected_term; /* the last whose leader was logged */
	struct log_slow_limiter failovers;

	uint64_t started_ms;
	uint64_t lost_index; /* see memory_compare(); 0: it has lost nothing */
	struct log_mark marks[MARKS_KNOWN]; /* see divergence.c */
	struct log_mark end; /* likewise, as the next three */
	uint64_t followed_term; /* the leader's behind that */
	uint64_t diverged_index; /* what is up to there is to be given up */
	bool has_begun_anew; /* since then: the store was put aside */
	bool is_removed; /* the others have gone on without it, or are to */
	struct server_set superseded; /* the clusters that are */
	bool is_superseded; /* see supersession.c; implies is_removed */
	bool is_recovering; /* it has the file RECOVERING_NAME */
	bool has_told_removal;
	uint64_t roster_index; /* of the last ROSTER that decided is_removed */

	struct submissions submissions;
	uint64_t judged_index; /* committed when orphans were last judged */
	struct read_barrier barrier;
	uint64_t handed_index;
	uint64_t durable_index; /* up to where nobody here needs the log */
	/*
	 * Up to there the store lacks what the log does not have any more, and
	 * on_behind() was told so; 0: it lacks nothing.
	 */
	uint64_t behind_index;
	uint64_t marked_index; /* of the snapshot being saved; 0: none is */
	/*
	 * The newest frame that installs a snapshot of which the content is
	 * not here yet, and who sent it.
	 */
	struct buffer held_frame;
	uint64_t held_from;
	uint64_t quorum_index; /* committed, and on as many disks as is asked */
	struct loop_task settle; /* what is due at the end of a turn */
	/* As it was last told: */
	enum replicator_role role;
	uint64_t term;
	uint64_t leader;
	uint64_t told_index;

	struct error failure; /* not OK: it has ended */
	bool has_told_failure;
};

uint64_t replicator_now_ms(const struct replicator *replicator);

/* Notes the failure that ends it; to be told at the end of the turn. */
void replicator_fail(struct replicator *replicator, const struct error *err);

/* Has what is due done at the end of the turn. */
void replicator_wake(struct replicator *replicator);

/* There is a cluster, and it is a member. */
bool replicator_takes_part(const struct replicator *replicator);

/* It is no member any more, say the others: it stops taking part. */
void replicator_leave(struct replicator *replicator);

/* A ROSTER lists this node. If the node was removed, it takes part again. */
void replicator_rejoin(struct replicator *replicator);

/* What its disk allows: the store's word, and whether the log has room. */
enum space_state replicator_space(const struct replicator *replicator);

/* How this server does, as it says in its HELLOs. */
const struct hello *replicator_own_hello(const struct replicator *replicator);

/* How this server stands, for its reads; there is a core. */
struct read_barrier_view replicator_view(const struct replicator *replicator);

/* All up to `index` is committed, and on as many disks as is asked for. */
void replicator_note_quorum(struct replicator *replicator, uint64_t index);

/* members.c: of this server's and those that the others are set to. */
struct cluster_settings members_settings(struct replicator *replicator);
/* Samples the end of the log, for the members' lag. Call at each tick. */
void members_tick(struct replicator *replicator);

/* supersession.c: loads the superseded clusters; there is a charter. */
void supersession_recall(struct replicator *replicator);
/* Call at each tick, before the HELLOs. */
void supersession_tick(struct replicator *replicator);
/* Takes the list of another member of this cluster. */
void supersession_on_member(
    struct replicator *replicator, const struct hello *hello);
/* Handles a HELLO from a node of another cluster. */
void supersession_on_outsider(struct replicator *replicator,
    const struct transport_message *message, const struct hello *hello);

/* growth.c: returns true while clients' writes are refused. */
bool growth_lacks_voters(const struct replicator *replicator);
/* On the leader, ends the growth once enough voters are committed. */
enum status
growth_settle(struct replicator *replicator, struct error *err) MUST_CHECK;
/* Handles a QUORUM of the leader. */
void growth_on_quorum(struct replicator *replicator);

/* host.c: opens the log and starts the core; there is a charter. */
enum status
host_start(struct replicator *replicator, struct error *err) MUST_CHECK;
void host_stop(struct replicator *replicator);
/*
 * The leader, if more of a large frame of it has come since the last tick, by
 * which it is taken to be alive; else 0.
 */
uint64_t host_listen(struct replicator *replicator);
/* The core's deadline is due. */
enum status
host_timeout(struct replicator *replicator, struct error *err) MUST_CHECK;
enum status host_receive(struct replicator *replicator, uint64_t from,
    struct slice frame, struct error *err) MUST_CHECK;
/* Takes the frame that was held, once its snapshot's content is here. */
enum status
host_install_held(struct replicator *replicator, struct error *err) MUST_CHECK;
/* Gives up the front of the log, as far as it is needed no more. */
enum status
host_truncate(struct replicator *replicator, struct error *err) MUST_CHECK;
/* `id` has asked for something that it gets when it knows it committed. */
void host_note_waiting(struct replicator *replicator, uint64_t id);
/* Tells those that wait how far the log is committed. */
enum status
host_tell(struct replicator *replicator, struct error *err) MUST_CHECK;

/* memory.c: up to where this server has on disk what is committed. */
uint64_t memory_held(const struct replicator *replicator);
/* The same of another one, as far as it is known here. */
uint64_t memory_of(const struct replicator *replicator, uint64_t id);
/* What is known of the other voters: see elections.h. */
void memory_survey(void *replicator, struct vote_guard *out);
/* An answer tells what this server once had: it may have lost some. */
enum status memory_compare(struct replicator *replicator,
    const struct hello *hello, struct error *err) MUST_CHECK;
/* Returns true if this disk is marked as an older copy. */
bool memory_is_marked(const struct replicator *replicator);
/* Whether it was found at an earlier start. */
void memory_recall(struct replicator *replicator);

/* releases.c: what a server has said of itself, and of others. */
void releases_note(
    struct replicator *replicator, uint64_t id, const struct hello *hello);
/* Records whether the sender of this HELLO runs a release that is too old. */
void releases_admit(struct contact *contact, const struct hello *hello);
/* Returns true if the server's last HELLO named such a release. */
bool releases_refuse(const struct replicator *replicator, uint64_t id);
/*
 * Returns the features that the server is known to support. `hello` is its last
 * HELLO, or zeroes.
 */
uint32_t releases_features(const struct replicator *replicator, uint64_t id,
    const struct hello *hello);
/* Puts them into this node's HELLOs, and into the file "releases". */
void releases_tick(struct replicator *replicator);

/* divergence.c: the log was opened. */
void divergence_begin(struct replicator *replicator);
/* What goes to `index` is appended next. */
void divergence_on_append(struct replicator *replicator, uint64_t index);
/* What another member says of its log, and if it `answers` of this one's. */
enum status
divergence_hear(struct replicator *replicator, struct contact *contact,
    const struct hello *hello, bool answers, struct error *err) MUST_CHECK;
/* Whether the store is to get no more entries, and the log none. */
bool divergence_holds(const struct replicator *replicator);
/* Up to `index` the store has what the majority has others for. */
enum status divergence_note(struct replicator *replicator, uint64_t index,
    struct error *err) MUST_CHECK;
/* Has the node begin anew, and ends that. */
void divergence_tick(struct replicator *replicator);

/* leadership.c: hands over where another node leads better; each tick. */
void leadership_tick(struct replicator *replicator);

/* network.c: loads who this server is, listens and dials. */
enum status
network_start(struct replicator *replicator, struct error *err) MUST_CHECK;
void network_stop(struct replicator *replicator);
/* Tells the others quorum_index; what gets lost is said again by the tick. */
void network_tell_quorum(struct replicator *replicator);
/* The members in the log have changed. */
void network_update(struct replicator *replicator);
/* The member in the log with this id; NULL if there is none. */
const struct server *
network_member(const struct replicator *replicator, uint64_t id);

/* admission.c: loads or makes the key; the node's identity is loaded. */
void admission_start(struct replicator *replicator);
void admission_stop(struct replicator *replicator);
/* Stores the key of a node that is about to store its charter. */
enum status admission_join(struct replicator *replicator,
    const struct replica *replica, struct error *err) MUST_CHECK;
/* Follows the node's state. Call at each tick. */
void admission_update(struct replicator *replicator);
/* The transport's on_guest(), and a KEY. */
void admission_on_guest(void *replicator, size_t peer);
/* A member's HELLO has arrived, and is in its contact. */
void admission_on_hello(
    struct replicator *replicator, const struct transport_message *message);
void admission_on_message(
    struct replicator *replicator, const struct transport_message *message);
/* Returns true if this message may be handled, although it is not trusted. */
bool admission_hears(
    struct replicator *replicator, const struct transport_message *message);
/* key_taker_trouble(); NULL unless the peer's link is a guest's. */
const char *admission_trouble(struct replicator *replicator, size_t peer);

/* contacts.c: by the transport's number; TRANSPORT_PEERS_MAX if none. */
size_t contacts_find(const struct replicator *replicator, uint64_t id);
/* It answers, and is who it is taken for. */
bool contacts_is_up(const struct replicator *replicator, size_t number);
/* `is_behind`: in order with what is large, see transport_send_behind(). */
void contacts_send(struct replicator *replicator, uint64_t to,
    enum envelope_kind kind, struct slice body, bool is_behind);
/* Dials the nodes at the addresses that an operator has listed. */
enum status contacts_list(struct replicator *replicator,
    const struct peers *peers, struct error *err) MUST_CHECK;
/* Where members were reached before this start; after those listed. */
void contacts_recall(struct replicator *replicator);
/* Follows the members in the log. */
void contacts_update(struct replicator *replicator);
/* Take the messages; the second may say that this node was removed. */
void contacts_on_hello(
    struct replicator *replicator, const struct transport_message *message);
void contacts_on_roster(
    struct replicator *replicator, const struct transport_message *message);
void contacts_tick(struct replicator *replicator);
/* Says HELLO to those that are not listed. */
void contacts_greet(struct replicator *replicator);
void contacts_close(struct replicator *replicator);

#endif
