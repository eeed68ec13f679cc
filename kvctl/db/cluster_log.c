#include "kvctl/db/cluster_log.h"

#include <inttypes.h>

#include "common/engine/command/bundle.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "replicator/bootstrap/first_log.h"
#include "replicator/log/commit_hint.h"
#include "replicator/log/log_reader.h"

/* With this file the tables may be ahead of the log: replicator/FORMAT.md. */
#define ADOPTED_NAME "adopted"

struct opened_log {
	struct log_position place;
	struct log_reader *reader; /* NULL: the node is in no cluster yet */
};

struct replay {
	struct cluster_log *log;
	const struct offline_log_request *request;
	uint64_t committed_index;
};

static enum status
open_log(const char *directory, struct opened_log *out, struct error *err)
{
	struct file_system *fs = file_system_real();
	struct replica replica;
	enum status status = replica_file_load(fs, directory, &replica, err);

	out->reader = NULL;
	if (status == STATUS_NOT_FOUND &&
	    store_has(directory, STORE_LOG_JOURNAL))
		return error_set(err, STATUS_CORRUPT,
		    "%s/" REPLICA_FILE_NAME ": missing", directory);
	if (status != STATUS_OK || !replica.is_formed)
		return status == STATUS_NOT_FOUND ? STATUS_OK : status;
	first_log_locate(&out->place, directory, &replica);
	out->reader = log_reader_open(fs, out->place.path, out->place.owner);
	return STATUS_OK;
}

static enum status
copy_damage(const struct log_reader *reader, struct error *err)
{
	const struct error *damage = &log_reader_summary(reader)->damage;

	return damage->code == STATUS_OK ? STATUS_OK : error_copy(err, damage);
}

/* Checks that the log continues where the tables end. */
static enum status
check_continuity(const char *directory, const struct opened_log *opened,
    const struct offline_log_request *request, struct error *err)
{
	const struct log_summary *log = log_reader_summary(opened->reader);
	uint64_t applied = request->applied_index;
	uint64_t term = log_reader_term(opened->reader, applied);
	/* A node that joins with a copy of the tables has entry 1 alone. */
	bool may_be_ahead =
	    log->last_index == 1 || store_has(directory, ADOPTED_NAME);

	if (applied + 1 < log->first_index ||
	    (applied > log->last_index && !may_be_ahead))
		return error_set(err, STATUS_CORRUPT,
		    "%s: has entries %" PRIu64 " to %" PRIu64
		    ", but the tables end at entry %" PRIu64,
		    opened->place.path, log->first_index, log->last_index,
		    applied);
	if (term != 0 && term != request->applied_term)
		return error_set(err, STATUS_CORRUPT,
		    "%s: entry %" PRIu64
		    " does not match the last entry applied to the tables",
		    opened->place.path, applied);
	return STATUS_OK;
}

static enum status
replay_entry(void *context, uint64_t index, const struct log_entry *entry,
    struct error *err)
{
	struct replay *replay = context;
	bool has_bundle = log_entry_has_bundle(entry);

	if (has_bundle && entry->data.size > BUNDLE_HEADER_BYTES &&
	    index > replay->committed_index)
		replay->log->unconfirmed_count++;
	if (replay->request->on_entry(replay->request->context, entry->term,
		has_bundle ? entry->data : SLICE_EMPTY, err) != STATUS_OK)
		return error_wrap(err, "log: entry %" PRIu64, index);
	return STATUS_OK;
}

static enum status
read_log(
    void *context, const struct offline_log_request *request, struct error *err)
{
	struct replay replay = {.log = context, .request = request};
	const char *directory = replay.log->directory;
	struct opened_log opened;
	struct commit_hint hint;
	enum status status = open_log(directory, &opened, err);

	if (opened.reader == NULL)
		return status;
	hint =
	    commit_hint_read(file_system_real(), directory, opened.place.owner);
	if (log_reader_term(opened.reader, hint.index) == hint.term)
		replay.committed_index = hint.index;
	replay.log->unconfirmed_count = 0;
	status = check_continuity(directory, &opened, request, err);
	if (status == STATUS_OK)
		status = log_reader_read(opened.reader, request->applied_index,
		    replay_entry, &replay, err);
	/* Damage is the cause of whatever else has failed. */
	if (copy_damage(opened.reader, err) != STATUS_OK)
		status = err->code;
	log_reader_close(opened.reader);
	return status;
}

void
cluster_log_attach(struct cluster_log *log, struct data_folder *folder)
{
	*log = (struct cluster_log){
	    .source = {.read = read_log, .context = log},
	    .directory = folder->path,
	};
	if (store_has(folder->path, REPLICA_FILE_NAME) ||
	    store_has(folder->path, STORE_LOG_JOURNAL))
		folder->log = &log->source;
}

enum status
cluster_log_verify(const char *directory, struct error *err)
{
	struct opened_log opened;
	enum status status = open_log(directory, &opened, err);

	if (opened.reader != NULL)
		status = copy_damage(opened.reader, err);
	log_reader_close(opened.reader);
	return status;
}
