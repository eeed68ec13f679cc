/* kvctl cluster recover: the way out when the majority is lost for good. */
#include <stdio.h>

#include <jansson.h>

#include "common/base/arithmetic.h"
#include "common/client/connection.h"
#include "common/log/log.h"
#include "common/os/file_system.h"
#include "common/os/owner.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/time_text.h"
#include "kvctl/db/cluster_log.h"
#include "replicator/addresses/address_file.h"
#include "replicator/bootstrap/recovery.h"
#include "storaged/inspect/data_folder.h"
#include "storaged/inspect/db_recover.h"
#include "storaged/manifest/manifest.h"

#define PROBE_MS 1000

static void
print_remains(const struct remains *remains)
{
	const struct configuration *members = &remains->members;

	printf("%s, in a cluster of", remains->replica.name);
	for (size_t i = 0; i < members->count; i++)
		printf("%s %s%s", i == 0 ? "" : ",", members->servers[i].name,
		    members->servers[i].role == SERVER_VOTER ? ""
							     : " (non-voter)");
	printf("\nits log ends in term %llu with entry %llu\n",
	    (unsigned long long)remains->last_term,
	    (unsigned long long)remains->last_index);
}

static void
print_last_write(const struct remains *remains)
{
	char time[TIME_TEXT_BYTES];

	time_text_format(remains->written_ms, time);
	if (remains->written_ms == 0)
		printf("The node has no data.\n");
	else
		printf("The node has every write that was acknowledged before "
		       "%s.\n",
		    time);
}

static void
print_advice(const struct remains *remains, const char *directory)
{
	size_t voters = configuration_voter_count(&remains->members);

	printf("\n"
	       "Nothing was changed. If %zu of the %zu voters can be brought "
	       "back, do that instead:\n"
	       "it loses no data. Otherwise run this command on each surviving "
	       "node, and choose\n"
	       "the node with the highest term and, among those, the highest "
	       "entry. On that node,\n"
	       "    kvctl cluster recover %s --apply\n"
	       "creates a new one-node cluster. Writes that the node does not "
	       "have are lost.\n",
	    voters / 2 + 1, voters, directory);
}

static void
print_json(const struct remains *remains, bool is_applied)
{
	json_t *members = json_array();

	for (size_t i = 0; i < remains->members.count; i++)
		json_array_append_new(
		    members, json_string(remains->members.servers[i].name));
	output_json(json_pack("{s:s, s:I, s:I, s:I, s:o, s:b}", "node",
	    remains->replica.name, "last_term", (json_int_t)remains->last_term,
	    "last_index", (json_int_t)remains->last_index, "last_write_ms",
	    (json_int_t)remains->written_ms, "members", members, "applied",
	    is_applied));
}

/* The tables have the last write if the log has just been replaced. */
static enum status
check_tables(const struct data_folder *folder, struct remains *remains,
    struct error *err)
{
	struct catalog catalog = {0};
	enum status status =
	    manifest_read_store(folder->path, folder->store_id, &catalog, err);
	struct recovery_point tables = catalog.recovery;

	catalog_deinit(&catalog);
	if (status != STATUS_OK && status != STATUS_NOT_FOUND)
		return status;
	if (tables.applied_index + 1 < remains->first_index)
		return error_set(err, STATUS_CONFLICT,
		    "%s had not finished copying the data of another member, "
		    "so it lacks older writes: recover another node, or "
		    "restore "
		    "a backup",
		    remains->replica.name);
	remains->written_ms = u64_max(remains->written_ms, tables.clock_ms);
	return STATUS_OK;
}

static bool
accepts_connections(const char *address)
{
	struct connection *connection;
	struct error ignored;

	if (address[0] == '\0' ||
	    connection_open(address, NULL, PROBE_MS, &connection, &ignored) !=
		STATUS_OK)
		return false;
	connection_close(connection);
	return true;
}

/*
 * A recovery would stop a cluster that still works, and lose its last writes.
 * The voters may have changed since this log ended, so any member counts.
 */
static enum status
check_members_are_stopped(
    const char *directory, const struct remains *remains, struct error *err)
{
	const struct configuration *members = &remains->members;
	struct roster addresses;

	if (address_file_read(file_system_real(), directory, &addresses, err) !=
	    STATUS_OK)
		return STATUS_OK;
	for (size_t i = 0; i < members->count; i++) {
		const char *name = members->servers[i].name;

		if (accepts_connections(address_list_find(&addresses, name)))
			return error_set(err, STATUS_CONFLICT,
			    "%s accepts connections, and a recovery would stop "
			    "its cluster. Run kvctl cluster status there. If "
			    "it has a leader, change sites with kvctl cluster "
			    "switch. Otherwise stop all nodes, or add --force",
			    name);
	}
	return STATUS_OK;
}

static enum status
recover(struct data_folder *folder, struct remains *remains, struct error *err)
{
	struct file_system *fs = file_system_real();
	struct cluster_log log;
	uint64_t index;

	cluster_log_attach(&log, folder);
	log_set_level(LOG_WARN);
	if (recovery_begin(fs, folder->path, remains, err) != STATUS_OK)
		return err->code;
	if (db_recover_run(folder, remains->last_index, remains->next_term,
		&index, err) != STATUS_OK)
		return error_wrap(err, "the recovery is incomplete");
	return recovery_finish(fs, folder->path, remains, index, err);
}

static enum status
run(const struct kvctl *kvctl, struct remains *remains, struct error *err)
{
	const char *directory = kvctl->words[0];
	bool is_applied = arguments_has(kvctl->arguments, OPTION_APPLY);
	struct file_system *fs = file_system_real();
	struct data_folder *folder;
	enum status status;

	/* What it makes is for the server. */
	if (owner_become(directory, err) != STATUS_OK ||
	    data_folder_open(directory, &folder, err) != STATUS_OK)
		return err->code;
	status = recovery_inspect(fs, directory, remains, err);
	if (status == STATUS_OK)
		status = check_tables(folder, remains, err);
	if (status == STATUS_OK && is_applied &&
	    !arguments_has(kvctl->arguments, OPTION_FORCE))
		status = check_members_are_stopped(directory, remains, err);
	if (status == STATUS_OK && is_applied)
		status = recover(folder, remains, err);
	data_folder_close(folder);
	return status;
}

enum exit_code
kvctl_cluster_recover(const struct kvctl *kvctl)
{
	const char *directory = kvctl->words[0];
	bool is_applied = arguments_has(kvctl->arguments, OPTION_APPLY);
	struct remains remains;
	struct error err;

	if (!is_applied && arguments_has(kvctl->arguments, OPTION_FORCE))
		return kvctl_misuse(kvctl, "--force requires --apply");
	if (run(kvctl, &remains, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	if (kvctl->is_json) {
		print_json(&remains, is_applied);
	} else if (is_applied) {
		printf("%s is now a one-node cluster: start it. To add the "
		       "other nodes, start them with\n"
		       "new, empty data directories, and run kvctl cluster add "
		       "NODE --voter --data-dir %s here. Keep\n"
		       "their old directories until you are sure that you need "
		       "nothing from them.\n"
		       "Make a new backup: an archive continues no older one.\n"
		       "A shard serves no keys until kvctl shard rejoin has "
		       "run.\n",
		    remains.replica.name, directory);
		print_last_write(&remains);
	} else {
		print_remains(&remains);
		print_last_write(&remains);
		print_advice(&remains, directory);
	}
	return EXIT_DONE;
}
