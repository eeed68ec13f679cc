#include "replicator/bootstrap/first_log.h"

#include <string.h>

#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/codec/integer.h"
#include "common/os/file_tree.h"
#include "replicator/log/configuration.h"

/* Of the first log only; whoever opens it later has its own. */
#define SEGMENT_BYTES ((uint64_t)64 << 10)

void
first_log_locate(struct log_position *place, const char *directory,
    const struct replica *replica)
{
	path_join(place->path, directory, LOG_FOLDER);
	u64_store(place->owner, replica->id);
	memcpy(place->owner + 8, replica->charter.cluster_id, 8);
}

static enum status
remove_files(struct file_system *fs, const char *directory, struct error *err)
{
	struct name_list names;

	if (!path_exists(directory))
		return STATUS_OK;
	if (name_list_read(directory, &names, err) != STATUS_OK)
		return err->code;
	err->code = STATUS_OK;
	for (size_t i = 0; i < names.count && err->code == STATUS_OK; i++) {
		char path[PATH_BYTES_MAX];

		path_join(path, directory, names.names[i]);
		if (strcmp(names.names[i], ENTRY_LOG_JOURNAL_FOLDER) != 0)
			err->code = path_remove(fs, path, err);
	}
	name_list_deinit(&names);
	return err->code == STATUS_OK ? directory_sync(fs, directory, err)
				      : err->code;
}

/* A folder without files, in which there may be an empty one. */
static enum status
make_folder(struct file_system *fs, const char *directory, const char *path,
    struct error *err)
{
	char journal[PATH_BYTES_MAX];

	path_join(journal, path, ENTRY_LOG_JOURNAL_FOLDER);
	if (remove_files(fs, journal, err) != STATUS_OK ||
	    remove_files(fs, path, err) != STATUS_OK ||
	    directory_create(fs, path, 0750, err) != STATUS_OK)
		return err->code;
	return directory_sync(fs, directory, err);
}

static void
configuration_of(
    const struct charter *charter, struct configuration *configuration)
{
	_Static_assert(CONFIGURATION_SERVERS_MAX >= NODES_MAX &&
		SERVER_NAME_BYTES_MAX >= NODE_NAME_BYTES_MAX,
	    "a charter fits in a configuration");
	*configuration = (struct configuration){.count = charter->count};
	for (size_t i = 0; i < charter->count; i++) {
		struct server *server = &configuration->servers[i];

		server->id = charter->founders[i].id;
		server->role = SERVER_VOTER;
		memcpy(server->name, charter->founders[i].name,
		    sizeof(charter->founders[i].name));
	}
}

static enum status
await(struct entry_log *log, enum entry_log_event wanted, struct error *err)
{
	enum entry_log_event event = ENTRY_LOG_NOTHING;

	entry_log_wait(log);
	while (event != wanted) {
		if (entry_log_next(log, &event, err) != STATUS_OK)
			return err->code;
		CHECK(event != ENTRY_LOG_NOTHING);
	}
	return STATUS_OK;
}

enum status
first_log_settle(struct entry_log *log, struct error *err)
{
	return await(log, ENTRY_LOG_APPENDED, err);
}

enum status
first_log_begin_after(
    struct entry_log *log, const struct snapshot *snapshot, struct error *err)
{
	return entry_log_install(log, snapshot, err) == STATUS_OK
	    ? await(log, ENTRY_LOG_INSTALLED, err)
	    : err->code;
}

/* The founders are in the snapshot too, since the entry with them is gone. */
static enum status
write_founders(struct entry_log *log, uint64_t index,
    const struct configuration *founders, struct error *err)
{
	const struct snapshot snapshot = {
	    .index = index,
	    .term = 1,
	    .configuration_index = 1,
	    .configuration = *founders,
	};
	struct log_entry entry = {.term = 1, .kind = LOG_ENTRY_CONFIGURATION};
	struct buffer bytes = {0};
	enum status status;

	configuration_encode(founders, &bytes);
	entry.data = buffer_slice(&bytes);
	status = entry_log_save_vote(log, 1, 0, err);
	if (status == STATUS_OK)
		status = entry_log_append(log, 1, &entry, 1, err);
	buffer_deinit(&bytes);
	if (status == STATUS_OK)
		status = first_log_settle(log, err);
	return status == STATUS_OK && index > 0
	    ? first_log_begin_after(log, &snapshot, err)
	    : status;
}

enum status
first_log_write(struct file_system *fs, const char *directory,
    const struct replica *replica, uint64_t index, struct error *err)
{
	struct log_position place;
	struct entry_log_options options = {
	    .fs = fs,
	    .directory = place.path,
	    .owner = place.owner,
	    .segment_bytes = SEGMENT_BYTES,
	};
	struct configuration founders;
	struct entry_log *log;
	enum status status;

	CHECK(replica->is_formed);
	configuration_of(&replica->charter, &founders);
	first_log_locate(&place, directory, replica);
	status = make_folder(fs, directory, place.path, err);
	/* A log whose folder is not empty must have a vote: a first one. */
	if (status == STATUS_OK)
		status = vote_file_create(fs, place.path, place.owner, err);
	if (status == STATUS_OK)
		status = entry_log_open(&options, &log, err);
	if (status == STATUS_OK) {
		status = write_founders(log, index, &founders, err);
		entry_log_close(log);
	}
	if (status != STATUS_OK)
		return error_wrap(err, "first log");
	return STATUS_OK;
}

/* A server that forgot its votes could vote twice in a term. */
static enum status
refuse(const struct log_position *place, struct error *err)
{
	return error_set(err, STATUS_CORRUPT,
	    "%s: the replicated log is missing, including this node's Raft "
	    "votes: restore it, or start the node with a new, empty -data-dir, "
	    "and add it to its cluster again",
	    place->path);
}

enum status
first_log_open(const struct replica *replica, const char *directory,
    struct log_position *place, struct entry_log_options *options,
    struct entry_log **out, struct error *err)
{
	enum status status;

	*out = NULL;
	first_log_locate(place, directory, replica);
	options->directory = place->path;
	options->owner = place->owner;
	/* To open an empty folder would be to begin a log in it. */
	if (!entry_log_exists(place->path))
		return refuse(place, err);
	status = entry_log_open(options, out, err);
	if (status != STATUS_OK)
		return status;
	if (entry_log_last_index(*out) > 0 && entry_log_vote(*out).term > 0)
		return STATUS_OK;
	entry_log_close(*out);
	*out = NULL;
	return refuse(place, err);
}
