/*
 * digester - reads digests of ranges out of this node's store, off the loop.
 *
 * A digest is to be of the state behind one entry of the log. A reader holds
 * on to the state that it was refreshed to; so only for the refresh must the
 * store not go on, and that is over in a moment, since most of its files are
 * open from the last time. What takes long is read beside all else.
 *
 *   FREE --asked--> PINNING --refreshed--> READING --read--> FREE
 *
 * Failure    An answer says what is wrong; nothing here ends the process.
 * Ownership  The options' strings are borrowed.
 * Threads    Calls and callbacks on the loop's thread.
 * Limits     One range at a time.
 */
#ifndef REPLICATOR_AUDIT_DIGESTER_H
#define REPLICATOR_AUDIT_DIGESTER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "replicator/audit/range_digest.h"

struct digester;
struct loop;

struct digester_answer {
	uint64_t index;
	/*
	 * OK; CORRUPT or IO: the store is damaged there; UNAVAILABLE: it was
	 * not in that state, or cannot be read.
	 */
	struct error error;
	struct range_digest range; /* if OK; owned by the digester */
};

struct digester_options {
	const char *runtime_directory;
	const char *data_directory;
	/* The state is held, or never will be: the store may go on. */
	void (*on_pinned)(void *context);
	/* After that; borrowed for the call. */
	void (*on_answer)(void *context, const struct digester_answer *answer);
	void *context;
};

struct digester *
digester_create(struct loop *loop, const struct digester_options *options);

/*
 * Begins to read a range in the state behind the entry at `index`, which the
 * store is in, and stays in until on_pinned() or digester_release(). False,
 * and nothing comes of it, while another one is read.
 */
bool digester_ask(struct digester *digester, uint64_t index, struct slice start,
    uint64_t bytes_aim);

/* The store goes on: if the state is not held yet, it is too late. */
void digester_release(struct digester *digester);

/* Waits for what is read, which stops at once. NULL is allowed. */
void digester_close(struct digester *digester);

#endif
