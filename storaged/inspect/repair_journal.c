/* repair_journal - how much of a journal can be kept, and from where. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/codec/checksum.h"
#include "common/codec/name_table.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/features.h"
#include "common/engine/command/key_space.h"
#include "common/engine/journal/journal.h"
#include "common/engine/journal/journal_format.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/os/file.h"
#include "common/os/random.h"
#include "common/engine/shard/batch_sequences.h"
#include "common/store/store_files.h"
#include "common/engine/apply/apply.h"
#include "common/engine/apply/store_format.h"
#include "storaged/inspect/repair_state.h"

#define SEGMENT_BYTES ((uint64_t)16 << 20)

/* Sequences below which others may have been given out without a trace. */
#define SEQUENCES_UNKNOWN (1u << 20)

static struct journal_options
journal_options(const struct repair *repair)
{
	struct journal_options options = repair->folder->journal;

	options.segment_bytes = SEGMENT_BYTES;
	return options;
}

/* The server makes one for a checkpoint, and misses it in any other store. */
static void
judge_missing_journal(struct repair *repair)
{
	const struct catalog *catalog = &repair->catalog;

	repair->journal_begins = true;
	if (!repair->has_manifest)
		repair_say(repair, DB_REPAIR_DOUBT,
		    "there is no journal: if there was one, writes that were "
		    "not yet flushed to a table are lost");
	if (!shard_files_has_journal(catalog))
		return;
	repair_say(repair, DB_REPAIR_DAMAGE, "%s: missing",
	    data_folder_short(
		repair->folder, repair->folder->journal_directory));
	repair->doubts_slots = true;
	repair_say(repair, DB_REPAIR_DO, "start a new journal");
	repair_say(repair, DB_REPAIR_LOSE,
	    "every write after sequence %" PRIu64
	    ", including acknowledged ones",
	    catalog->recovery.sequence);
}

enum status
repair_read_journal(struct repair *repair, struct error *err)
{
	struct journal_options options = journal_options(repair);
	struct journal_recovery recovery;
	uint64_t after = repair->catalog.recovery.sequence;
	char missing[PATH_BYTES_MAX];
	size_t count;

	repair->kept.last_sequence = after;
	if (!repair->folder->files.replicated &&
	    journal_check(&options, after, &count, missing,
		&repair->journal_damage) == STATUS_OK &&
	    count == 0 && missing[0] == '\0') {
		judge_missing_journal(repair);
		return STATUS_OK;
	}
	repair->journal_is_damaged =
	    journal_read(&options, after, data_folder_on_record, &repair->kept,
		&recovery, &repair->journal_damage) != STATUS_OK;
	if (!repair->journal_is_damaged)
		return STATUS_OK;
	if (data_folder_is_obstacle(&repair->journal_damage, err))
		return err->code;
	repair->doubts_slots = true;
	repair_say(repair, DB_REPAIR_DAMAGE, "%s", repair->journal_damage.text);
	repair_say(repair, DB_REPAIR_DO,
	    "keep the journal's %" PRIu64 " records up to sequence %" PRIu64,
	    recovery.record_count, repair->kept.last_sequence);
	repair_say(repair, DB_REPAIR_LOSE,
	    "every write after sequence %" PRIu64
	    ", including acknowledged ones",
	    repair->kept.last_sequence);
	return STATUS_OK;
}

struct copying {
	struct repair *repair;
	struct journal *journal;
	uint64_t last;
};

static enum status
on_copied(void *context, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	struct copying *copying = context;

	/* Not beyond what was judged to be good. */
	if (copying->last >= copying->repair->kept.last_sequence)
		return error_set(err, STATUS_SHUTDOWN, "enough");
	copying->last = first_sequence + count - 1;
	return journal_append(
	    copying->journal, first_sequence, count, payload, err);
}

static enum status
no_record(void *context, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	return error_set(err, STATUS_CONFLICT,
	    "the new journal already has a record, with sequence %" PRIu64,
	    first_sequence);
}

static enum status
move_segment(void *context, const char *name, struct error *err)
{
	struct repair *repair = context;
	char path[PATH_BYTES_MAX];

	path_join(path, repair->folder->journal_directory, name);
	return repair_move_away(repair, path, err);
}

enum status
repair_begin_journal(struct repair *repair, struct error *err)
{
	struct journal_options options = journal_options(repair);
	struct journal_recovery recovery;
	struct journal *journal;

	if (journal_open(&options, repair->catalog.recovery.sequence, no_record,
		NULL, &recovery, &journal, err) != STATUS_OK)
		return error_wrap(err, "new journal");
	journal_close(journal);
	return STATUS_OK;
}

/* Appends the kept records of the old journal to a new one. */
static enum status
copy_records(struct repair *repair, const char *old, struct error *err)
{
	struct journal_options to = journal_options(repair);
	struct journal_options from = to;
	struct copying copying = {
	    .repair = repair, .last = repair->catalog.recovery.sequence};
	struct journal_recovery recovery;
	struct error ended;
	enum status status;

	from.directory = old;
	status = journal_open(&to, copying.last, no_record, NULL, &recovery,
	    &copying.journal, err);
	if (status != STATUS_OK)
		return status;
	/* It ends where it ended before: that is the damage. */
	(void)!journal_read(
	    &from, copying.last, on_copied, &copying, &recovery, &ended);
	if (copying.last != repair->kept.last_sequence)
		status = error_set(err, STATUS_CORRUPT,
		    "copied up to sequence %" PRIu64 " of %" PRIu64 ": %s",
		    copying.last, repair->kept.last_sequence, ended.text);
	if (status == STATUS_OK)
		status = journal_commit(copying.journal, true, err);
	journal_close(copying.journal);
	return status;
}

enum status
repair_rewrite_journal(struct repair *repair, struct error *err)
{
	const char *directory = repair->folder->journal_directory;
	char old[PATH_BYTES_MAX];

	if (directory_list(directory, move_segment, repair, err) != STATUS_OK ||
	    directory_sync(file_system_real(), directory, err) != STATUS_OK)
		return err->code;
	/* Only moving has given the folder its name. */
	path_join(old, repair->lost_folder,
	    data_folder_short(repair->folder, directory));
	if (copy_records(repair, old, err) != STATUS_OK)
		return error_wrap(err, "new journal");
	return STATUS_OK;
}

static enum status
append_batch(struct journal *journal, struct slice bytes, struct error *err)
{
	uint64_t first_sequence = journal_last_sequence(journal) + 1;
	struct batch batch;

	if (batch_decode(bytes, &batch, err) != STATUS_OK)
		return err->code;
	return journal_append(journal, first_sequence,
	    batch_sequences(&batch, first_sequence), bytes, err);
}

/* The command needs a writer, which first registers. */
static enum status
append_as_new_writer(struct journal *journal, const struct command *command,
    uint64_t stamp_ms, struct error *err)
{
	struct batch_builder builder = {0};
	struct batch_origin origin = {0};
	enum status status;

	random_fill(origin.writer, sizeof(origin.writer));
	status = append_batch(
	    journal, batch_builder_finish(&builder, &origin, stamp_ms), err);
	batch_builder_reset(&builder);
	CHECK(batch_builder_add(&builder, command));
	batch_builder_end_group(&builder);
	origin.number = 1;
	if (status == STATUS_OK)
		status = append_batch(journal,
		    batch_builder_finish(&builder, &origin, stamp_ms), err);
	batch_builder_deinit(&builder);
	return status;
}

enum status
repair_append_command(struct repair *repair, const struct command *command,
    uint64_t stamp_ms, struct error *err)
{
	struct journal_options options = journal_options(repair);
	struct records_read read = {
	    .last_sequence = repair->catalog.recovery.sequence};
	struct journal_recovery recovery;
	struct journal *journal;
	enum status status;

	if (journal_open(&options, read.last_sequence, data_folder_on_record,
		&read, &recovery, &journal, err) != STATUS_OK)
		return err->code;
	status = append_as_new_writer(journal, command, stamp_ms, err);
	if (status == STATUS_OK)
		status = journal_commit(journal, true, err);
	journal_close(journal);
	return status;
}

/* What the journal says about the time before it. */
struct survey {
	uint64_t after; /* looked for from here on */
	bool any; /* record was seen */
	uint64_t point; /* the end of the batch that the tables end in */
	uint64_t clock_ms;
	struct name_table writers; /* by their ids, as they came */
};

struct survey_writer {
	struct named named;
	uint64_t last; /* applied before the point */
};

/*
 * The first batch behind the point of a writer says how far he was. One that
 * is just registering is nobody yet.
 */
static void
note_writer(struct survey *survey, const struct batch *batch)
{
	struct slice id = slice_of(batch->origin.writer, WRITER_ID_BYTES);
	struct survey_writer *writer;

	if (batch->kind == BATCH_TICK ||
	    name_table_find(&survey->writers, 0, id) != NULL)
		return;
	writer = name_table_add(&survey->writers, 0, id, sizeof(*writer));
	/* UINT64_MAX: registers here, so it is not to be made known. */
	writer->last = batch->kind == BATCH_REGISTRATION
	    ? UINT64_MAX
	    : batch->origin.number - 1;
}

static enum status
on_surveyed(void *context, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	struct survey *survey = context;
	struct batch batch;

	if (batch_decode(payload, &batch, err) != STATUS_OK)
		return err->code;
	if (!survey->any) {
		survey->any = true;
		survey->clock_ms = batch.stamp_ms;
		survey->point = first_sequence - 1;
		/* A batch lies in one memtable: this one is in the tables. */
		if (first_sequence <= survey->after) {
			survey->point = first_sequence + count - 1;
			return STATUS_OK;
		}
	}
	note_writer(survey, &batch);
	return STATUS_OK;
}

/* The least that an intact segment begins with; UINT64_MAX: there is none. */
static enum status
find_first_sequence(
    const char *journal, uint64_t *first_sequence, struct error *err)
{
	struct number_list segments;

	*first_sequence = UINT64_MAX;
	if (store_files_read(journal, STORE_SEGMENT, &segments, err) !=
	    STATUS_OK)
		return err->code;
	for (size_t i = 0; i < segments.count; i++) {
		struct journal_segment_header header;
		char path[PATH_BYTES_MAX];

		store_file_path(
		    path, journal, STORE_SEGMENT, segments.numbers[i]);
		if (data_folder_read_segment(path, &header) &&
		    header.first_sequence < *first_sequence)
			*first_sequence = header.first_sequence;
	}
	number_list_deinit(&segments);
	return STATUS_OK;
}

/* The state of applying as FORMAT.md, "Applied state", has it. */
static void
encode_state(const struct survey *survey, const struct store_format *format,
    struct buffer *out)
{
	size_t place;
	uint32_t count = 0;

	store_format_encode(format, survey->clock_ms, out);
	place = buffer_size(out);
	u32_append(out, 0);
	for (size_t i = 0; i < survey->writers.count; i++) {
		const struct survey_writer *writer = survey->writers.all[i];

		if (writer->last == UINT64_MAX)
			continue;
		count++;
		buffer_append_slice(out, writer->named.name);
		u64_append(out, writer->last);
		u64_append(out, writer->last);
		u64_append(out, survey->clock_ms);
	}
	u32_store(out->data + out->start + place, count);
}

/* What the last key of all says, if the table has it. */
static void
learn_format(const struct repair *repair, const struct table_summary *summary,
    struct store_format *format)
{
	struct slice key = buffer_slice(&summary->last_key);
	unsigned mark_bytes = key_spaces_of_last_key(key);
	struct table_pin pin = {0};
	struct table_reader *reader;
	struct error unread;
	struct entry entry;
	enum lookup found;

	if (mark_bytes == 0)
		return;
	format->features |= FEATURE_SPACES;
	format->spaces = (struct key_spaces){1, mark_bytes};
	if (data_folder_open_table(repair->folder, summary->number, summary,
		&reader, &unread) != STATUS_OK)
		return;
	if (table_reader_get(reader, key, hash64(key), &pin, &entry, &found,
		&unread) == STATUS_OK &&
	    found == LOOKUP_FOUND)
		store_format_learn(format, entry.value);
	table_pin_release(&pin);
	table_reader_close(reader);
}

/*
 * Tables hold everything up to the recovery point, and segments go only when
 * they are behind it: so it lies at or behind the last sequence of a table,
 * and not behind the first sequence that the journal still has.
 */
enum status
repair_find_point(struct repair *repair, struct error *err)
{
	struct recovery_point *point = &repair->catalog.recovery;
	struct journal_options options = journal_options(repair);
	struct journal_recovery recovery;
	struct survey survey = {0};
	struct apply *apply;
	struct catalog_cursor cursor = {0};
	const struct table_file *table;
	uint64_t in_tables = 0;
	uint64_t first_sequence;
	struct store_format format = {0};
	struct error ended;

	while ((table = catalog_next(&repair->catalog, &cursor)) != NULL) {
		if (table->summary.sequence_max > in_tables)
			in_tables = table->summary.sequence_max;
		learn_format(repair, &table->summary, &format);
	}
	if (find_first_sequence(options.directory, &first_sequence, err) !=
	    STATUS_OK)
		return err->code;
	survey.after = in_tables;
	if (first_sequence == UINT64_MAX) {
		survey.point = in_tables + SEQUENCES_UNKNOWN;
	} else {
		if (first_sequence > in_tables + 1) {
			survey.after = first_sequence - 1;
			repair_say(repair, DB_REPAIR_DOUBT,
			    "the tables end at sequence %" PRIu64
			    " and the journal begins at %" PRIu64
			    ": if a table is missing, the writes in between "
			    "are lost",
			    in_tables, first_sequence);
		}
		survey.point = survey.after;
		if (journal_read(&options, survey.after, on_surveyed, &survey,
			&recovery, &ended) != STATUS_OK &&
		    data_folder_is_obstacle(&ended, err)) {
			name_table_deinit(&survey.writers);
			return err->code;
		}
	}
	point->sequence = survey.point;
	point->clock_ms = survey.clock_ms;
	encode_state(&survey, &format, &point->writers);
	name_table_deinit(&survey.writers);
	if (apply_decode(buffer_slice(&point->writers), &apply, err) !=
	    STATUS_OK)
		return error_wrap(err, "state at the recovery point");
	apply_close(apply);
	repair_say(repair, DB_REPAIR_DO,
	    "set the recovery point to sequence %" PRIu64, point->sequence);
	repair_say(repair, DB_REPAIR_DOUBT,
	    "the results of writes before the recovery point are discarded: a "
	    "client that retries one gets \"outcome unknown\"");
	return STATUS_OK;
}
