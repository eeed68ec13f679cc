#include "kvctl/backup/bucket/record_summary.h"

#include "common/engine/command/bundle.h"
#include "replicator/log/entry_record.h"

static struct record_summary
summarize_entry(struct slice payload)
{
	struct record_summary summary = {0};
	struct bundle bundle = {0};
	struct log_entry entry;
	struct error ignored;
	uint64_t index;

	if (entry_record_decode(payload, &index, &entry, &ignored) != STATUS_OK)
		return summary;
	summary.first_position = summary.last_position = index;
	if (log_entry_has_bundle(&entry) &&
	    bundle_decode(entry.data, &bundle, &ignored) == STATUS_OK)
		summary.stamp_ms = bundle.stamp_ms;
	for (uint32_t i = 0; i < bundle.batch_count; i++)
		summary.is_write |= bundle.batches[i].kind == BATCH_WRITES;
	bundle_deinit(&bundle);
	return summary;
}

struct record_summary
record_summarize(const struct segment_record *record, bool is_log)
{
	struct record_summary summary = {
	    .first_position = record->first_sequence,
	    .last_position = record->last_sequence,
	};
	struct error ignored;
	struct batch batch;

	if (is_log)
		return summarize_entry(record->payload);
	if (batch_decode(record->payload, &batch, &ignored) == STATUS_OK) {
		summary.stamp_ms = batch.stamp_ms;
		summary.is_write = batch.kind == BATCH_WRITES;
	}
	return summary;
}

struct record_summary
record_find_last_write(struct slice segment, bool is_log)
{
	struct segment_reader reader;
	struct segment_record record;
	struct record_summary last = {0};

	if (!segment_reader_init(&reader, segment))
		return last;
	while (segment_reader_next(&reader, &record)) {
		struct record_summary summary =
		    record_summarize(&record, is_log);

		if (summary.is_write)
			last = summary;
	}
	return last;
}
