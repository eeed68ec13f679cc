#include "storaged/archive/archive_read.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/engine/command/bundle.h"
#include "common/engine/journal/journal.h"
#include "common/engine/shard/batch_sequences.h"
#include "storaged/archive/archive_list.h"
#include "storaged/manifest/catalog.h"

/* Where an entry took the place of others: they are gone from there on. */
struct cut {
	uint64_t sequence; /* of the record */
	/*
	 * The lowest index at this cut or, once all are known, at or after it.
	 */
	uint64_t index;
};

struct reading {
	const struct archive_source *source;
	archive_on_batch *on_batch;
	void *context;
	uint64_t sequence; /* of the store, so far */
	/* Of a replicated log: */
	struct cut *cuts; /* owned */
	size_t cut_count;
	size_t next_cut; /* the first cut after the current record */
	uint64_t index; /* of the last entry */
	uint64_t stamp_ms; /* time does not go back there */
	struct bundle bundle;
	struct batch_builder tick;
};

static enum status
on_journal_record(void *context, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	struct reading *reading = context;
	struct batch batch;

	return batch_decode(payload, &batch, err) == STATUS_OK
	    ? reading->on_batch(reading->context, first_sequence, &batch, err)
	    : err->code;
}

static enum status
note_cut(void *context, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	struct reading *reading = context;
	struct archive_entry entry;

	if (reading->source->decode_entry(payload, &entry, err) != STATUS_OK)
		return err->code;
	if (entry.index <= reading->index) {
		reading->cuts = mem_resize(reading->cuts,
		    (reading->cut_count + 1) * sizeof(*reading->cuts));
		reading->cuts[reading->cut_count++] =
		    (struct cut){first_sequence, entry.index};
	}
	reading->index = entry.index;
	return STATUS_OK;
}

static enum status
give(struct reading *reading, const struct batch *batch, struct error *err)
{
	uint64_t first_sequence = reading->sequence + 1;

	reading->sequence += batch_sequences(batch, first_sequence);
	return reading->on_batch(reading->context, first_sequence, batch, err);
}

static enum status
give_entry(struct reading *reading, const struct archive_entry *entry,
    uint64_t applied, struct error *err)
{
	static const struct batch_origin nobody = {0};
	struct bundle *bundle = &reading->bundle;
	struct batch tick;

	bundle->batch_count = 0;
	if (entry->bundle.size > 0) {
		if (bundle_decode(entry->bundle, bundle, err) != STATUS_OK)
			return err->code;
		if (bundle->stamp_ms > reading->stamp_ms)
			reading->stamp_ms = bundle->stamp_ms;
	}
	for (uint32_t i = (uint32_t)applied; i < bundle->batch_count; i++) {
		if (give(reading, &bundle->batches[i], err) != STATUS_OK)
			return err->code;
	}
	batch_builder_reset(&reading->tick);
	return batch_decode(batch_builder_finish(
				&reading->tick, &nobody, reading->stamp_ms),
		   &tick, err) == STATUS_OK
	    ? give(reading, &tick, err)
	    : err->code;
}

static enum status
on_log_record(void *context, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	struct reading *reading = context;
	const struct recovery_point *after = reading->source->after;
	struct archive_entry entry;

	if (reading->source->decode_entry(payload, &entry, err) != STATUS_OK)
		return err->code;
	while (reading->next_cut < reading->cut_count &&
	    reading->cuts[reading->next_cut].sequence <= first_sequence)
		reading->next_cut++;
	if (reading->next_cut < reading->cut_count &&
	    reading->cuts[reading->next_cut].index <= entry.index)
		return STATUS_OK;
	if (after != NULL && entry.index <= after->applied_index)
		return entry.index < after->applied_index ||
			entry.term == after->applied_term
		    ? STATUS_OK
		    : error_set(err, STATUS_INVALID,
			  "the backup is from another log");
	if (entry.index != reading->index + 1 && reading->index > 0)
		return error_set(err, STATUS_CORRUPT,
		    "entries %" PRIu64 " to %" PRIu64
		    " are missing: this node received them in a snapshot from "
		    "another node",
		    reading->index + 1, entry.index - 1);
	reading->index = entry.index;
	return give_entry(reading, &entry,
	    after != NULL && entry.index == after->applied_index + 1
		? after->applied_batches
		: 0,
	    err);
}

/* First it is found out which entries stayed. */
static enum status
read_log(struct reading *reading, const struct journal_options *journal,
    uint64_t after_sequence, struct error *err)
{
	const struct recovery_point *after = reading->source->after;
	struct journal_recovery report;

	if (journal_read(journal, after_sequence, note_cut, reading, &report,
		err) != STATUS_OK &&
	    err->code != STATUS_CORRUPT)
		return err->code;
	for (size_t i = reading->cut_count; i-- > 1;)
		if (reading->cuts[i].index < reading->cuts[i - 1].index)
			reading->cuts[i - 1].index = reading->cuts[i].index;
	reading->index = after == NULL ? 0 : after->applied_index;
	reading->stamp_ms = after == NULL ? 0 : after->clock_ms;
	return journal_read(
	    journal, after_sequence, on_log_record, reading, &report, err);
}

enum status
archive_read(const struct archive_source *source, archive_on_batch *on_batch,
    void *context, struct error *err)
{
	struct reading reading = {
	    .source = source,
	    .on_batch = on_batch,
	    .context = context,
	    .sequence = source->after == NULL ? 0 : source->after->sequence,
	};
	struct journal_recovery report;
	struct archive_origin origin;
	struct journal_options journal = {
	    .fs = file_system_real(),
	    .directory = source->timeline,
	    .store_id = origin.owner,
	};
	enum status status;

	if (archive_origin_read(source->timeline, &origin, err) != STATUS_OK)
		return err->code;
	journal.shard = origin.shard;
	if (memcmp(origin.owner, source->store_id, sizeof(origin.owner)) == 0)
		status = journal_read(&journal,
		    source->after == NULL ? origin.first_sequence - 1
					  : source->after->sequence,
		    on_journal_record, &reading, &report, err);
	else
		status = read_log(
		    &reading, &journal, origin.first_sequence - 1, err);
	mem_free(reading.cuts);
	bundle_deinit(&reading.bundle);
	batch_builder_deinit(&reading.tick);
	return status;
}
