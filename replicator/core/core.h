/*
 * core - the consensus of one server, as a pure state machine.
 *
 * Events go in (a frame from a peer, a time that has come, something that is
 * now on disk, batches to replicate); what follows from them is done through
 * a table of functions: store, send, apply. libraft decides; this room feeds
 * it as it must be fed, keeps its faults from doing harm (guard.h), and hides
 * it from everyone else.
 *
 * Durability  Nothing is sent while a term or vote is on its way to the disk:
 *             it waits in the core until core_saved(). A follower acknowledges
 *             entries only when core_persisted() has told that they are on
 *             disk.
 * Failure     A refusal (UNAVAILABLE: not the leader; BUSY: a change is under
 *             way; NOT_FOUND, INVALID) changes nothing. Any other status ends
 *             the core: every later call returns it, and the process stops.
 * Ownership   What the host lends and is lent is borrowed for the call.
 * Threads     One thread, the same for all cores of a process.
 * Limits      See configuration.h and log_entry.h.
 */
#ifndef REPLICATOR_CORE_CORE_H
#define REPLICATOR_CORE_CORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "replicator/log/configuration.h"
#include "replicator/log/log_entry.h"
#include "replicator/log/snapshot.h"

struct core;

/* What readers beside this server may rely on. */
struct core_lease {
	uint64_t commit_index; /* as far as anybody may have been told */
	/*
	 * Until then nobody else can lead, so that nothing is committed behind
	 * that index; 0: not known. By the clock of `now_ms` below.
	 */
	uint64_t lease_ms;
};

/* What the core has done for it. All but send() may fail, which ends it. */
struct core_host {
	void *context;

	/*
	 * Has term and vote saved; core_saved() tells when they are durable,
	 * call by call. Nothing that is appended after this may be on disk
	 * before it. Called by core_create(), it returns when they are durable.
	 */
	enum status (*save_vote)(void *context, uint64_t term,
	    uint64_t voted_for, struct error *err);

	/*
	 * Cuts the log in front of `index`, then appends. entry() shows them
	 * at once; core_persisted() tells when they are durable, call by call
	 * in the same order, also those that were cut off meanwhile.
	 */
	enum status (*append)(void *context, uint64_t index,
	    const struct log_entry *entries, size_t count, struct error *err);

	/*
	 * The entry at `index`, which the log has; borrowed until it moves or
	 * the next send(), and by core_create() until the next entry().
	 */
	enum status (*entry)(void *context, uint64_t index,
	    struct log_entry *out, struct error *err);

	/*
	 * Drops the whole log and switches to the snapshot, whose content is
	 * here already; then calls core_installed().
	 */
	enum status (*install)(
	    void *context, const struct snapshot *snapshot, struct error *err);

	/* Everything up to `index` may be applied, and is never taken back. */
	void (*commit)(void *context, uint64_t index);

	/*
	 * Sends, or drops: frames may be lost. Those with `is_behind` come in
	 * order; the others do not wait for them, nor they for the others.
	 */
	void (*send)(
	    void *context, uint64_t to, struct slice frame, bool is_behind);

	/* How many bytes of what was sent to `to` have not left this node. */
	size_t (*waiting)(void *context, uint64_t to);

	/*
	 * The lease has changed. Called before anything is sent or committed
	 * that others could conclude more from. NULL: nobody wants to know.
	 */
	void (*on_lease)(void *context, const struct core_lease *lease);
};

struct core_options {
	uint64_t id; /* random, not 0, never used again */
	const char *name; /* borrowed until the core is closed */
	unsigned election_timeout_ms;
	unsigned heartbeat_ms;
	unsigned install_timeout_ms; /* after which a snapshot is sent again */
	size_t frame_bytes_max; /* of entries, unless a single one is larger */
	uint32_t seed; /* of the election timeouts */
	unsigned guards_off; /* enum guard; 0 but for tests */
};

/* What is on disk; the entries themselves are read through the host. */
struct core_durable {
	uint64_t term; /* 0 in a server that has yet to join */
	uint64_t voted_for;
	struct snapshot snapshot;
	uint64_t first_index; /* of the log: snapshot.index + 1 or before it */
	uint64_t last_index; /* first_index - 1: no entries */
};

enum core_state {
	CORE_FOLLOWER,
	CORE_CANDIDATE,
	CORE_LEADER
};

/* Starts. `now_ms` here and below is monotonic, and never goes back. */
enum status core_create(const struct core_options *options,
    const struct core_host *host, const struct core_durable *durable,
    uint64_t now_ms, struct core **out, struct error *err) MUST_CHECK;

/* NULL is allowed. */
void core_close(struct core *core);

/* When core_timeout() is due next; changes with every call below. */
uint64_t core_deadline_ms(const struct core *core);

/* How often it is to be heard of as it leads, from now on. */
void core_set_heartbeat(struct core *core, unsigned heartbeat_ms);

/* The election timeout counts from now. Call core_timeout() next. */
void core_restart_election_timer(struct core *core, uint64_t now_ms);

enum status
core_timeout(struct core *core, uint64_t now_ms, struct error *err) MUST_CHECK;

/*
 * Takes a frame that `from` sent. One that makes no sense is STATUS_CORRUPT
 * in `rejected` and changes nothing. A frame that installs a snapshot is
 * given only when its content is here: core_frame_installs().
 */
enum status core_receive(struct core *core, uint64_t now_ms, uint64_t from,
    struct slice frame, struct error *rejected, struct error *err) MUST_CHECK;

/*
 * `from` is at something large that this leader has sent it, and cannot answer
 * yet: as good as its answer to a heartbeat.
 */
enum status core_heard(struct core *core, uint64_t now_ms, uint64_t from,
    struct error *err) MUST_CHECK;

/* The oldest save_vote() that was not reported yet is durable. */
void core_saved(struct core *core);

/* The oldest append that was not reported yet is durable. */
enum status core_persisted(
    struct core *core, uint64_t now_ms, struct error *err) MUST_CHECK;

/*
 * Appends an entry of commands for each of `batches`, if this is the leader.
 * They will be committed in this term or never: compare core_term() when
 * `first_index` and those behind it are committed.
 */
enum status
core_propose(struct core *core, uint64_t now_ms, const struct slice *batches,
    size_t count, uint64_t *first_index, struct error *err) MUST_CHECK;

/*
 * Changes who the members are. BUSY while another change, or a voter's
 * knowledge of it, is under way. INVALID: nothing, or too much at once.
 */
enum status core_change(struct core *core, uint64_t now_ms,
    const struct configuration *configuration, struct error *err) MUST_CHECK;

/* Hands leadership to a voter; 0: whoever is best. */
enum status core_transfer(struct core *core, uint64_t now_ms, uint64_t id,
    struct error *err) MUST_CHECK;

/*
 * What a snapshot at `index`, which is applied and which the log has, is made
 * of besides its content: to be made durable before core_snapshot().
 */
enum status core_describe(struct core *core, uint64_t index,
    struct snapshot *out, struct error *err) MUST_CHECK;

/*
 * The snapshot at `index`, which is applied, is durable. Up to `trailing`
 * entries in front of it are kept; core_first_index() says from where on.
 * Nothing is done while a snapshot is being installed.
 */
enum status core_snapshot(struct core *core, uint64_t now_ms, uint64_t index,
    struct slice content, unsigned trailing, struct error *err) MUST_CHECK;

/*
 * Lets a follower know at once how far what it has is committed, if this is the
 * leader: by itself it learns that with the next entries, or a heartbeat.
 */
enum status
core_tell_commit(struct core *core, uint64_t id, struct error *err) MUST_CHECK;

/* What install() began is durable and switched to. */
enum status core_installed(
    struct core *core, uint64_t now_ms, struct error *err) MUST_CHECK;

/* The index of the snapshot that a frame installs; 0 if it does not. */
uint64_t core_frame_installs(struct slice frame);

/*
 * Whether a frame would have its receiver vote, or stand. *last_index is where
 * the log of whom it would vote for ends; UINT64_MAX if it is to stand itself.
 */
bool core_frame_elects(struct slice frame, uint64_t *last_index);

enum core_state core_state(const struct core *core);
uint64_t core_term(const struct core *core);
uint64_t core_leader(const struct core *core); /* 0: not known */
uint64_t core_commit_index(const struct core *core);

/*
 * It leads, and has committed an entry of its own term: before that it does
 * not know what is committed.
 */
bool core_is_ready(const struct core *core);

/* As core_lease has it. */
uint64_t core_lease_ms(const struct core *core);

/* Up to which index the log is on this server's disk, as it was told. */
uint64_t core_stored_index(const struct core *core);
uint64_t core_first_index(const struct core *core);
uint64_t core_last_index(const struct core *core);
bool core_is_installing(const struct core *core);

/* Up to which index a member has the leader's log; 0 where not known. */
uint64_t core_match_index(struct core *core, uint64_t id);

/* The newest configuration in the log, committed or not, and its index. */
const struct configuration *core_configuration(const struct core *core);
uint64_t core_configuration_index(const struct core *core);

#endif
