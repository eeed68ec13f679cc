/*
 * reads - from when on a read may be answered, in a cluster.
 *
 * A read is answered from this node's own store, once that has applied what
 * the read must see. Up to which index that is, the replicator finds out
 * (READ, common/ipc): one question for all reads that a turn of the loop
 * brings, and one question at a time. Where this node leads and has a lease,
 * it is known without a question (common/ipc/lease_page.h). Each connection
 * keeps the last permit that it was given. It holds for the bytes that had come
 * before the question was asked, and for no later ones: what was acknowledged
 * since then would be missing.
 *
 * Failure    A read that is not permitted in time fails: NOT_LEADER where no
 *            majority can be found, TIMEOUT where this node does not catch up.
 *            So do those that came with it. It is never answered from less.
 * Ownership  A permit is its connection's, and released before that goes.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_CORE_STORE_READS_H
#define FRONTEND_CORE_STORE_READS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/status.h"
#include "common/protocols/binary/consistency.h"

struct clock;
struct lease_voters;
struct loop;
struct reads;
struct view_reader;

/* Borrowed while the reads are open. */
struct reads_options {
	const char *sink; /* the replicator's socket */
	const char *runtime_directory;
	struct view_reader *reader;
	const struct clock *clock;
	enum consistency standard; /* for reads that name none */
	uint64_t wait_ms; /* until a read is answered at the latest */
};

enum read_permit_state {
	READ_NOTHING,
	READ_ASKED,
	READ_GRANTED,
	READ_REFUSED,
};

/*
 * All zeroes but for on_settled: permits nothing. Its fields are private, but
 * `consistency` may be read: what was permitted last.
 */
struct read_permit {
	/* What had to wait may be judged again. */
	void (*on_settled)(struct read_permit *permit);
	enum read_permit_state state;
	enum consistency consistency;
	enum status refusal;
	bool ends_if_isolated;
	uint64_t arrived; /* so many bytes had come */
	uint64_t index; /* to be applied; 0 while it is not known */
	uint64_t number; /* counts what was asked */
	uint64_t due_ms;
	TAILQ_ENTRY(read_permit) link;
};

/* A read, and where its request stands in what its connection has received. */
struct read_wish {
	enum consistency consistency;
	uint64_t end; /* behind its last byte */
	uint64_t arrived; /* behind the last one that has come */
	bool ends_if_isolated; /* it fails as soon as this node is isolated */
};

enum read_verdict {
	READ_GOES, /* where permit->index is applied */
	READ_WAITS, /* until on_settled, or the permit is released */
	READ_FAILS,
};

enum status reads_create(struct loop *loop, const struct reads_options *options,
    struct reads **out, struct error *err) MUST_CHECK;

/*
 * Whether a request may be read. While one waits, no other of its connection
 * is judged; on_settled never comes from inside this call.
 */
enum read_verdict reads_judge(struct reads *reads, struct read_permit *permit,
    const struct read_wish *wish, struct error *err);

/* Returns the node's setting for CONSISTENCY_DEFAULT, else `consistency`. */
enum consistency
reads_resolve(const struct reads *reads, enum consistency consistency);

/* Returns true if a read waits. *progress changes whenever one is permitted. */
bool reads_are_pending(const struct reads *reads, uint64_t *progress);

/* Whether this node leads, as far as it is known here. */
bool reads_leads(struct reads *reads);

/*
 * Returns true if this node is cut off from the majority (lease_page.h). NULL,
 * a node without a cluster, is not.
 */
bool reads_is_isolated(struct reads *reads);

/* By what the cluster's log is told from others; 0: that is not known. */
uint64_t reads_history(struct reads *reads);

/* Returns the cluster's voters; zeroes if they are not known. */
struct lease_voters reads_voters(struct reads *reads);

/* The connection goes. */
void reads_release(struct reads *reads, struct read_permit *permit);

/* NULL is allowed. */
void reads_close(struct reads *reads);

/* Changes these two options for later reads. */
void reads_reconfigure(
    struct reads *reads, enum consistency standard, uint64_t wait_ms);

#endif
