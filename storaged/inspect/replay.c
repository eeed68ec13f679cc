#include "storaged/inspect/replay.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/engine/command/bundle.h"
#include "common/engine/shard/batch_sequences.h"
#include "common/engine/apply/apply.h"
#include "storaged/inspect/data_folder.h"
#include "storaged/manifest/catalog.h"

struct reader {
	const struct replay *replay;
	struct batch_position position; /* of the next batch */
	uint64_t clock_ms;
	uint64_t flushed_batches; /* of the next entry: the tables have them */
	struct bundle bundle;
	struct batch_builder tick;
	struct batch_builder replacement;
};

static enum status
build_replacement(struct batch_builder *builder,
    const struct replay_batch *next, struct batch *out, struct error *err)
{
	const struct batch *batch = next->batch;
	const struct command no_op = {
	    .op = COMMAND_CHECK, .key = slice_of_string("-")};

	if (batch->kind != BATCH_WRITES ||
	    next->sequence_count != batch->command_count + UINT64_C(1))
		return error_set(err, STATUS_INVALID,
		    "batch %" PRIu64 " cannot be skipped, because %s",
		    next->position.sequence,
		    batch->kind == BATCH_WRITES ? "it makes the sequence jump"
						: "it has no writes");
	batch_builder_reset(builder);
	for (uint32_t i = 0; i < batch->command_count; i++) {
		CHECK(batch_builder_add(builder, &no_op));
		batch_builder_end_group(builder);
	}
	return batch_decode(
	    batch_builder_finish(builder, &batch->origin, batch->stamp_ms), out,
	    err);
}

static enum status
deliver_batch(
    struct reader *reader, const struct batch *batch, struct error *err)
{
	const struct replay *replay = reader->replay;
	uint64_t sequence = reader->position.sequence;
	struct replay_batch next = {.batch = batch,
	    .position = reader->position,
	    .sequence_count = batch_sequences(batch, sequence)};
	struct batch replacement;

	if (number_list_has(&replay->folder->skipped, sequence)) {
		if (build_replacement(&reader->replacement, &next, &replacement,
			err) != STATUS_OK)
			return err->code;
		next.skipped = batch;
		next.batch = &replacement;
	}
	reader->position.sequence += next.sequence_count;
	return replay->on_batch(replay->context, &next, err);
}

static enum status
on_record(void *context, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	struct reader *reader = context;
	struct batch batch;

	if (apply_decode_record(first_sequence, count, payload,
		reader->position.sequence - 1, &batch, err) != STATUS_OK)
		return err->code;
	return deliver_batch(reader, &batch, err);
}

/* Assigns the same sequences as storaged/commit/entry.c. */
static enum status
on_log_entry(
    void *context, uint64_t term, struct slice bytes, struct error *err)
{
	static const struct batch_origin no_writer = {0};
	struct reader *reader = context;
	struct bundle *bundle = &reader->bundle;
	struct batch tick;

	reader->position.index++;
	bundle->stamp_ms = 0;
	bundle->batch_count = 0;
	if (bytes.size > 0 && bundle_decode(bytes, bundle, err) != STATUS_OK)
		return err->code;
	/* The clock of a replicated store never goes back. */
	reader->clock_ms = u64_max(reader->clock_ms, bundle->stamp_ms);
	for (uint64_t i = reader->flushed_batches; i < bundle->batch_count;
	     i++) {
		bundle->batches[i].stamp_ms = reader->clock_ms;
		if (deliver_batch(reader, &bundle->batches[i], err) !=
		    STATUS_OK)
			return err->code;
	}
	reader->flushed_batches = 0;
	batch_builder_reset(&reader->tick);
	if (batch_decode(batch_builder_finish(
			     &reader->tick, &no_writer, reader->clock_ms),
		&tick, err) != STATUS_OK)
		return err->code;
	return deliver_batch(reader, &tick, err);
}

static enum status
read_log(struct reader *reader, struct error *err)
{
	const struct recovery_point *point = reader->replay->point;
	const struct data_folder *folder = reader->replay->folder;
	const struct offline_log_request request = {
	    .applied_index = point->applied_index,
	    .applied_term = point->applied_term,
	    .on_entry = on_log_entry,
	    .context = reader,
	};

	/* A manifest that a repair has rebuilt: entries would apply twice. */
	if (folder->files.replicated && point->sequence > 0 &&
	    point->applied_index == 0 && point->applied_batches == 0)
		return error_set(err, STATUS_CORRUPT,
		    "log: the manifest does not record which entries are in "
		    "the tables");
	reader->position.index = point->applied_index;
	reader->flushed_batches = point->applied_batches;
	reader->clock_ms = point->clock_ms;
	return folder->log->read(folder->log->context, &request, err);
}

enum status
replay_run(struct replay *replay, struct error *err)
{
	struct reader reader = {
	    .replay = replay, .position.sequence = replay->point->sequence + 1};
	struct journal_recovery recovery;
	enum status status = journal_read(&replay->folder->journal,
	    replay->point->sequence, on_record, &reader, &recovery, err);

	replay->has_reached_log = status == STATUS_OK;
	if (status == STATUS_OK && replay->folder->log != NULL)
		status = read_log(&reader, err);
	bundle_deinit(&reader.bundle);
	batch_builder_deinit(&reader.tick);
	batch_builder_deinit(&reader.replacement);
	return status;
}
