#include "kvctl/shard/shard_problems.h"

#include "kvctl/cli/advice.h"
#include "kvctl/cli/field.h"
#include "kvctl/shard/shard_joining.h"
#include "kvctl/shard/shard_settings.h"

/* The number of differing entries that a sentence names. */
#define NAMES_MAX 5u

#define MOVED_HINT "; if it has new addresses, run kvctl shard rejoin on it"

#define ADD(list, ...) json_array_append_new(list, json_sprintf(__VA_ARGS__))

/* The shards are not read at one moment, so a move may seem to overlap. */
static bool
owns_outside_move(const struct slot_table *table, int slot)
{
	return slot_table_serves(table, slot) &&
	    slot_table_state(table, slot) == SLOTS_SERVED;
}

static bool
is_in_move(const struct slot_table *table)
{
	return slot_table_has(table, SLOTS_EXPORTING) ||
	    slot_table_is_importing(table) || table->successor != 0;
}

static void
check_overlap(
    const struct slot_table *table, const struct slot_table *other, json_t *out)
{
	for (int slot = 0; slot < KEY_SLOTS; slot++) {
		int first = slot;

		while (slot < KEY_SLOTS && owns_outside_move(table, slot) &&
		    owns_outside_move(other, slot))
			slot++;
		if (slot > first)
			ADD(out, "shards %u and %u both claim the slots %d-%d",
			    table->shard, other->shard, first, slot - 1);
	}
}

static void
check_row(
    const struct shard_link *link, const struct shard_link *other, json_t *out)
{
	const struct shard_info *row =
	    shard_map_find(&link->report.map, other->number);

	if (row == NULL)
		ADD(out,
		    "the map of shard %u lacks shard %u: repeat kvctl shard "
		    "init or add, if it was interrupted",
		    link->number, other->number);
	else if (other->state != SHARD_UP || is_in_move(row->table) ||
	    is_in_move(other->info.table))
		return;
	else if (!deployment_has_same_slots(row->table, other->info.table))
		ADD(out,
		    "the map of shard %u has outdated slots for shard %u: if "
		    "this persists, see the log of its sharder",
		    link->number, other->number);
}

void
shard_problems_of_maps(const struct deployment *deployment, json_t *out)
{
	for (size_t i = 0; i < deployment->count; i++) {
		const struct shard_link *link = &deployment->shards[i];

		if (link->state != SHARD_UP && link->number == 0)
			ADD(out, "%s", link->failure.text);
		else if (link->state != SHARD_UP)
			ADD(out, "shard %u: %s", link->number,
			    link->failure.text);
		for (size_t j = 0;
		     link->state == SHARD_UP && j < deployment->count; j++) {
			const struct shard_link *other = &deployment->shards[j];

			if (j != i)
				check_row(link, other, out);
			if (j > i && other->state == SHARD_UP)
				check_overlap(
				    link->info.table, other->info.table, out);
		}
	}
}

static bool
is_in_handover(const struct deployment *deployment, int slot)
{
	for (size_t i = 0; i < deployment->count; i++) {
		const struct shard_link *link = &deployment->shards[i];

		if (link->state == SHARD_UP &&
		    slot_table_successor(link->info.table, slot) != 0)
			return true;
	}
	return false;
}

void
shard_problems_of_unowned_slots(
    const struct deployment *deployment, json_t *out)
{
	for (int slot = 0; deployment->is_sharded && slot < KEY_SLOTS;) {
		struct slot_run run = shard_map_run(&deployment->map, slot);

		if (run.owner == NULL &&
		    !(is_in_handover(deployment, run.first) &&
			is_in_handover(deployment, run.last)))
			ADD(out,
			    "no shard owns the slots %d-%d: repeat kvctl shard "
			    "init if it was interrupted, or else see kvctl "
			    "shard rejoin --help",
			    run.first, run.last);
		slot = run.last + 1;
	}
}

static void
check_nodes(const struct shard_link *link, json_t *out)
{
	for (size_t i = 0; i < link->info.node_count; i++) {
		const struct shard_node *node = &link->info.nodes[i];

		if (!node->is_up)
			ADD(out, "shard %u: node %s is down", link->number,
			    node->name);
		else if (!node->is_enabled && shard_node_is_described(node))
			ADD(out,
			    "shard %u: node %s does not have shards.enabled: "
			    "set it, and restart the node",
			    link->number, node->name);
	}
}

/* Returns true if both shards are up, but the first cannot reach the other. */
static bool
is_separated(const struct deployment *deployment, const struct shard_link *link,
    const struct shard_info *row)
{
	const struct shard_link *other =
	    deployment_find(deployment, row->table->shard);

	return link->state == SHARD_UP && row->problem != SHARD_REACHED &&
	    other != NULL && other->state == SHARD_UP;
}

static void
add_separation(
    const struct shard_link *link, const struct shard_info *row, json_t *out)
{
	ADD(out, "shard %u cannot reach shard %u: %s%s", link->number,
	    row->table->shard, row->problem_text,
	    row->problem == SHARD_UNREACHABLE ? MOVED_HINT : "");
}

void
shard_problems_of_nodes(const struct deployment *deployment, json_t *out)
{
	for (size_t i = 0; deployment->is_sharded && i < deployment->count;
	     i++) {
		const struct shard_link *link = &deployment->shards[i];
		const struct shard_map *map = &link->report.map;

		if (link->state != SHARD_DOWN)
			check_nodes(link, out);
		for (size_t j = 0; j < map->count; j++)
			if (is_separated(deployment, link, &map->shards[j]))
				add_separation(link, &map->shards[j], out);
	}
}

void
shard_problems_of_contact(
    const struct deployment *deployment, unsigned number, json_t *out)
{
	for (size_t i = 0; i < deployment->count; i++) {
		const struct shard_link *link = &deployment->shards[i];

		for (size_t j = 0; j < link->report.map.count; j++) {
			const struct shard_info *row =
			    &link->report.map.shards[j];

			if (is_separated(deployment, link, row) &&
			    !shard_joining_is_marked(row) &&
			    (number == 0 || number == link->number ||
				number == row->table->shard))
				add_separation(link, row, out);
		}
	}
}

static void
describe_changes(const json_t *changes, struct buffer *out)
{
	size_t count = json_array_size(changes);

	for (size_t i = 0; i < count && i < NAMES_MAX; i++)
		buffer_printf(out, "%s%s", i > 0 ? ", " : "",
		    field_text(json_array_get(changes, i), "name"));
	if (count > NAMES_MAX)
		buffer_printf(out, " and %zu more", count - NAMES_MAX);
	buffer_append_byte(out, '\0');
}

static void
compare_settings(const struct shard_settings *source, unsigned source_number,
    const struct shard_settings *target, unsigned number, json_t *out)
{
	for (unsigned kind = 0; kind < SETTING_SCRIPTS; kind++) {
		json_t *changes = shard_settings_compare(source, target, kind);
		struct buffer names = {0};

		describe_changes(changes, &names);
		if (json_array_size(changes) > 0)
			ADD(out,
			    "the %s of shard %u differ from those of shard %u "
			    "(%s): see %s",
			    setting_kind_name(kind), number, source_number,
			    (const char *)names.data,
			    ADVICE("shard sync --dry-run"));
		buffer_deinit(&names);
		json_decref(changes);
	}
}

bool
shard_problems_of_settings(const struct deployment *deployment, json_t *out)
{
	struct shard_settings first = {0};
	unsigned first_number = 0;
	bool may_read = true;

	for (size_t i = 0; deployment->is_sharded && i < deployment->count;
	     i++) {
		const struct shard_link *link = &deployment->shards[i];
		struct shard_settings settings;
		struct error err;

		if (link->state != SHARD_UP)
			continue;
		if (shard_settings_read(
			link, SETTING_SCRIPTS, &settings, &err) != STATUS_OK) {
			if (err.code == STATUS_INVALID)
				may_read = false;
			else
				ADD(out, "shard %u: %s", link->number,
				    err.text);
		} else if (first_number == 0) {
			first = settings;
			first_number = link->number;
			continue;
		} else {
			compare_settings(
			    &first, first_number, &settings, link->number, out);
		}
		shard_settings_deinit(&settings);
	}
	shard_settings_deinit(&first);
	return may_read;
}
