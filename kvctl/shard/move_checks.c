#include "kvctl/shard/move_checks.h"

#include "common/engine/command/format_floor.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/amount_text.h"
#include "kvctl/cli/field.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/migrate/target/import_mark.h"
#include "kvctl/shard/shard_addresses.h"
#include "kvctl/shard/shard_figures.h"
#include "kvctl/shard/shard_joining.h"
#include "kvctl/shard/shard_settings.h"

#define UPGRADE_ADVICE                                                        \
	"upgrade all nodes of shard %u, and run kvctl upgrade-format on one " \
	"of them"

static enum exit_code
require_shard(const struct deployment *deployment, unsigned number)
{
	const struct shard_link *link = deployment_find(deployment, number);

	if (link == NULL)
		return kvctl_say(EXIT_REFUSED, "there is no shard %u; see %s",
		    number, ADVICE("shard status"));
	return link->state == SHARD_UP ? EXIT_DONE
				       : shard_link_fail(link, &link->failure);
}

/* Slots must also be able to leave a damaged shard. */
static void
measure_source(struct move_sizes *sizes, const struct shard_link *source)
{
	struct error err;

	if (move_sizes_measure(sizes, source, &err) == STATUS_OK)
		return;
	kvctl_warn("the plan assumes that the slots of shard %u have equal "
		   "sizes: %s",
	    source->number, err.text);
	move_sizes_assume_equal(sizes, source);
}

enum exit_code
move_checks_estimate(const struct deployment *deployment,
    struct move_sizes *sizes, struct move_plan *plan)
{
	enum exit_code code = EXIT_DONE;

	for (size_t i = 0; code == EXIT_DONE && i < plan->count; i++) {
		struct planned_move *move = &plan->moves[i];

		code = require_shard(deployment, move->source);
		if (code == EXIT_DONE)
			code = require_shard(deployment, move->target);
		if (code == EXIT_DONE)
			measure_source(
			    sizes, deployment_find(deployment, move->source));
	}
	for (size_t i = 0; i < plan->count; i++)
		move_sizes_sum(sizes, &plan->moves[i]);
	return code;
}

/* A leader without shards.enabled has no sharder, which takes the steps. */
static enum exit_code
check_nodes(const struct shard_link *link)
{
	for (size_t i = 0; i < link->info.node_count; i++) {
		const struct shard_node *node = &link->info.nodes[i];

		if (node->is_up && !node->is_enabled &&
		    shard_node_is_described(node))
			return kvctl_say(EXIT_REFUSED,
			    "shard %u: node %s does not have shards.enabled: "
			    "set it, and restart the node",
			    link->number, node->name);
	}
	return EXIT_DONE;
}

static enum exit_code
check_connection(
    const struct shard_link *source, const struct shard_link *target)
{
	const struct shard_info *row =
	    shard_map_find(&source->report.map, target->number);

	if (row == NULL)
		return kvctl_say(EXIT_REFUSED,
		    "the map of shard %u lacks shard %u, which was removed, or "
		    "whose kvctl shard add was interrupted",
		    source->number, target->number);
	if (row->problem != SHARD_REACHED)
		kvctl_warn("shard %u cannot reach shard %u: %s", source->number,
		    target->number, row->problem_text);
	return EXIT_DONE;
}

/* The same ACL SETUSER on each shard hashes a password with another salt. */
static void
drop_equivalent_users(json_t *changes, const struct shard_settings settings[2],
    const struct shard_link *source, const struct shard_link *target)
{
	for (size_t i = json_array_size(changes); i > 0; i--) {
		const char *name =
		    field_text(json_array_get(changes, i - 1), "name");

		if (!shard_settings_may_have_same_user(
			&settings[0], &settings[1], name))
			continue;
		kvctl_warn(
		    "user %s has the same rules on shards %u and %u, "
		    "but its passwords were set separately, and cannot be "
		    "compared; %s makes them equal",
		    name, source->number, target->number, ADVICE("shard sync"));
		json_array_remove(changes, i - 1);
	}
}

/* Clients that follow the slots must find their logins and functions. */
static enum exit_code
check_settings(const struct shard_link *source, const struct shard_link *target)
{
	static const enum setting_kind kinds[] = {
	    SETTING_USERS, SETTING_FUNCTIONS};
	const struct shard_link *links[] = {source, target};
	struct shard_settings settings[2] = {0};
	enum exit_code code = EXIT_DONE;
	struct error err;

	for (size_t i = 0; code == EXIT_DONE && i < 2; i++)
		if (shard_settings_read(links[i], SETTING_FUNCTIONS + 1,
			&settings[i], &err) != STATUS_OK)
			code = shard_link_fail(links[i], &err);
	for (size_t i = 0; code == EXIT_DONE && i < 2; i++) {
		json_t *changes = shard_settings_compare(
		    &settings[0], &settings[1], kinds[i]);

		if (kinds[i] == SETTING_USERS)
			drop_equivalent_users(
			    changes, settings, source, target);
		if (json_array_size(changes) > 0)
			code = kvctl_say(EXIT_REFUSED,
			    "the %s of shards %u and %u differ; see %s",
			    setting_kind_name(kinds[i]), source->number,
			    target->number, ADVICE("shard sync --dry-run"));
		json_decref(changes);
	}
	shard_settings_deinit(&settings[0]);
	shard_settings_deinit(&settings[1]);
	return code;
}

/*
 * The move would enable the source's rules, which cannot be undone. A target
 * without APPLY_V5 cannot raise its sequence; it checks that again itself.
 */
static enum exit_code
check_rules(const struct shard_link *source, const struct shard_link *target)
{
	struct shard_store from;
	struct shard_store to;
	struct error err;

	if (shard_figures_read_store(source, &from, &err) != STATUS_OK)
		return shard_link_fail(source, &err);
	if (shard_figures_read_store(target, &to, &err) != STATUS_OK)
		return shard_link_fail(target, &err);
	if ((from.features & ~to.features & FEATURES_LATER_RULES) != 0)
		return kvctl_say(EXIT_REFUSED,
		    "shard %u has a newer format than shard "
		    "%u: " UPGRADE_ADVICE,
		    source->number, target->number, target->number);
	if ((to.features & FEATURE_APPLY_V5) == 0 && to.sequence != 0 &&
	    to.sequence < from.sequence)
		return kvctl_say(EXIT_REFUSED,
		    "the entity tags of shard %u would fall at shard "
		    "%u: " UPGRADE_ADVICE,
		    source->number, target->number, target->number);
	return EXIT_DONE;
}

static enum exit_code
check_old_keys(const struct shard_link *target, const struct slot_set *slots)
{
	const struct slot_table *table = target->info.table;

	for (int slot = 0; slot < KEY_SLOTS; slot++)
		if (slot_set_has(slots, slot) &&
		    slot_table_state(table, slot) == SLOTS_RELEASED &&
		    slot_table_successor(table, slot) == 0)
			return kvctl_say(EXIT_REFUSED,
			    "shard %u still stores outdated keys of slot %d; "
			    "kvctl shard rejoin on that shard deletes them",
			    target->number, slot);
	return EXIT_DONE;
}

/* Even a cancelled move ends only when both of its shards have closed it. */
static enum exit_code
check_previous_move(
    const struct deployment *deployment, const struct shard_link *link)
{
	const struct move_state *state = &link->move.state;
	const struct shard_link *other = deployment_find(deployment,
	    state->source == link->number ? state->target : state->source);

	if (state->phase == MOVE_NONE || other == NULL ||
	    other->state == SHARD_UP)
		return EXIT_DONE;
	(void)shard_link_fail(other, &other->failure);
	return kvctl_say(EXIT_REFUSED,
	    "shard %u cannot begin a move until shard %u has closed their last "
	    "one: start or restore that shard, or remove it if it has no slots",
	    link->number, other->number);
}

static enum exit_code
check_client_ports(const struct kvctl *kvctl, const struct shard_link *source,
    const struct shard_link *target)
{
	struct error err;

	if (shard_addresses_check_redirects(source, target, &err) == STATUS_OK)
		return EXIT_DONE;
	if (!arguments_has(kvctl->arguments, OPTION_FORCE))
		return kvctl_say(EXIT_REFUSED,
		    "%s; correct that, or add --force if no client uses this "
		    "port",
		    err.text);
	kvctl_warn("%s", err.text);
	return EXIT_DONE;
}

/* An import's mark is valid only for the slots with which it began. */
static enum exit_code
check_import(const struct kvctl *kvctl, const struct shard_link *source)
{
	if (arguments_has(kvctl->arguments, OPTION_FORCE) ||
	    !import_mark_exists(node_client_failover(source->node), false))
		return EXIT_DONE;
	return kvctl_say(EXIT_REFUSED,
	    "shard %u has an unfinished kvctl import, which would have to copy "
	    "all keys again; end it with --switch or --finish, or add --force",
	    source->number);
}

static enum exit_code
check_move(const struct kvctl *kvctl, const struct deployment *deployment,
    const struct planned_move *move)
{
	const struct shard_link *source =
	    deployment_find(deployment, move->source);
	const struct shard_link *target =
	    deployment_find(deployment, move->target);
	enum exit_code code = check_nodes(source);

	if (code == EXIT_DONE)
		code = check_nodes(target);
	if (code == EXIT_DONE)
		code = check_previous_move(deployment, source);
	if (code == EXIT_DONE)
		code = check_previous_move(deployment, target);
	if (code == EXIT_DONE)
		code = check_connection(source, target);
	if (code == EXIT_DONE)
		code = check_client_ports(kvctl, source, target);
	if (code == EXIT_DONE)
		code = check_rules(source, target);
	if (code == EXIT_DONE)
		code = check_import(kvctl, source);
	if (code == EXIT_DONE)
		code = check_settings(source, target);
	if (code == EXIT_DONE)
		code = shard_joining_check_indexes(source);
	return code == EXIT_DONE ? check_old_keys(target, &move->slots) : code;
}

static enum exit_code
check_room(const struct kvctl *kvctl, const struct shard_link *target,
    const struct move_plan *plan)
{
	char needed[AMOUNT_TEXT_BYTES];
	char room[AMOUNT_TEXT_BYTES];
	uint64_t room_bytes;
	uint64_t bytes = 0;

	for (size_t i = 0; i < plan->count; i++)
		if (plan->moves[i].target == target->number &&
		    !plan->moves[i].is_open)
			bytes += plan->moves[i].bytes;
	if (bytes == 0 || arguments_has(kvctl->arguments, OPTION_FORCE))
		return EXIT_DONE;
	room_bytes = shard_figures_read(target, kvctl).room_bytes;
	if (bytes <= room_bytes)
		return EXIT_DONE;
	amount_text_size(bytes, needed);
	amount_text_size(room_bytes, room);
	return kvctl_say(EXIT_REFUSED,
	    "shard %u would get about %s, but its disk and its size limit "
	    "leave room for %s, beside a reserve for its own clients; make "
	    "room, or add --force to try anyway",
	    target->number, needed, room);
}

static enum exit_code
check_open_rate(const struct move_plan *plan, const struct planned_move *move)
{
	if (plan->bytes_per_s == 0 || plan->bytes_per_s == move->bytes_per_s)
		return EXIT_DONE;
	return kvctl_say(EXIT_REFUSED,
	    "the rate of the open move from shard %u cannot be changed; run "
	    "%s first, or omit --rate to let it continue",
	    move->source, ADVICE("shard cancel"));
}

enum exit_code
move_checks_run(const struct kvctl *kvctl, const struct deployment *deployment,
    const struct move_plan *plan)
{
	enum exit_code code = EXIT_DONE;

	for (size_t i = 0; code == EXIT_DONE && i < plan->count; i++)
		if (plan->moves[i].is_open)
			code = check_open_rate(plan, &plan->moves[i]);
		else
			code = check_move(kvctl, deployment, &plan->moves[i]);
	for (size_t i = 0; code == EXIT_DONE && i < deployment->count; i++)
		code = check_room(kvctl, &deployment->shards[i], plan);
	return code;
}
