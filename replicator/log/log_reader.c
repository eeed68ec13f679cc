#include "replicator/log/log_reader.h"

#include <inttypes.h>

#include "common/base/array.h"
#include "common/base/mem.h"
#include "replicator/log/entry_log.h"
#include "replicator/log/entry_record.h"
#include "replicator/log/snapshot_file.h"

/* The journal record that holds an entry. */
struct entry_cell {
	uint64_t sequence;
	uint64_t term;
};

struct log_reader {
	char journal_path[PATH_BYTES_MAX];
	struct journal_options journal;
	struct vote vote;
	uint64_t after_sequence; /* the log begins after this record */
	uint64_t last_sequence;
	struct log_summary summary;
	struct entry_cell *cells; /* from summary.first_index on */
	size_t cell_capacity;
};

struct replay {
	const struct log_reader *reader;
	uint64_t index; /* of the last entry that was passed on */
	log_on_entry *on_entry;
	void *context;
};

static enum status
index_record(void *context, uint64_t sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	struct log_reader *reader = context;
	struct log_summary *summary = &reader->summary;
	struct log_entry entry;
	uint64_t index;
	size_t cell;

	if (entry_record_decode(payload, &index, &entry, err) != STATUS_OK)
		return err->code;
	if (count != 1 || sequence != reader->last_sequence + 1 ||
	    index < summary->first_index || index > summary->last_index + 1)
		return error_set(err, STATUS_CORRUPT,
		    "entry %" PRIu64 " does not follow entries %" PRIu64
		    " to %" PRIu64,
		    index, summary->first_index, summary->last_index);
	if (entry.term > reader->vote.term)
		return error_set(err, STATUS_CORRUPT,
		    "entry %" PRIu64 " has a later term than the vote", index);
	cell = (size_t)(index - summary->first_index);
	reader->cells = array_reserve(reader->cells, cell,
	    &reader->cell_capacity, 1024, sizeof(*reader->cells));
	reader->cells[cell] = (struct entry_cell){sequence, entry.term};
	reader->last_sequence = sequence;
	summary->last_index = index;
	return STATUS_OK;
}

static enum status
index_log(struct log_reader *reader, const char *directory, struct error *err)
{
	struct file_system *fs = reader->journal.fs;
	const uint8_t *owner = reader->journal.store_id;
	struct journal_recovery recovery;
	struct buffer bytes = {0};
	struct snapshot_mark mark;
	uint64_t term;
	enum status status =
	    snapshot_file_load(fs, directory, owner, &bytes, &mark, err);

	buffer_deinit(&bytes);
	if (status != STATUS_OK)
		return status;
	reader->summary.first_index = mark.first_index;
	reader->summary.last_index = mark.first_index - 1;
	reader->after_sequence = mark.after_sequence;
	reader->last_sequence = mark.after_sequence;
	if (vote_file_read(fs, directory, owner, &reader->vote, err) !=
		STATUS_OK ||
	    journal_read(&reader->journal, mark.after_sequence, index_record,
		reader, &recovery, err) != STATUS_OK)
		return err->code;
	if (reader->summary.last_index == 0)
		return error_set(err, STATUS_CORRUPT,
		    "%s: the entries are missing", reader->journal_path);
	term = log_reader_term(reader, mark.snapshot.index);
	if (reader->summary.last_index < mark.snapshot.index ||
	    mark.snapshot.term > reader->vote.term ||
	    (term != 0 && term != mark.snapshot.term))
		return error_set(err, STATUS_CORRUPT,
		    "%s: the log does not match its snapshot at entry %" PRIu64,
		    directory, mark.snapshot.index);
	return STATUS_OK;
}

struct log_reader *
log_reader_open(
    struct file_system *fs, const char *directory, const uint8_t *owner)
{
	struct log_reader *reader = mem_new(sizeof(*reader));
	struct error err;

	path_join(reader->journal_path, directory, ENTRY_LOG_JOURNAL_FOLDER);
	reader->journal = (struct journal_options){
	    .fs = fs, .directory = reader->journal_path, .store_id = owner};
	reader->summary.first_index = 1;
	if (index_log(reader, directory, &err) != STATUS_OK)
		reader->summary.damage = err;
	return reader;
}

const struct log_summary *
log_reader_summary(const struct log_reader *reader)
{
	return &reader->summary;
}

uint64_t
log_reader_term(const struct log_reader *reader, uint64_t index)
{
	const struct log_summary *summary = &reader->summary;

	return index < summary->first_index || index > summary->last_index
	    ? 0
	    : reader->cells[index - summary->first_index].term;
}

static enum status
replay_record(void *context, uint64_t sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	struct replay *replay = context;
	const struct log_reader *reader = replay->reader;
	const struct log_summary *summary = &reader->summary;
	struct log_entry entry;
	uint64_t index = replay->index + 1;

	if (index > summary->last_index ||
	    reader->cells[index - summary->first_index].sequence != sequence)
		return STATUS_OK;
	if (entry_record_decode(payload, &index, &entry, err) != STATUS_OK ||
	    replay->on_entry(replay->context, index, &entry, err) != STATUS_OK)
		return err->code;
	replay->index++;
	return STATUS_OK;
}

enum status
log_reader_read(struct log_reader *reader, uint64_t after_index,
    log_on_entry *on_entry, void *context, struct error *err)
{
	const struct log_summary *summary = &reader->summary;
	struct replay replay = {reader, after_index, on_entry, context};
	struct journal_recovery recovery;
	enum status status;

	if (after_index < summary->first_index)
		replay.index = summary->first_index - 1;
	if (replay.index >= summary->last_index)
		return STATUS_OK;
	status = journal_read(&reader->journal, reader->after_sequence,
	    replay_record, &replay, &recovery, err);
	/* Damage after the last entry is in the summary. */
	return replay.index == summary->last_index ? STATUS_OK : status;
}

void
log_reader_close(struct log_reader *reader)
{
	if (reader == NULL)
		return;
	mem_free(reader->cells);
	mem_free(reader);
}
