#include "common/engine/apply/apply.h"

#include <inttypes.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/reply.h"
#include "common/engine/command/stamp.h"
#include "common/engine/lsm/record/entry.h"
#include "common/engine/shard/batch_sequences.h"
#include "common/engine/types/elements.h"
#include "common/engine/apply/evaluate.h"
#include "common/engine/apply/ownership.h"
#include "common/engine/apply/store_format.h"
#include "common/engine/apply/write_set.h"

/* Memory for a reply that is kept from batch to batch. */
#define REPLY_KEEP_BYTES_MAX (1u << 20)

struct apply {
	uint64_t clock_ms;
	bool leaps_back; /* see apply_allow_leaps() */
	struct store_format format;
	struct ownership ownership;
	struct writers *writers; /* owned */
	struct write_set *writes; /* owned; empty between batches */
	struct buffer reply_buffer; /* the last reply */
	/* The last key of all, while a batch writes it. */
	uint8_t last_key[LAST_KEY_BYTES_MAX];
	uint8_t last_value[STORE_FORMAT_VALUE_BYTES];
};

static enum status apply_writes(struct apply *apply, const struct batch *batch,
    uint64_t first_sequence, const struct apply_store *store, uint64_t now_ms,
    struct error *err);
static struct slice registration_reply(struct apply *apply);

struct apply *
apply_create(void)
{
	struct apply *apply = mem_new(sizeof(*apply));

	apply->writers = writers_create();
	apply->writes = write_set_create();
	return apply;
}

void
apply_close(struct apply *apply)
{
	if (apply == NULL)
		return;
	ownership_deinit(&apply->ownership);
	writers_close(apply->writers);
	write_set_close(apply->writes);
	buffer_deinit(&apply->reply_buffer);
	mem_free(apply);
}

/* The verdict on the batch at `now_ms`, and the reply if it has one. */
static struct apply_result
judge(struct apply *apply, const struct batch *batch, uint64_t now_ms)
{
	struct apply_result result = {.verdict = WRITERS_NEW};

	switch (batch->kind) {
	case BATCH_TICK:
		break;
	case BATCH_REGISTRATION:
		if (!writers_is_known(
			apply->writers, batch->origin.writer, now_ms))
			break;
		result.verdict = WRITERS_REPEATED;
		result.reply = registration_reply(apply);
		break;
	case BATCH_WRITES:
		result.verdict = writers_judge(
		    apply->writers, &batch->origin, now_ms, &result.reply);
		break;
	}
	return result;
}

/*
 * The clock goes on, and who is idle by then is forgotten, whatever becomes of
 * the batch: it has its place among all that are applied.
 */
static void
advance(struct apply *apply, uint64_t now_ms)
{
	if (now_ms < apply->clock_ms)
		writers_set_back(apply->writers, now_ms);
	apply->clock_ms = now_ms;
	writers_expire(apply->writers, now_ms);
}

enum status
apply_batch(struct apply *apply, const struct batch *batch,
    uint64_t first_sequence, const struct apply_store *store,
    struct apply_result *out, struct error *err)
{
	static const struct apply_need nothing = {0};
	uint64_t now_ms = apply_time_ms(apply, batch->stamp_ms);

	CHECK(first_sequence > 0);
	*out = judge(apply, batch, now_ms);
	if ((out->verdict != WRITERS_NEW || batch->kind != BATCH_WRITES) &&
	    evaluate_end(store, batch, &nothing, err) != STATUS_OK)
		return err->code;
	if (out->verdict != WRITERS_NEW || batch->kind == BATCH_TICK) {
		advance(apply, now_ms);
		return STATUS_OK;
	}
	if (batch->kind == BATCH_REGISTRATION) {
		advance(apply, now_ms);
		writers_register(apply->writers, batch->origin.writer, now_ms);
		out->reply = registration_reply(apply);
		return STATUS_OK;
	}
	if (apply_writes(apply, batch, first_sequence, store, now_ms, err) !=
	    STATUS_OK) {
		*out = (struct apply_result){.verdict = WRITERS_NEW};
		return err->code;
	}
	advance(apply, now_ms);
	out->reply = buffer_slice(&apply->reply_buffer);
	writers_record(apply->writers, &batch->origin, now_ms, out->reply);
	/* The writers have a copy, and one is enough of a large reply. */
	if (UNLIKELY(out->reply.size > REPLY_KEEP_BYTES_MAX)) {
		buffer_deinit(&apply->reply_buffer);
		CHECK(writers_judge(apply->writers, &batch->origin, now_ms,
			  &out->reply) == WRITERS_REPEATED);
	}
	return STATUS_OK;
}

/*
 * How long the mark is that the first batch of a newer kind chooses: one byte
 * longer than any live key has of it in front, so that no key has to be moved.
 * The last key has most of it, and so says how long it is.
 */
static enum status
find_mark(const struct apply_store *store, uint64_t now_ms, size_t *mark_bytes,
    struct error *err)
{
	uint8_t mark[KEY_MARK_BYTES_MAX];
	struct buffer key = {0};
	enum status status;

	memset(mark, KEY_MARK_BYTE, sizeof(mark));
	*mark_bytes = 1;
	do {
		buffer_clear(&key, SIZE_MAX);
		status = store->find_from(store->context,
		    slice_of(mark, *mark_bytes), SLICE_EMPTY, now_ms, &key,
		    err);
		if (buffer_size(&key) > 0)
			*mark_bytes = key_mark_size(buffer_slice(&key)) + 1;
	} while (status == STATUS_OK && buffer_size(&key) > 0 &&
	    *mark_bytes <= KEY_MARK_BYTES_MAX);
	buffer_deinit(&key);
	return status;
}

static enum status
choose_mark(
    struct apply *apply, const struct evaluation *evaluation, struct error *err)
{
	size_t mark_bytes;
	enum status status =
	    find_mark(evaluation->store, evaluation->now_ms, &mark_bytes, err);

	if (status == STATUS_OK && mark_bytes <= KEY_MARK_BYTES_MAX)
		apply->format.spaces = (struct key_spaces){
		    evaluation->first_sequence, (unsigned)mark_bytes};
	return status;
}

/*
 * Adds the features of the batch to the store permanently, even if its commands
 * fail. The last key records them too.
 */
static enum status
extend_format(
    struct apply *apply, struct evaluation *evaluation, struct error *err)
{
	const struct batch *batch = evaluation->batch;
	struct store_format *format = &apply->format;

	if (format->spaces.mark_bytes == 0 &&
	    choose_mark(apply, evaluation, err) != STATUS_OK)
		return err->code;
	if (format->spaces.mark_bytes == 0)
		return STATUS_OK;
	if ((batch->features & ~format->features & FEATURE_HASHES) != 0)
		memcpy(format->seed, batch->origin.writer, WRITER_ID_BYTES);
	format->features |= batch->features;
	evaluation->last_key = slice_of(apply->last_key,
	    key_spaces_last_key(&format->spaces, apply->last_key));
	evaluation->last_value = store_format_value(format, apply->last_value);
	return STATUS_OK;
}

static enum status
apply_writes(struct apply *apply, const struct batch *batch,
    uint64_t first_sequence, const struct apply_store *store, uint64_t now_ms,
    struct error *err)
{
	struct evaluation evaluation = {
	    .batch = batch,
	    .first_sequence = first_sequence,
	    .now_ms = now_ms,
	    .store = store,
	    .spaces = &apply->format.spaces,
	    .writes = apply->writes,
	};
	struct store_format before = apply->format;
	bool needs_format = (batch->features & ~before.features) != 0;
	enum status status;

	if (UNLIKELY(needs_format) &&
	    extend_format(apply, &evaluation, err) != STATUS_OK)
		return err->code;
	evaluation.rules = features_rules(apply->format.features);
	evaluation.chunks_strings =
	    (apply->format.features & FEATURE_CHUNKED_STRINGS) != 0;
	evaluation.is_apply_v2 =
	    (apply->format.features & FEATURE_APPLY_V2) != 0;
	evaluation.is_apply_v3 =
	    (apply->format.features & FEATURE_APPLY_V3) != 0;
	evaluation.is_apply_v4 =
	    (apply->format.features & FEATURE_APPLY_V4) != 0;
	evaluation.is_apply_v5 =
	    (apply->format.features & FEATURE_APPLY_V5) != 0;
	evaluation.has_v4_limits = evaluation.is_apply_v4;
	evaluation.seed = u64_load(apply->format.seed);
	if (UNLIKELY((apply->format.features & FEATURE_SHARDS) != 0))
		evaluation.ownership = &apply->ownership;
	buffer_clear(&apply->reply_buffer, REPLY_KEEP_BYTES_MAX);
	if (evaluation.ownership != NULL &&
	    ownership_load(&evaluation, err) != STATUS_OK)
		status = err->code;
	else if (batch->reads ||
	    UNLIKELY(needs_format && apply->format.spaces.mark_bytes == 0) ||
	    UNLIKELY(
		batch->range_count > 0 && evaluation.rules > ELEMENTS_RULES) ||
	    (evaluation.ownership != NULL &&
		ownership_needs_steps(&evaluation)))
		status =
		    evaluate_reading(&evaluation, &apply->reply_buffer, err);
	else
		status = evaluate_plain(&evaluation, &apply->reply_buffer, err);
	write_set_reset(apply->writes, 0);
	if (status != STATUS_OK)
		apply->format = before;
	return status;
}

/* A registration changes no key, and its reply is the same each time. */
static struct slice
registration_reply(struct apply *apply)
{
	struct reply_builder builder;

	buffer_clear(&apply->reply_buffer, REPLY_KEEP_BYTES_MAX);
	reply_builder_start(&builder, &apply->reply_buffer, 0, 0, 0);
	return reply_builder_finish(&builder);
}

struct apply_result
apply_judge(struct apply *apply, const struct batch *batch)
{
	return judge(apply, batch, apply->clock_ms);
}

enum status
apply_decode_record(uint64_t first_sequence, uint64_t count,
    struct slice payload, uint64_t sequence, struct batch *out,
    struct error *err)
{
	enum status status = batch_decode(payload, out, err);

	if (status == STATUS_OK &&
	    batch_sequences(out, first_sequence) == count &&
	    first_sequence == sequence + 1)
		return STATUS_OK;
	if (status == STATUS_VERSION)
		return error_wrap(err, "batch");
	/* Its checksum is right: whoever wrote it wrote no batch. */
	return error_set(err, STATUS_CORRUPT,
	    "the record at sequence %" PRIu64
	    " is not a valid batch after sequence %" PRIu64,
	    first_sequence, sequence);
}

void
apply_allow_leaps(struct apply *apply)
{
	apply->leaps_back = true;
}

uint64_t
apply_time_ms(const struct apply *apply, uint64_t stamp_ms)
{
	bool leaps_back =
	    apply->leaps_back && apply->clock_ms > stamp_ms + STAMP_JUMP_MS_MAX;

	return stamp_ms > apply->clock_ms || leaps_back ? stamp_ms
							: apply->clock_ms;
}

uint64_t
apply_clock_ms(const struct apply *apply)
{
	return apply->clock_ms;
}

const struct key_spaces *
apply_spaces(const struct apply *apply)
{
	return &apply->format.spaces;
}

uint32_t
apply_features(const struct apply *apply)
{
	return apply->format.features;
}

uint64_t
apply_shards_sequence(const struct apply *apply)
{
	return apply->ownership.changed_sequence;
}

uint64_t
apply_reassigned_sequence(const struct apply *apply)
{
	return apply->ownership.reassigned_sequence;
}

enum status
apply_find_export(struct apply *apply, const struct apply_store *store,
    uint64_t *sequence, struct error *err)
{
	const struct evaluation evaluation = {.now_ms = apply->clock_ms,
	    .store = store,
	    .spaces = &apply->format.spaces,
	    .writes = apply->writes};

	*sequence = 0;
	return (apply->format.features & FEATURE_SHARDS) != 0
	    ? ownership_find_export(&evaluation, sequence, err)
	    : STATUS_OK;
}

size_t
apply_writer_count(const struct apply *apply)
{
	return writers_count(apply->writers);
}

void
apply_encode(const struct apply *apply, struct buffer *out)
{
	store_format_encode(&apply->format, apply->clock_ms, out);
	writers_encode(apply->writers, out);
}

enum status
apply_decode(struct slice bytes, struct apply **out, struct error *err)
{
	struct slice rest = bytes;
	struct store_format format;
	struct writers *writers;
	struct apply *apply;
	uint64_t clock_ms;

	*out = NULL;
	if (store_format_take(&rest, &format, &clock_ms, err) != STATUS_OK)
		return err->code;
	if (writers_decode(&rest, &writers, err) != STATUS_OK)
		return error_wrap(err, "applied state");
	if (rest.size > 0 || writers_clock_ms(writers) > clock_ms) {
		writers_close(writers);
		return error_set(err, STATUS_CORRUPT,
		    "applied state: %zu trailing bytes, or writers newer than "
		    "its clock",
		    rest.size);
	}
	apply = apply_create();
	writers_close(apply->writers);
	apply->writers = writers;
	apply->clock_ms = clock_ms;
	apply->format = format;
	*out = apply;
	return STATUS_OK;
}
