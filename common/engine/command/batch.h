/*
 * batch - groups of commands, encoded once and never again.
 *
 * A frontend builds a batch; the same bytes are the IPC message, the record in
 * the journal and the entry in the replicated log. Bytes: FORMAT.md, "Batch".
 *
 * A batch that starts at sequence F has F for itself; its command number i,
 * counted from 0 over the whole batch, has sequence F + 1 + i whether it takes
 * effect or not.
 *
 * Ownership  A decoded batch and its commands borrow the encoded bytes.
 * Threads    None inside; one builder belongs to one thread.
 * Limits     limits.h.
 */
#ifndef COMMON_ENGINE_COMMAND_BATCH_H
#define COMMON_ENGINE_COMMAND_BATCH_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/command/command.h"
#include "common/base/limits.h"

/* Of the bytes before the first command, without a set of features. */
#define BATCH_HEADER_BYTES_MIN 7u
#define BATCH_HEADER_BYTES_MAX 25u

enum batch_kind {
	BATCH_TICK, /* the sink's own: only carries the time */
	BATCH_REGISTRATION, /* makes its writer known */
	BATCH_WRITES, /* at least one group */
};

/* Who sends a batch, and which of his batches it is. */
struct batch_origin {
	uint8_t writer[WRITER_ID_BYTES]; /* all zero: the sink itself */
	uint64_t number; /* from 1 on; 0: a registration */
	/* The writer has the replies up to this number: below `number`. */
	uint64_t answered;
};

/* A decoded and wholly validated batch. */
struct batch {
	enum batch_kind kind;
	uint32_t features; /* the union of command_features() */
	struct batch_origin origin;
	uint64_t stamp_ms;
	uint32_t group_count;
	uint32_t command_count;
	uint32_t range_count; /* DELETE_RANGE commands */
	bool reads; /* some command has to be judged by what the store has */
	bool expires; /* some command sets a deadline */
	bool has_range_check; /* range_check.h */
	size_t data_bytes; /* keys, values, and the bounds of ranges */
	/* Keys and bounds that may get a prefix: not key_is_plain(). */
	uint32_t prefixed_count;
	struct slice bytes; /* the whole encoding */
	struct slice commands; /* the end of it */
};

/*
 * INVALID if any byte is not as FORMAT.md says or a limit is exceeded, VERSION
 * for a version or a feature that this release lacks. On OK iterating needs no
 * further checks.
 */
enum status batch_decode(
    struct slice bytes, struct batch *out, struct error *err) MUST_CHECK;

/* Who sent it; of a batch that was decoded before, commands are not. */
enum status batch_decode_origin(
    struct slice bytes, struct batch_origin *out, struct error *err) MUST_CHECK;

/*
 * Decodes only the first command, without validating it or the others. Returns
 * false if there is none.
 */
bool batch_peek(struct slice bytes, struct command *out);

/* Returns the features that a batch with a valid header announces. */
uint32_t batch_features(struct slice bytes);

/* Sets the time, at most STAMP_MS_MAX, in an encoded batch. */
void batch_set_stamp(uint8_t *bytes, uint64_t stamp_ms);

/* A place between two commands of a decoded batch; a plain value. */
struct batch_cursor {
	const uint8_t *next;
	const uint8_t *end;
};

struct batch_cursor batch_cursor_at_start(const struct batch *batch);

/*
 * Takes the next command; *group_end tells whether its group ends with it.
 * False at the end of the batch.
 */
bool batch_cursor_next(
    struct batch_cursor *cursor, struct command *out, bool *group_end);

/* Commands from here to the end of the group. */
uint32_t batch_cursor_group_size(struct batch_cursor cursor);

/*
 * Returns how many groups, from the one that starts here, form a transaction: 1
 * for a group that is not joined to the next.
 */
uint32_t batch_cursor_transaction_size(struct batch_cursor cursor);

/* A place between two groups of a builder, and what is before it. */
struct batch_mark {
	size_t size; /* of the buffer */
	uint32_t group_count;
	uint32_t command_count;
	uint32_t range_count;
	uint32_t copy_count; /* commands that command_copies() */
	uint32_t features; /* the union of command_features() */
	uint32_t read_count; /* commands that command_reads() */
};

/* Builds batches one after the other in the same memory. Zeroed: empty. */
struct batch_builder {
	struct buffer buffer; /* room for a header, then the commands */
	size_t start; /* of the header in it, once finished */
	struct batch_mark end; /* with the open group */
	struct batch_mark group; /* where that begins */
	uint32_t flags; /* that each command gets beside its own */
	size_t last_offset; /* of the command that was added last */
};

void batch_builder_deinit(struct batch_builder *builder);

/* Drops everything gathered so far. */
void batch_builder_reset(struct batch_builder *builder);

/*
 * Appends a command, which must pass command_check(), to the open group; its
 * bytes are copied. False, and nothing is done, when the batch has no room for
 * it: then discard the group, send the batch and begin the group anew. A group
 * that does not fit in an empty batch is too large for good.
 */
bool batch_builder_add(
    struct batch_builder *builder, const struct command *command) MUST_CHECK;

/* Ends the open group, which has at least one command. */
void batch_builder_end_group(struct batch_builder *builder);

/* Drops the commands of the open group, if any. */
void batch_builder_discard_group(struct batch_builder *builder);

/* Where the next group begins; none is open. */
struct batch_mark batch_builder_mark(const struct batch_builder *builder);

/* Drops the groups behind the mark, and the open one. */
void batch_builder_rewind(
    struct batch_builder *builder, const struct batch_mark *mark);

/*
 * Joins the groups after the mark into a transaction (FORMAT.md), which needs
 * FEATURE_APPLY_V2. Returns false, and changes nothing, if the batch has no
 * room to announce that feature.
 */
bool batch_builder_join(
    struct batch_builder *builder, const struct batch_mark *mark) MUST_CHECK;

/* The commands behind the mark, up to the last group that was ended. */
struct batch_cursor batch_builder_since(
    const struct batch_builder *builder, const struct batch_mark *mark);

/* As batch_builder_add(), but does not validate the command a second time. */
bool batch_builder_add_valid(
    struct batch_builder *builder, const struct command *command) MUST_CHECK;

/* Appends the groups of `batch` from `first` up to, not including, `end`. */
void batch_builder_add_groups(struct batch_builder *builder,
    const struct batch *batch, uint32_t first, uint32_t end);

/*
 * Completes the batch, with no group open; a tick or a registration has no
 * groups. The bytes are borrowed until the next call that changes the builder.
 * It may be completed again, as one of another number or writer.
 */
struct slice batch_builder_finish(struct batch_builder *builder,
    const struct batch_origin *origin, uint64_t stamp_ms);

/* What it was completed to; borrowed alike. */
struct slice batch_builder_bytes(const struct batch_builder *builder);

/* The bytes of the commands gathered so far. */
size_t batch_builder_commands_bytes(const struct batch_builder *builder);

#endif
