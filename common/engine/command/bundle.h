/*
 * bundle - what an entry of the replicated log carries: batches and the time.
 *
 * A leader gathers batches of many writers and gives them one stamp; whoever
 * applies the entry applies them one behind the other. A bundle without
 * batches is a tick. Bytes: FORMAT.md, "Bundle".
 *
 * A leader decodes each batch before it adds it, and a replica decodes the
 * bundle before it applies the first: what is committed must be applied by
 * all, so nothing may get there that cannot be.
 *
 * Ownership  The batches of a decoded bundle borrow the encoded bytes.
 * Threads    None inside; one builder belongs to one thread.
 * Limits     BUNDLE_BATCHES_MAX; of bytes a single batch of any size fits.
 */
#ifndef COMMON_ENGINE_COMMAND_BUNDLE_H
#define COMMON_ENGINE_COMMAND_BUNDLE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/command/batch.h"

/* All sizes are multiples of this. */
#define BUNDLE_UNIT_BYTES 8u
#define BUNDLE_HEADER_BYTES 8u

/* The largest batch, the header and the batch's size, in whole units. */
#define BUNDLE_BYTES_MAX (BATCH_BYTES_MAX + 16u)

#define BUNDLE_BATCHES_MAX 4096u

/* A decoded and wholly validated bundle. Zeroed at first: empty. */
struct bundle {
	uint64_t stamp_ms;
	uint32_t batch_count;
	struct batch *batches;
	size_t capacity; /* of them, kept from one decoding to the next */
};

/*
 * INVALID if any byte is not as FORMAT.md says or a limit is exceeded, VERSION
 * for a version that is not ours; the bundle is empty then.
 */
enum status bundle_decode(
    struct slice bytes, struct bundle *bundle, struct error *err) MUST_CHECK;

void bundle_deinit(struct bundle *bundle);

/*
 * Who sent the batches of a bundle that was decoded before, by whoever applied
 * it: the batches are not decoded again. A plain value.
 */
struct bundle_origins {
	uint64_t stamp_ms;
	struct slice rest;
};

enum status bundle_origins_decode(struct slice bytes,
    struct bundle_origins *out, struct error *err) MUST_CHECK;

/* The sender of the next batch; false at the end of the bundle. */
bool
bundle_origins_next(struct bundle_origins *origins, struct batch_origin *out);

/* Returns the union of the features of the remaining batches. */
uint32_t bundle_origins_features(struct bundle_origins origins);

/* Builds bundles one after the other in the same memory. Zeroed: empty. */
struct bundle_builder {
	struct buffer buffer; /* the header, then batches */
	uint32_t batch_count;
	bool finished;
};

void bundle_builder_deinit(struct bundle_builder *builder);

/* Drops everything gathered so far. */
void bundle_builder_reset(struct bundle_builder *builder);

/*
 * Appends a batch, no tick, that batch_decode() takes; its bytes are copied.
 * False, and nothing is done, when the bundle has no room for it.
 */
bool bundle_builder_add(struct bundle_builder *builder, struct slice batch);

/* Bytes of the bundle if it were finished now. */
size_t bundle_builder_bytes(const struct bundle_builder *builder);

/*
 * Stamps the bundle and each batch in it. The result is borrowed until the
 * next call; after this one only reset or deinit is allowed.
 */
struct slice
bundle_builder_finish(struct bundle_builder *builder, uint64_t stamp_ms);

#endif
