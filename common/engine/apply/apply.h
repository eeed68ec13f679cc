/*
 * apply - what a batch does to the store, and what is replied.
 *
 * Applying is deterministic: the same batches from the same state give the same
 * writes and the same replies, in recovery and on every replica. Time is the
 * store clock, which follows from the stamps of the batches applied so far,
 * this one included. No clock, no random number and no address has a say.
 *
 * A batch is evaluated whole before anything is written, so that a failure of
 * the store leaves everything as it was, and the batch can be applied again.
 *
 * Failure    Only those of the store: a read that fails, room that cannot be
 *            had. What a batch asks for and cannot get is in its reply.
 * Ownership  The batch and the store are borrowed for the call. A reply is
 *            borrowed until the next call with the same struct apply.
 * Threads    None inside; belongs to the thread that applies.
 */
#ifndef COMMON_ENGINE_APPLY_APPLY_H
#define COMMON_ENGINE_APPLY_APPLY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/apply/apply_store.h"
#include "common/engine/apply/writers.h"

struct batch;
struct key_spaces;

struct apply_result {
	enum writers_verdict verdict; /* NEW: the batch took effect now */
	struct slice reply; /* NEW and REPEATED; empty for a tick */
};

struct apply;

/* A state in which no batch was ever applied. */
struct apply *apply_create(void);
void apply_close(struct apply *apply);

/*
 * Applies the next batch, which starts at `first_sequence`. On OK the store
 * clock has advanced and out->verdict tells whether the batch was applied or
 * refused; a refused one keeps its sequences, but has done nothing else. On
 * failure nothing has changed at all.
 */
enum status apply_batch(struct apply *apply, const struct batch *batch,
    uint64_t first_sequence, const struct apply_store *store,
    struct apply_result *out, struct error *err) MUST_CHECK;

/*
 * What the batch is as things stand, without applying it: an answer to give
 * without writing the batch to the journal. REPEATED, OLD and FORGOTTEN are
 * final; NEW, GAP and UNKNOWN hold only while no other batch waits to be
 * applied.
 */
struct apply_result apply_judge(struct apply *apply, const struct batch *batch);

/*
 * What is applied is the journal of one node, not a replicated log: there a
 * stamp that is earlier by more than STAMP_JUMP_MS_MAX sets the clock back.
 */
void apply_allow_leaps(struct apply *apply);

/*
 * Decodes the batch that a record of the journal holds, from `first_sequence`
 * on and with `count` of them. CORRUPT if it is none that follows `sequence`,
 * VERSION if another release wrote it.
 */
enum status apply_decode_record(uint64_t first_sequence, uint64_t count,
    struct slice payload, uint64_t sequence, struct batch *out,
    struct error *err) MUST_CHECK;

/* The store clock; 0 at first. */
uint64_t apply_clock_ms(const struct apply *apply);

/* What a batch stamped with `stamp_ms` would make of it. */
uint64_t apply_time_ms(const struct apply *apply, uint64_t stamp_ms);

/* Which spaces there are beside that of database 0. Borrowed. */
const struct key_spaces *apply_spaces(const struct apply *apply);

/* Returns the format features that the store has used. */
uint32_t apply_features(const struct apply *apply);

/*
 * Returns the first sequence of the last batch that may have changed the slot
 * table or the map of shards; 0 if this process has applied none.
 */
uint64_t apply_shards_sequence(const struct apply *apply);

/* Likewise for the last batch that may have changed which slots are served. */
uint64_t apply_reassigned_sequence(const struct apply *apply);

/* Finds the sequence of the EXPORT that awaits its ACQUIRE; 0: none. */
enum status
apply_find_export(struct apply *apply, const struct apply_store *store,
    uint64_t *sequence, struct error *err) MUST_CHECK;

/* How many writers are known. */
size_t apply_writer_count(const struct apply *apply);

/*
 * Appends the whole state, store clock, format and writers: what belongs to a
 * recovery point. Equal states give equal bytes.
 */
void apply_encode(const struct apply *apply, struct buffer *out);

/* The state in `bytes`; CORRUPT if they are none, VERSION if a newer one. */
enum status apply_decode(
    struct slice bytes, struct apply **out, struct error *err) MUST_CHECK;

#endif
