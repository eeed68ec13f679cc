#include "replicator/bootstrap/recovery.h"

#include <string.h>

#include "common/engine/command/bundle.h"
#include "common/os/archive_state.h"
#include "common/os/clock.h"
#include "common/os/random.h"
#include "common/os/time_note.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "replicator/bootstrap/first_log.h"
#include "replicator/bootstrap/superseded_file.h"

#define SEGMENT_BYTES ((uint64_t)1 << 20)

struct open_log {
	struct log_position place;
	struct entry_log *log;
};

static enum status
open_log(struct file_system *fs, const char *directory,
    const struct replica *replica, struct open_log *out, struct error *err)
{
	struct entry_log_options options = {
	    .fs = fs,
	    .segment_bytes = SEGMENT_BYTES,
	};

	return first_log_open(
	    replica, directory, &out->place, &options, &out->log, err);
}

/* The newest members that the log names, or else those of its snapshot. */
static enum status
find_members(
    struct entry_log *log, struct configuration *out, struct error *err)
{
	uint64_t first = entry_log_first_index(log);
	struct log_entry entry;

	for (uint64_t at = entry_log_last_index(log); at >= first; at--) {
		if (entry_log_entry(log, at, &entry, err) != STATUS_OK)
			return err->code;
		if (entry.kind == LOG_ENTRY_CONFIGURATION)
			return configuration_decode(entry.data, out, err);
		entry_log_give_back(log);
	}
	*out = entry_log_snapshot(log)->configuration;
	return STATUS_OK;
}

/* The time of the newest entry that has one; 0 if the log has none. */
static enum status
find_last_write(struct entry_log *log, uint64_t *out_ms, struct error *err)
{
	uint64_t first = entry_log_first_index(log);
	struct bundle_origins bundle = {0};
	struct log_entry entry;

	for (uint64_t at = entry_log_last_index(log);
	     at >= first && bundle.stamp_ms == 0; at--) {
		if (entry_log_entry(log, at, &entry, err) != STATUS_OK ||
		    (log_entry_has_bundle(&entry) &&
			bundle_origins_decode(entry.data, &bundle, err) !=
			    STATUS_OK))
			return err->code;
		entry_log_give_back(log);
	}
	*out_ms = bundle.stamp_ms;
	return STATUS_OK;
}

static enum status
read_remains(struct entry_log *log, struct remains *out, struct error *err)
{
	struct log_entry entry;

	out->first_index = entry_log_first_index(log);
	out->last_index = entry_log_last_index(log);
	out->next_term = entry_log_vote(log).term + 1;
	out->last_term = entry_log_snapshot(log)->term;
	if (out->last_index >= entry_log_first_index(log)) {
		if (entry_log_entry(log, out->last_index, &entry, err) !=
		    STATUS_OK)
			return err->code;
		out->last_term = entry.term;
	}
	if (find_last_write(log, &out->written_ms, err) != STATUS_OK)
		return err->code;
	return find_members(log, &out->members, err);
}

enum status
recovery_inspect(struct file_system *fs, const char *directory,
    struct remains *out, struct error *err)
{
	struct open_log open;
	enum status status =
	    replica_file_load(fs, directory, &out->replica, err);

	if (status == STATUS_NOT_FOUND ||
	    (status == STATUS_OK && !out->replica.is_formed))
		return error_set(err, STATUS_NOT_FOUND,
		    "%s is not the data directory of a cluster node",
		    directory);
	if (status != STATUS_OK ||
	    open_log(fs, directory, &out->replica, &open, err) != STATUS_OK)
		return err->code;
	status = read_remains(open.log, out, err);
	entry_log_close(open.log);
	if (status != STATUS_OK)
		return error_wrap(err, "replicated log");
	if (configuration_find(&out->members, out->replica.id) == NULL)
		return error_set(err, STATUS_CONFLICT,
		    "%s was removed from its cluster, or had not finished "
		    "joining it, so it lacks data",
		    out->replica.name);
	return STATUS_OK;
}

static void
be_alone(struct remains *remains)
{
	struct replica *replica = &remains->replica;
	struct server self = {.id = replica->id, .role = SERVER_VOTER};
	uint32_t salt;

	memcpy(self.name, replica->name, sizeof(replica->name));
	remains->members =
	    (struct configuration){.servers = {self}, .count = 1};
	random_fill(&salt, sizeof(salt));
	cluster_id_renew(replica->charter.cluster_id, salt);
	replica->charter.count = 1;
	replica->charter.founders[0].id = replica->id;
	memcpy(replica->charter.founders[0].name, replica->name,
	    sizeof(replica->name));
}

enum status
recovery_begin(struct file_system *fs, const char *directory,
    struct remains *remains, struct error *err)
{
	char lost[PATH_BYTES_MAX];
	struct server_set superseded;

	/* A corrupt list is replaced. */
	(void)!superseded_file_load(fs, directory, &superseded, err);
	if (store_mark_set(fs, directory, RECOVERING_NAME, err) != STATUS_OK ||
	    superseded_file_add(fs, directory, &superseded,
		cluster_id_history(remains->replica.charter.cluster_id),
		err) != STATUS_OK)
		return err->code;
	be_alone(remains);
	path_join(lost, directory, LOST_NAME);
	if (path_remove(fs, lost, err) != STATUS_OK ||
	    store_mark_set(fs, directory, STORE_GROWING_NAME, err) !=
		STATUS_OK ||
	    replica_file_save(fs, directory, &remains->replica, err) !=
		STATUS_OK)
		return err->code;
	return store_mark_remove(fs, directory, RECOVERING_NAME, err);
}

enum status
recovery_finish(struct file_system *fs, const char *directory,
    struct remains *remains, uint64_t index, struct error *err)
{
	const struct snapshot snapshot = {.index = index,
	    .term = remains->next_term,
	    .configuration_index = index,
	    .configuration = remains->members};
	struct open_log open;
	enum status status;

	/* The archive of the log lacks the jump. */
	if (time_note_replace(fs, directory, ARCHIVE_GAP_NAME,
		clock_wall_ms(&clock_system) / 1000 + 1, err) != STATUS_OK ||
	    open_log(fs, directory, &remains->replica, &open, err) != STATUS_OK)
		return err->code;
	status = entry_log_save_vote(open.log, snapshot.term, 0, err);
	if (status == STATUS_OK)
		status = first_log_begin_after(open.log, &snapshot, err);
	entry_log_close(open.log);
	if (status != STATUS_OK)
		return error_wrap(err, "replicated log");
	remains->last_index = index;
	return STATUS_OK;
}
