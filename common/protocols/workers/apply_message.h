/*
 * apply_message - the payloads of APPLY and STATE: a replicated log on its way
 * to who applies it, and what came of it. All integers are little-endian.
 *
 * APPLY, the request:
 *
 *     u64  index of the first entry, from 1 on
 *     u32  1: its sender wants the answers; else 0
 *     u32  zero
 *     then at least one entry: u64 term, u32 size, and so many bytes, a
 *     bundle (common/engine/command/bundle.h) or nothing, which moves the index
 *     on
 *
 * and the reply:
 *
 *     u64  index of the last entry that is applied
 *     u64  index of the last one that is in tables: the log may begin behind
 *     u32  how many of the entries were: fewer than there are if the next one
 *          was refused, or if the reply is full: the rest comes once more
 *     u16  status: why the next one was refused; 0 if none was
 *     u8   what the disk allows: 0 all writes, 1 only deletes, 2 only reads
 *     u8   1: tables are known to be damaged; else 0
 *     u32  size, and so many bytes: that refusal as text
 *     then, if answers are wanted, for each of those entries: u32 batches, and
 *     for each batch u16 status, u32 size, and so many bytes: the reply to it,
 *     or, if its status is not OK, why there is none, as text
 *
 * STATE has no request; the reply is the fields of struct apply_state in their
 * order, u64 each, the store id in its place. Two share one: bit 0 is is_live,
 * bits 1-3 are features_version() less 1, and with version 6 the upper half is
 * the set of features.
 *
 * Failure    INVALID for bytes that are not as above.
 * Ownership  What is decoded borrows the bytes.
 * Limits     Those of the messages. A reply that has no room left for the
 *            answer to a batch says UNKNOWN of it.
 */
#ifndef COMMON_PROTOCOLS_WORKERS_APPLY_MESSAGE_H
#define COMMON_PROTOCOLS_WORKERS_APPLY_MESSAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/space_state.h"
#include "common/base/status.h"

#define APPLY_STORE_ID_BYTES 16
#define APPLY_STATE_BYTES 88

struct apply_request {
	uint64_t first_index;
	uint32_t entry_count;
	bool wants_answers;
	struct slice entries; /* encoded */
};

struct apply_entry {
	uint64_t index;
	uint64_t term;
	struct slice bundle; /* or nothing */
};

/* Checks all but what bundles hold. */
enum status apply_request_decode(struct slice bytes, struct apply_request *out,
    struct error *err) MUST_CHECK;

/* Takes the next entry off the front of `request`; false at the end. */
bool apply_request_next(struct apply_request *request, struct apply_entry *out);

/* Begins a request in `out`, which is emptied. */
void apply_request_start(
    struct buffer *out, uint64_t first_index, bool wants_answers);

/* Appends the next entry; false if there is no room for it. */
bool apply_request_add(struct buffer *out, uint64_t term, struct slice bundle);

/* Builds a reply; a plain value. */
struct apply_reply_builder {
	struct buffer answers; /* owned until the end */
	size_t entry_start; /* of the entry under way in it */
	uint32_t batch_count; /* of that */
	uint32_t entry_count;
	bool wants_answers;
};

void apply_reply_start(struct apply_reply_builder *builder, bool wants_answers);

/* No further entry is to be begun. */
bool apply_reply_is_full(const struct apply_reply_builder *builder);

/* The answer to the next batch of the entry. */
void apply_reply_answer(struct apply_reply_builder *builder, enum status status,
    struct slice content);

/* The entry is applied. Of one that is not ended, the last, nothing is said. */
void apply_reply_end_entry(struct apply_reply_builder *builder);

/* How far the log is, behind what was answered. */
struct apply_progress {
	uint64_t applied_index;
	uint64_t durable_index; /* in tables: the log may begin behind it */
	enum space_state space; /* committed entries are applied all the same */
	bool is_damaged; /* tables are, as far as it is known */
};

/* Appends the whole to `out`, and empties the builder. */
void apply_reply_finish(struct apply_reply_builder *builder,
    const struct apply_progress *progress, const struct error *refusal,
    struct buffer *out);

struct apply_reply {
	struct apply_progress progress;
	uint32_t entry_count; /* answered */
	enum status status; /* of the entry behind them; OK: not refused */
	struct slice text; /* why, for people */
	struct slice answers; /* encoded; empty if none were wanted */
};

enum status apply_reply_decode(
    struct slice bytes, struct apply_reply *out, struct error *err) MUST_CHECK;

/*
 * Takes how many answers come for the next entry, then those, one by one.
 * False at the end, or where there are none.
 */
bool apply_reply_next_entry(struct apply_reply *reply, uint32_t *batch_count);
bool apply_reply_next_answer(
    struct apply_reply *reply, enum status *status, struct slice *content);

struct apply_state {
	uint64_t applied_index;
	uint64_t applied_term;
	uint64_t applied_batches; /* of the entry behind it */
	uint64_t durable_index; /* the log may begin behind it */
	uint64_t durable_term;
	uint64_t sequence;
	uint64_t store_clock_ms; /* the last stamp */
	bool is_live; /* readers see all that is applied */
	bool is_new; /* as engine_is_new() says */
	uint32_t features; /* that the store has used */
	uint64_t disk_floor_bytes; /* others are to leave so much free */
	uint8_t store_id[APPLY_STORE_ID_BYTES];
};

void apply_state_encode(
    const struct apply_state *state, uint8_t bytes[APPLY_STATE_BYTES]);
enum status apply_state_decode(
    struct slice bytes, struct apply_state *out, struct error *err) MUST_CHECK;

#endif
