/*
 * Finds the sources of a live import, and the names of their marks and spools.
 * Each shard of a Redis Cluster is an import of its own slots. Its mark has the
 * fingerprint of the layout in its name, so it survives a failover, but not
 * resharding.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/checksum.h"
#include "common/os/file.h"
#include "common/os/file_system.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/migrate/live/live_import.h"
#include "kvctl/migrate/live/spool_directory.h"
#include "common/protocols/binary/frame_reply.h"

#define LAYOUT_FILE "cluster-nodes"
#define LAYOUT_BYTES_MAX (16u << 20)
#define SCOPE_BYTES 80
/* Each part of the scope in the name of a mark begins with one of these. */
#define SCOPE_MARKERS "/#="

/* -- Names -- */

/* The end of the mark's name: the database, the key range and the shard. */
static void
format_scope(const struct live_import *live, char out[SCOPE_BYTES])
{
	const struct import_range *keys = &live->scope.keys;
	int size = 0;

	out[0] = '\0';
	if (live->scope.database >= 0)
		size = snprintf(out, SCOPE_BYTES, "/%d", live->scope.database);
	if (keys->start.size > 0 || keys->end.size > 0)
		size += snprintf(out + size, SCOPE_BYTES - (size_t)size,
		    "#%016" PRIx64, checksum64(keys->start, hash64(keys->end)));
	if (keys->slots != NULL)
		snprintf(out + size, SCOPE_BYTES - (size_t)size,
		    "=%016" PRIx64 "-%u", live->group->layout.fingerprint,
		    live->address.slot);
}

static void
name_mark(const struct live_import *live, const char *name, char *out)
{
	char scope[SCOPE_BYTES];

	format_scope(live, scope);
	snprintf(out, sizeof(live->mark_key), IMPORT_MARK_PREFIX "%s%s", name,
	    scope);
}

static void
name_folder(
    const struct kvctl *kvctl, const char *name, char out[PATH_BYTES_MAX])
{
	const char *folder = kvctl->arguments->options[OPTION_SPOOL];

	if (folder != NULL)
		snprintf(out, PATH_BYTES_MAX, "%s", folder);
	else
		snprintf(out, PATH_BYTES_MAX, "%simport-%s",
		    spool_directory_default(), name);
}

/* -- The layout -- */

/* Leaves group->nodes empty if the server is not in a cluster. */
static enum status
read_nodes(struct live_group *group, bool was_cluster, struct error *err)
{
	struct redis_source source = {.address = &group->address};
	struct slice nodes = SLICE_EMPTY;
	struct source_facts facts;
	enum status status = redis_source_survey(&source, &facts, err);

	/* The checks of a single source report such a refusal. */
	if (status == STATUS_INVALID && !was_cluster)
		status = STATUS_OK;
	else if (status == STATUS_OK && facts.is_in_cluster)
		status = redis_source_cluster_nodes(&source, &nodes, err);
	if (status == STATUS_OK)
		buffer_append_slice(&group->nodes, nodes);
	redis_source_deinit(&source);
	return status;
}

static enum status
compare_layout(
    const struct live_group *group, struct slice nodes, struct error *err)
{
	struct cluster_layout other;
	bool is_same;

	if (cluster_layout_parse(nodes, &other, err) != STATUS_OK)
		return err->code;
	is_same = other.fingerprint == group->layout.fingerprint;
	cluster_layout_deinit(&other);
	if (is_same)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "the Redis Cluster was resharded during the import; --replace "
	    "copies all keys again");
}

static enum status
find_layout(struct live_group *group, const struct arguments *arguments,
    struct buffer *saved, struct error *err)
{
	bool has_saved = buffer_size(saved) > 0;
	bool uses_saved = has_saved && arguments_has(arguments, OPTION_FINISH);

	if (!uses_saved && read_nodes(group, has_saved, err) != STATUS_OK) {
		if (!failover_is_passing(err->code))
			return err->code;
		uses_saved = true;
	}
	if (uses_saved)
		buffer_append_slice(&group->nodes, buffer_slice(saved));
	if (buffer_size(&group->nodes) == 0)
		return STATUS_OK;
	if (cluster_layout_parse(buffer_slice(&group->nodes), &group->layout,
		err) != STATUS_OK ||
	    (has_saved && !arguments_has(arguments, OPTION_REPLACE) &&
		compare_layout(group, buffer_slice(saved), err) != STATUS_OK))
		return err->code;
	return STATUS_OK;
}

static void
assign_shard(struct live_import *live, const struct cluster_shard *shard)
{
	struct redis_address *address = &live->address;
	char name[sizeof("slot-") + DECIMAL_BYTES_MAX];

	address->lookup = REDIS_CLUSTER;
	address->slot = shard->first_slot;
	snprintf(address->endpoint, sizeof(address->endpoint),
	    "the master of slot %u", shard->first_slot);
	memcpy(address->peers, shard->peers, sizeof(address->peers));
	live->scope.keys.slots = &shard->slots;
	snprintf(name, sizeof(name), "shard-%u",
	    (unsigned)(live - live->group->imports));
	path_join(live->folder, live->group->folder, name);
}

enum status
live_group_discover(struct live_group *group, const struct live_import *pattern,
    struct error *err)
{
	char name[REDIS_ADDRESS_ENDPOINT_BYTES_MAX];
	char path[PATH_BYTES_MAX];
	struct buffer saved = {0};
	enum status status = STATUS_OK;

	redis_address_name(&group->address, name);
	name_folder(pattern->kvctl, name, group->folder);
	if (strlen(group->folder) + sizeof("/" LAYOUT_FILE) > PATH_BYTES_MAX)
		return error_set(err, STATUS_INVALID, "--spool is too long");
	path_join(path, group->folder, LAYOUT_FILE);
	if (path_exists(path))
		status = file_read_whole(
		    file_system_real(), path, LAYOUT_BYTES_MAX, &saved, err);
	if (status == STATUS_OK)
		status =
		    find_layout(group, pattern->kvctl->arguments, &saved, err);
	buffer_deinit(&saved);
	if (status != STATUS_OK)
		return status;
	group->count = group->layout.count > 0 ? group->layout.count : 1;
	group->imports = mem_new_array(group->count, sizeof(*pattern));
	FOR_EACH_IMPORT(live, group) {
		*live = *pattern;
		live->group = group;
		live->address = group->address;
		live->source.address = &live->address;
		live->gate.source = &live->source;
		live->gate.replicas = (struct source_replicas){
		    .master = &live->source, .report = import_print};
		live->gate.must_not_pause =
		    group->address.lookup == REDIS_SENTINEL;
		memcpy(live->folder, group->folder, sizeof(live->folder));
		/* A single master is imported like any other Redis. */
		if (group->count > 1)
			assign_shard(
			    live, &group->layout.shards[live - group->imports]);
		name_mark(live, name, live->mark_key);
	}
	return STATUS_OK;
}

enum status
live_group_save(struct live_group *group, struct error *err)
{
	struct file_system *fs = file_system_real();
	char path[PATH_BYTES_MAX];

	if (group->count == 1)
		return STATUS_OK;
	path_join(path, group->folder, LAYOUT_FILE);
	if (directory_create(fs, group->folder, 0700, err) != STATUS_OK)
		return err->code;
	return file_replace(fs, path, buffer_slice(&group->nodes), err);
}

void
live_group_remove(struct live_group *group)
{
	char path[PATH_BYTES_MAX];

	if (group->count == 1)
		return;
	path_join(path, group->folder, LAYOUT_FILE);
	(void)unlink(path);
	(void)rmdir(group->folder);
}

enum status
live_group_check_layout(struct live_group *group, struct error *err)
{
	struct slice nodes;

	FOR_EACH_IMPORT(live, group)
		if (target_set_check_shards(&live->targets, err) != STATUS_OK)
			return err->code;
	/* The first lookup found the node unreachable, or loading. */
	if (group->layout.count == 0 && group->imports->facts.is_in_cluster)
		return error_set(err, STATUS_UNAVAILABLE,
		    "%s is a node of a Redis Cluster, and did not list its "
		    "masters; run the import again",
		    group->address.endpoint);
	if (group->layout.count == 0)
		return STATUS_OK;
	FOR_EACH_IMPORT(live, group)
		if (redis_source_cluster_nodes(&live->source, &nodes, err) !=
			STATUS_OK ||
		    compare_layout(group, nodes, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

/* -- Another address of the same source -- */

/* Returns true if the entry is a mark that the source can continue. */
static bool
continues_mark(const struct live_import *live, const struct frame_entry *entry,
    const struct source_replication *source,
    char name[REDIS_ADDRESS_ENDPOINT_BYTES_MAX])
{
	struct slice rest = text_behind(entry->key, strlen(IMPORT_MARK_PREFIX));
	char import[sizeof(live->mark_key)];
	char key[IMPORT_MARK_KEY_BYTES];
	struct import_mark mark;

	text_copy(name, REDIS_ADDRESS_ENDPOINT_BYTES_MAX, rest);
	name[strcspn(name, SCOPE_MARKERS)] = '\0';
	name_mark(live, name, import);
	target_marks_key(live->targets.targets, import, key);
	return slice_equal(entry->key, slice_of_string(key)) &&
	    import_mark_read(entry->value, &mark) &&
	    import_mark_is_of(&mark, source->id, source->previous_id);
}

enum status
live_group_adopt(struct live_import *live, struct error *err)
{
	char name[REDIS_ADDRESS_ENDPOINT_BYTES_MAX];
	struct import_target *first = live->targets.targets;
	char key[IMPORT_MARK_KEY_BYTES];
	struct source_replication source;
	struct frame_reply reply;
	struct frame_entry entry;

	/* The writer of the mark retries, and the survey reports the source. */
	if (import_mark_list(&first->writer.link.nodes, first->first_database,
		live->targets.is_sharded, &reply, err) != STATUS_OK)
		return failover_is_passing(err->code) ? STATUS_OK : err->code;
	target_marks_key(first, live->mark_key, key);
	for (struct slice list = reply.list;
	     frame_reply_next_entry(&list, &entry);)
		if (slice_equal(entry.key, slice_of_string(key)))
			return STATUS_OK;
	if (reply.count == 0 ||
	    redis_source_replication(&live->source, &source, err) != STATUS_OK)
		return STATUS_OK;
	while (frame_reply_next_entry(&reply.list, &entry)) {
		if (!continues_mark(live, &entry, &source, name))
			continue;
		import_print("continuing the import from %s, which has the "
			     "same replication history",
		    name);
		name_mark(live, name, live->mark_key);
		if (live->group->count == 1)
			name_folder(live->kvctl, name, live->folder);
		break;
	}
	return STATUS_OK;
}
