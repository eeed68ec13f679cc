/*
 * lease_page - the page by which a node's replicator tells the readers beside
 * it how the node stands in its cluster, so that they need not ask.
 *
 * It lies in the runtime directory as `standing` and stays the same file
 * while replicators come and go; it is gone with the machine's memory, as the
 * views of the store are.
 *
 *     0  magic u64    8  version u32    12  zeroes
 *    64  settled index, commit index, lease, history, refusal, whether all
 *        members read stored cursors, whether the node is isolated, its id
 *        as a voter, the voters, those that are down, the quorum's size: u64
 *        each, atomic, in the machine's own byte order, since the page never
 *        leaves it
 *
 * Why a lease is enough to read by. Until it ends, by the clock that all
 * processes here share, no other node can lead, so nothing is committed that
 * this node's replicator does not know; and it stores how far it has committed
 * before it tells anybody. So whoever loads that index while the lease lasts,
 * after a request has come, knows all that was acknowledged before: a read that
 * shows it all may take its time then, and whoever is stopped in between loses
 * nothing by it. The lease is loaded again behind the index: a replicator that
 * starts anew knows less, and ends the lease before it says so.
 *
 * Failure    A page that is damaged is replaced by lease_page_create(), and
 *            refused by lease_page_open().
 * Ownership  The caller closes what it created or opened.
 * Threads    One process writes. The loads may be made from any thread.
 */
#ifndef COMMON_IPC_LEASE_PAGE_H
#define COMMON_IPC_LEASE_PAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"

struct clock;
struct lease_page;

/* Opens the page in `folder` to write. No lease is given then. */
enum status lease_page_create(
    const char *folder, struct lease_page **out, struct error *err) MUST_CHECK;

/* Opens it to read. STATUS_NOT_FOUND where there is none yet. */
enum status lease_page_open(
    const char *folder, struct lease_page **out, struct error *err) MUST_CHECK;

/* Unmaps; the file stays. NULL is allowed. */
void lease_page_close(struct lease_page *lease_page);

/*
 * An index that a leader had committed since this machine started; 0: none is
 * known yet. What has applied that is as new as it may have been shown before.
 * If no leader was found, it is the index that this node had applied before.
 */
uint64_t lease_page_settled_index(const struct lease_page *lease_page);
void lease_page_settle(struct lease_page *lease_page, uint64_t index);

/*
 * All up to `commit_index` is committed, and until `lease_ms`, by the monotonic
 * clock, nobody else leads; 0: that is not known. Takes effect before it
 * returns.
 */
void lease_page_update(
    struct lease_page *lease_page, uint64_t commit_index, uint64_t lease_ms);

/*
 * By what the log of this node's cluster is told from others: the beginning of
 * the cluster's id; 0: it is in none.
 */
uint64_t lease_page_history(const struct lease_page *lease_page);
void lease_page_set_history(struct lease_page *lease_page, uint64_t history);

/* Why the replicator refuses writes that add. */
enum lease_refusal {
	LEASE_REFUSAL_NONE,
	LEASE_REFUSAL_NO_SPACE, /* disks are short or full */
	LEASE_REFUSAL_NO_LEADER, /* or this node is not a member */
};
enum lease_refusal lease_page_refusal(const struct lease_page *lease_page);
void lease_page_set_refusal(
    struct lease_page *lease_page, enum lease_refusal refusal);

/*
 * With LEASE_REFUSAL_NO_SPACE: the room that a quorum has for writes that drain
 * a queue. This node's own room may be less.
 */
uint64_t lease_page_drain_bytes(const struct lease_page *lease_page);
void lease_page_set_drain_bytes(struct lease_page *lease_page, uint64_t bytes);

/*
 * Whether this node has had no leader for longer than an election takes, and so
 * is cut off from the majority.
 */
bool lease_page_is_isolated(const struct lease_page *lease_page);
void lease_page_set_isolated(struct lease_page *lease_page, bool is_isolated);

/* The voters of the cluster. */
struct lease_voters {
	uint64_t own_id; /* 0: this node is not a voter */
	unsigned count;
	unsigned down_count;
	unsigned quorum_size;
};
struct lease_voters lease_page_voters(const struct lease_page *lease_page);
void lease_page_set_voters(
    struct lease_page *lease_page, const struct lease_voters *voters);

/*
 * The index up to which everything acknowledged so far lies, by the lease; 0
 * where there is none, or it cannot be told.
 */
uint64_t lease_page_leased_index(
    const struct lease_page *lease_page, const struct clock *clock);

#endif
