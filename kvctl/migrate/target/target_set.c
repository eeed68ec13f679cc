#include "kvctl/migrate/target/target_set.h"

#include "common/base/array.h"
#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/codec/decimal.h"
#include "common/base/limits.h"
#include "common/engine/shard/shard_report.h"
#include "common/engine/shard/slot_table.h"
#include "kvctl/cli/advice.h"
#include "kvctl/migrate/target/function_libraries.h"
#include "common/client/redis/redis_client.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

static unsigned
last_in_scope(const struct import_scope *scope)
{
	return scope->database < 0 ? DATABASE_MAX : (unsigned)scope->target;
}

static void
add_target(struct target_set *set, const struct failover *nodes,
    struct import_target target)
{
	target.writer.link = set->pattern;
	target.writer.mark_database = (int)target.first_database;
	if (nodes != NULL)
		failover_init_like(&target.writer.link.nodes, nodes);
	target.writer.link.nodes.options.is_import = set->passes_fences;
	if (target.table != NULL)
		target.writer.link.shard = target.table->shard;
	set->targets = array_grow(set->targets, set->count, sizeof(target));
	set->targets[set->count++] = target;
}

void
target_set_add_store(struct target_set *set, const struct failover *nodes)
{
	add_target(set, nodes,
	    (struct import_target){
		.first_database = (unsigned)set->scope.target,
		.last_database = last_in_scope(&set->scope),
		.takes_libraries = true});
}

/* The source of slot 0 also has the libraries, which every shard needs. */
static bool
needs_database_0(
    const struct import_scope *scope, const struct slot_table *table)
{
	const struct slot_set *slots = scope->keys.slots;

	for (int slot = 0; scope->target == 0 && slot < KEY_SLOTS; slot++)
		if (slot_table_serves(table, slot) &&
		    (slots == NULL || slot_set_has(slots, slot) ||
			slot_set_has(slots, 0)))
			return true;
	return false;
}

void
target_set_add_shard(struct target_set *set, const struct failover *nodes,
    struct slot_table *table)
{
	bool has_slots = needs_database_0(&set->scope, table);

	set->is_sharded = true;
	if (has_slots) {
		for (int slot = 0; slot < KEY_SLOTS; slot++)
			if (slot_table_serves(table, slot))
				set->owners[slot] = (uint8_t)set->count;
		add_target(set, nodes,
		    (struct import_target){.table = slot_table_retain(table),
			.takes_libraries = true});
	}
	if (table->shard != 1 || last_in_scope(&set->scope) == 0)
		return;
	set->owners[SLOT_OTHER_DATABASES] = (uint8_t)set->count;
	add_target(set, nodes,
	    (struct import_target){.table = slot_table_retain(table),
		.first_database =
		    set->scope.target > 0 ? (unsigned)set->scope.target : 1,
		.last_database = last_in_scope(&set->scope),
		.takes_libraries = !has_slots});
}

static void
drop_last_target(struct target_set *set)
{
	struct import_target *target = &set->targets[--set->count];

	node_writer_deinit(&target->writer);
	slot_table_close(target->table);
}

struct node_identity
target_set_identity(const struct target_set *set)
{
	struct node_identity all = {.is_known = true};

	if (!set->is_sharded)
		return set->targets->writer.link.nodes.expected;
	FOR_EACH_TARGET(target, set)
		all.instance_id =
		    checksum64(slice_of(&target->table->instance_id,
				   sizeof(target->table->instance_id)),
			all.instance_id);
	return all;
}

void
target_set_deinit(struct target_set *set)
{
	while (set->count > 0)
		drop_last_target(set);
	mem_free(set->targets);
	set->targets = NULL;
}

enum status
target_set_count_databases(struct target_set *set, struct error *err)
{
	struct import_target *last = &set->targets[set->count - 1];
	const struct redis_reply *reply;
	int64_t count = 0;

	if (set->scope.database >= 0)
		return STATUS_OK;
	if (node_link_request(&last->writer.link, 0,
		WORDS(slice_of_string("CONFIG"), slice_of_string("GET"),
		    slice_of_string("databases")),
		&reply, err) != STATUS_OK)
		return err->code;
	if (reply->span != 3 || !decimal_parse(reply[2].text, &count) ||
	    count < 1 || count > 256)
		return error_set(err, STATUS_VERSION,
		    "the node does not report its number of databases");
	last->last_database = (unsigned)count - 1;
	if (last->first_database > last->last_database) {
		drop_last_target(set);
		set->owners[SLOT_OTHER_DATABASES] = (uint8_t)(set->count - 1);
	}
	return STATUS_OK;
}

unsigned
target_set_last_database(const struct target_set *set)
{
	return set->targets[set->count - 1].last_database;
}

enum status
target_set_declare(struct target_set *set, struct error *err)
{
	FOR_EACH_TARGET(target, set)
		if (node_writer_add_targets(&target->writer,
			target->first_database, target->last_database,
			err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

enum status
target_set_flush(struct target_set *set, struct error *err)
{
	FOR_EACH_TARGET(target, set)
		if (node_writer_flush(&target->writer, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

bool
target_set_has_eviction(const struct target_set *set)
{
	FOR_EACH_TARGET(target, set)
		if (target->writer.has_eviction)
			return true;
	return false;
}

static enum status
compare_table(const struct import_target *target,
    const struct shard_report *report, struct error *err)
{
	const struct slot_table *table = report->info.table;
	unsigned shard = target->table->shard;

	if (table == NULL || report->instance_id != target->table->instance_id)
		return error_set(err, STATUS_INVALID,
		    "shard %u was restored or recovered during the import; run "
		    "the import again",
		    shard);
	if (target->writer.mark_key[0] == '\0')
		return STATUS_OK;
	if (!slot_table_same_owner(table, target->table, SLOT_LOCAL))
		return error_set(err, STATUS_INVALID,
		    "slots of shard %u have moved during the import; --replace "
		    "copies all keys again",
		    shard);
	if (slot_table_has(table, SLOTS_EXPORTING))
		return error_set(err, STATUS_INVALID,
		    "shard %u is moving slots; run the import again after the "
		    "move, or after %s",
		    shard, ADVICE("shard cancel"));
	return STATUS_OK;
}

enum status
target_set_check_shards(struct target_set *set, struct error *err)
{
	const struct frame_request request = {
	    .opcode = FRAME_OPCODE_SHARD, .flags = FRAME_CONSISTENCY_QUORUM};

	if (!set->is_sharded)
		return STATUS_OK;
	FOR_EACH_TARGET(target, set) {
		struct shard_report report = {0};
		struct frame_reply reply;
		enum status status;

		if (node_link_call(&target->writer.link, &request, &reply,
			err) != STATUS_OK ||
		    shard_report_decode(reply.bytes, &report, err) != STATUS_OK)
			return err->code;
		status = compare_table(target, &report, err);
		shard_report_deinit(&report);
		if (status != STATUS_OK)
			return status;
	}
	return STATUS_OK;
}

enum status
target_set_require_no_libraries(
    struct target_set *set, bool deletes, struct error *err)
{
	FOR_EACH_TARGET(target, set)
		if (target->takes_libraries &&
		    function_libraries_require_none(
			&target->writer.link, deletes, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}
