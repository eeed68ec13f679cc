/*
 * kvctl shard rejoin. README.md explains the order of its writes.
 */
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/engine/command/features.h"
#include "common/engine/shard/shard_fence.h"
#include "kvctl/cli/advice.h"
#include "kvctl/shard/old_addresses.h"
#include "kvctl/shard/rejoin_moves.h"
#include "kvctl/shard/rejoin_slots.h"
#include "kvctl/shard/shard_addresses.h"
#include "kvctl/shard/shard_assembly.h"
#include "kvctl/shard/shard_figures.h"
#include "kvctl/shard/shard_removal.h"
#include "kvctl/shard/shard_status.h"
#include "kvctl/shard/shard_sync.h"
#include "kvctl/shard/shard_writes.h"
#include "kvctl/shard/slot_text.h"

struct rejoin {
	const struct kvctl *kvctl;
	struct deployment deployment;
	struct shard_link *own; /* the addressed store */
	unsigned number; /* the shard that it becomes */
	unsigned empty_number; /* of --empty, or 0 */
	struct shard_set lost; /* of --lost */
	struct shard_set removed; /* by kvctl shard remove */
	struct buffer unanswered; /* its old addresses without a node */
};

static enum exit_code
parse_options(struct rejoin *rejoin)
{
	const struct kvctl *kvctl = rejoin->kvctl;
	const char *empty = kvctl->arguments->options[OPTION_EMPTY];
	const char *lost = kvctl->arguments->options[OPTION_LOST];

	if (empty != NULL &&
	    !slot_text_parse_shard(
		slice_of_string(empty), &rejoin->empty_number))
		return kvctl_misuse(
		    kvctl, "--empty takes the number of a shard");
	if (empty != NULL && kvctl->word_count == 0)
		return kvctl_misuse(
		    kvctl, "--empty needs the address of another shard");
	if (!slot_text_parse_shards(lost, &rejoin->lost))
		return kvctl_misuse(
		    kvctl, "--lost takes numbers of shards, such as 3 or 3,4");
	if (arguments_has(kvctl->arguments, OPTION_WITHOUT))
		return kvctl_misuse(kvctl, "--without requires --all");
	return EXIT_DONE;
}

/* Checks */

static bool
is_other(const struct rejoin *rejoin, const struct shard_link *link)
{
	return link != rejoin->own && link->number != rejoin->number;
}

static enum exit_code
check_empty_store(const struct rejoin *rejoin)
{
	const struct shard_link *own = rejoin->own;

	if (rejoin->empty_number == 0)
		return kvctl_say(EXIT_REFUSED,
		    "this store is not a shard: restore the shard's backup "
		    "first, or, if there is none, see --empty in kvctl shard "
		    "rejoin --help");
	if (own->report.has_keys || own->report.has_other_keys)
		return kvctl_say(EXIT_REFUSED,
		    "this store has keys, but --empty needs an empty one");
	if (shard_map_find(&rejoin->deployment.map, rejoin->number) == NULL)
		return kvctl_say(EXIT_REFUSED,
		    "the deployment has no shard %u; see %s", rejoin->number,
		    ADVICE("shard status"));
	return EXIT_DONE;
}

static enum exit_code
check_own_store(struct rejoin *rejoin)
{
	struct shard_link *own = rejoin->own;
	const struct shard_info *row;
	struct error err;

	if (shard_link_inspect(own, &err) != STATUS_OK)
		return shard_link_fail(own, &err);
	rejoin->number = own->number != 0 ? own->number : rejoin->empty_number;
	if (own->number == 0)
		return check_empty_store(rejoin);
	if (rejoin->empty_number != 0 &&
	    (rejoin->empty_number != own->number || own->state != SHARD_UP))
		return kvctl_say(EXIT_REFUSED,
		    "this store already has the data of shard %u; omit --empty",
		    own->number);
	row = shard_map_find(&own->report.map, own->number);
	if (!own->info.table->is_whole && rejoin->kvctl->word_count == 0 &&
	    (row == NULL || row->node_count == 0))
		return kvctl_say(EXIT_REFUSED,
		    "this shard does not know the other shards: repeat kvctl "
		    "shard init if it was interrupted, or give their "
		    "addresses");
	return EXIT_DONE;
}

/* The restored map may have shards that were removed after the backup. */
static enum exit_code
drop_removed_shards(struct rejoin *rejoin)
{
	enum exit_code code =
	    shard_removal_find(&rejoin->deployment, &rejoin->removed);

	if (code != EXIT_DONE)
		return code;
	if (shard_set_has(&rejoin->removed, rejoin->number))
		return kvctl_say(EXIT_REFUSED,
		    "shard %u has been removed from the deployment, and cannot "
		    "rejoin",
		    rejoin->number);
	deployment_drop(&rejoin->deployment, &rejoin->removed);
	rejoin->own = deployment_addressed(&rejoin->deployment);
	return EXIT_DONE;
}

static enum exit_code
check_other_shards(const struct rejoin *rejoin)
{
	enum exit_code code = EXIT_DONE;

	for (size_t i = 0; i < rejoin->deployment.count; i++) {
		const struct shard_link *link = &rejoin->deployment.shards[i];

		if (is_other(rejoin, link) && link->state == SHARD_DOWN &&
		    !shard_set_has(&rejoin->lost, link->number))
			code = shard_link_fail(link, &link->failure);
	}
	if (code == EXIT_DONE)
		return code;
	return kvctl_say(code,
	    "rejoin needs all other shards; give the address of each that has "
	    "moved, and see --lost in kvctl shard rejoin --help");
}

/*
 * A copied data directory keeps its instance id. A node that cannot tell may be
 * a member of this cluster that is cut off, unless this store is a known copy.
 */
static bool
is_clone(const struct rejoin *rejoin, const char *address,
    const struct shard_report *report)
{
	struct error ignored;
	bool is_same;

	if (shard_fence_of(report->info.table) == FENCE_COPY)
		return false;
	if (shard_link_compare(rejoin->own, rejoin->kvctl, address, &is_same,
		&ignored) == STATUS_OK)
		return !is_same;
	return shard_fence_of(rejoin->own->info.table) == FENCE_COPY;
}

/* Another restored copy is harmless, unless it has begun to rejoin. */
static bool
is_old_instance(const struct rejoin *rejoin, const char *address,
    const struct shard_report *report, const struct slot_table *recorded)
{
	const struct slot_table *table = report->info.table;

	if (report->instance_id == rejoin->own->report.instance_id)
		return is_clone(rejoin, address, report);
	if (report->instance_id == recorded->instance_id)
		return true;
	return table != NULL && table->shard == recorded->shard &&
	    memcmp(table->deployment_id, recorded->deployment_id,
		DEPLOYMENT_ID_BYTES) == 0 &&
	    (report->instance_id == table->instance_id ||
		report->instance_id == 0);
}

static enum exit_code
check_old_address(struct rejoin *rejoin, const char *address,
    const struct slot_table *recorded)
{
	struct shard_report report;
	enum exit_code code = old_addresses_probe(
	    rejoin->kvctl, address, &report, &rejoin->unanswered);
	bool is_old = report.info.node_count > 0 &&
	    is_old_instance(rejoin, address, &report, recorded);

	shard_report_deinit(&report);
	if (is_old)
		return kvctl_say(EXIT_REFUSED,
		    "another instance of shard %u still answers at %s; stop "
		    "all its nodes permanently first, because both would "
		    "accept "
		    "writes",
		    rejoin->number, address);
	return code;
}

static enum exit_code
check_old_instance(struct rejoin *rejoin)
{
	enum exit_code code = EXIT_DONE;
	struct buffer tried = {0};

	for (size_t i = 0; i < rejoin->deployment.count; i++) {
		const struct shard_info *row = shard_map_find(
		    &rejoin->deployment.shards[i].report.map, rejoin->number);
		char address[SHARD_ADDRESS_BYTES];
		struct buffer known = {0};
		struct buffer untried = {0};
		struct slice rest;

		/* A cluster that serves has found no original at these. */
		if (row == NULL ||
		    (rejoin->own->report.is_cluster &&
			rejoin->own->state == SHARD_UP &&
			row->table->instance_id ==
			    rejoin->own->report.instance_id))
			continue;
		address_list_add_shard(&known, row);
		address_list_add(&untried, buffer_slice(&known), &tried);
		address_list_add(&tried, buffer_slice(&untried), NULL);
		rest = buffer_slice(&untried);
		while (code == EXIT_DONE && address_list_next(&rest, address))
			code = check_old_address(rejoin, address, row->table);
		buffer_deinit(&known);
		buffer_deinit(&untried);
	}
	buffer_deinit(&tried);
	return code;
}

/*
 * Data from before the first `shard add` knows no shard that could report a
 * move. Only the operator can tell whether there is one.
 */
static enum exit_code
check_only_shard(const struct rejoin *rejoin)
{
	const struct shard_link *own = rejoin->own;

	if (rejoin->deployment.count > 1 || own->state == SHARD_UP ||
	    arguments_has(rejoin->kvctl->arguments, OPTION_YES))
		return EXIT_DONE;
	if (shard_fence_of(own->info.table) == FENCE_COPY)
		return kvctl_say(EXIT_REFUSED,
		    "this copy knows no other shard, but its original may have "
		    "moved slots to one: run %s with the address of another "
		    "shard, or, if there is none, add --yes",
		    ADVICE("shard rejoin ADDRESS"));
	kvctl_note(
	    "this store knows no other shard; if one was added after its "
	    "backup, run %s with that shard's address",
	    ADVICE("shard rejoin ADDRESS"));
	return EXIT_DONE;
}

/* Returns a generation above that of every other instance in any map. */
static uint64_t
decide_generation(const struct rejoin *rejoin)
{
	uint64_t generation = 0;

	for (size_t i = 0; i < rejoin->deployment.count; i++) {
		const struct shard_info *row = shard_map_find(
		    &rejoin->deployment.shards[i].report.map, rejoin->number);

		if (row != NULL)
			generation = u64_max(generation,
			    row->generation +
				(row->table->instance_id !=
				    rejoin->own->report.instance_id));
	}
	return generation;
}

/* Changes */

/*
 * Returns the shard whose settings this one gets, or NULL. A restored shard 1
 * keeps its own, because it is their source.
 */
static const struct shard_link *
find_source(const struct rejoin *rejoin)
{
	bool is_empty = rejoin->own->info.table == NULL;

	for (size_t i = 0; i < rejoin->deployment.count; i++) {
		const struct shard_link *link = &rejoin->deployment.shards[i];

		if (rejoin->own->state != SHARD_UP && is_other(rejoin, link) &&
		    link->state == SHARD_UP && (is_empty || link->number == 1))
			return link;
	}
	return NULL;
}

static enum exit_code
fail_unfinished(const struct shard_link *link, const struct error *err)
{
	if (err != NULL)
		(void)shard_link_fail(link, err);
	return kvctl_say(EXIT_OUTCOME_UNKNOWN,
	    "the shard has not rejoined yet; run the same command again");
}

/* A shard that was up all along has lost no step of its move. */
static enum exit_code
end_moves(struct rejoin *rejoin)
{
	struct deployment *deployment = &rejoin->deployment;
	const struct shard_link *own = rejoin->own;

	if (rejoin_moves_read(deployment) != EXIT_DONE)
		return EXIT_REFUSED;
	if (own->state == SHARD_DOWN)
		return shard_link_fail(own, &own->failure);
	if (arguments_has(rejoin->kvctl->arguments, OPTION_CLAIM) &&
	    rejoin_slots_are_moving(deployment, own))
		return kvctl_say(EXIT_REFUSED,
		    "shard %u is in a move, and cannot claim slots until that "
		    "has ended",
		    own->number);
	if (own->state != SHARD_UP &&
	    rejoin_moves_end(deployment, rejoin->number) != EXIT_DONE)
		return fail_unfinished(own, NULL);
	rejoin_moves_forget_lost(deployment, own);
	return check_other_shards(rejoin);
}

static enum exit_code
write_rows(const struct rejoin *rejoin, const struct shard_info *row)
{
	struct error err;

	for (size_t i = 0; i < rejoin->deployment.count; i++) {
		const struct shard_link *link = &rejoin->deployment.shards[i];

		if (is_other(rejoin, link) && link->state != SHARD_DOWN &&
		    shard_write_row(link, row, &err) != STATUS_OK)
			return fail_unfinished(link, &err);
	}
	return EXIT_DONE;
}

/*
 * A snapshot that serves slots of a shard which it does not know would continue
 * to accept writes for them. With that shard's row, its sharder fences it.
 */
static void
introduce_new_owners(const struct rejoin *rejoin)
{
	const struct shard_link *own = rejoin->own;
	struct error err;

	for (size_t i = 0; i < rejoin->deployment.count; i++) {
		const struct shard_link *link = &rejoin->deployment.shards[i];

		if (!is_other(rejoin, link) || link->state != SHARD_UP ||
		    shard_map_find(&own->report.map, link->number) != NULL ||
		    !shard_fence_is_superseded(
			own->info.table, link->info.table))
			continue;
		if (shard_write_row(own, &link->info, &err) != STATUS_OK)
			(void)shard_link_fail(own, &err);
		else
			kvctl_note(
			    "shard %u is outdated, and now knows shard "
			    "%u; it stops serving keys when it reaches that "
			    "shard",
			    own->number, link->number);
	}
}

/* After cluster recover, or at a shard that is up, no backup has these keys. */
static enum exit_code
check_newer_keys(const struct rejoin *rejoin)
{
	unsigned count =
	    rejoin_slots_count_newer(&rejoin->deployment, rejoin->own);

	if (count == 0 || arguments_has(rejoin->kvctl->arguments, OPTION_YES))
		return EXIT_DONE;
	if (rejoin->own->state == SHARD_UP)
		introduce_new_owners(rejoin);
	return kvctl_say(EXIT_REFUSED,
	    "another shard has %u slots of shard %u, and may lack some of its "
	    "writes; rejoin deletes their keys in shard %u, so back it up "
	    "first, and add --yes",
	    count, rejoin->number, rejoin->number);
}

/* Only a store that can jump passes the tags of the slots' former owner. */
static enum exit_code
check_claim(const struct rejoin *rejoin)
{
	struct shard_store store;
	struct error err;

	if (!arguments_has(rejoin->kvctl->arguments, OPTION_CLAIM) ||
	    rejoin->own->info.table == NULL)
		return EXIT_DONE;
	if (shard_figures_read_store(rejoin->own, &store, &err) != STATUS_OK)
		return shard_link_fail(rejoin->own, &err);
	if ((store.features & FEATURE_APPLY_V5) != 0)
		return EXIT_DONE;
	return kvctl_say(EXIT_REFUSED,
	    "the entity tags of claimed keys could fall: upgrade all nodes of "
	    "shard %u, and run kvctl upgrade-format on one of them",
	    rejoin->number);
}

static enum exit_code
write_rejoined(struct rejoin *rejoin, json_t *changes)
{
	struct deployment *deployment = &rejoin->deployment;
	const struct shard_link *source = find_source(rejoin);
	const struct shard_link *own = rejoin->own;
	const struct shard_info *row;
	struct shard_info info;
	struct error err;

	shard_info_copy(&own->info, &info);
	slot_table_close(info.table);
	info.table = rejoin_slots_decide(deployment, own,
	    arguments_has(rejoin->kvctl->arguments, OPTION_CLAIM));
	info.generation = decide_generation(rejoin);
	shard_map_put(&deployment->map, &info);
	shard_removal_put(&deployment->map, &rejoin->removed);
	row = shard_map_find(&deployment->map, rejoin->number);
	if (own->state != SHARD_UP &&
	    old_addresses_write(own, row->table->deployment_id,
		&rejoin->unanswered, &err) != STATUS_OK)
		return fail_unfinished(own, &err);
	if (write_rows(rejoin, row) != EXIT_DONE)
		return EXIT_OUTCOME_UNKNOWN;
	if (source != NULL &&
	    shard_sync_copy(source, own, 1,
		own->info.table == NULL ? SETTING_KIND_COUNT
					: SETTING_USERS + 1,
		changes) != EXIT_DONE)
		return fail_unfinished(own, NULL);
	if (shard_write_map(own, &deployment->map, &err) != STATUS_OK ||
	    shard_write_table(own, row->table, &err) != STATUS_OK)
		return fail_unfinished(own, &err);
	/* This voids any update from a poll that preceded the new table. */
	return write_rows(rejoin, row);
}

static enum exit_code
check_own_addresses(struct rejoin *rejoin)
{
	const struct deployment *deployment = &rejoin->deployment;
	struct shard_link *own = rejoin->own;
	bool is_remote =
	    shard_addresses_are_remote(deployment->shards, deployment->count);

	if (own->number == 0)
		memcpy(own->info.contact,
		    shard_map_find(&deployment->map, rejoin->number)->contact,
		    SHARD_CONTACT_BYTES);
	own->number = rejoin->number;
	shard_addresses_set_contact(own, is_remote);
	return deployment->map.count > 1
	    ? shard_addresses_check(own, rejoin->kvctl, is_remote)
	    : EXIT_DONE;
}

static enum exit_code
check_permissions(const struct rejoin *rejoin)
{
	const struct shard_link *source = find_source(rejoin);
	enum exit_code code = EXIT_DONE;

	/* Without targets, only the permission is checked. */
	for (size_t i = 0; code == EXIT_DONE && i < rejoin->deployment.count;
	     i++)
		if (rejoin->deployment.shards[i].state != SHARD_DOWN)
			code = shard_sync_check(
			    &rejoin->deployment.shards[i], NULL, 0);
	return code == EXIT_DONE && source != NULL
	    ? shard_sync_check(source, rejoin->own, 1)
	    : code;
}

static enum exit_code
check_rejoin(struct rejoin *rejoin)
{
	enum exit_code code = check_own_store(rejoin);

	if (code == EXIT_DONE)
		code = drop_removed_shards(rejoin);
	if (code == EXIT_DONE)
		code = check_other_shards(rejoin);
	if (code == EXIT_DONE)
		code = check_old_instance(rejoin);
	if (code == EXIT_DONE)
		code = check_only_shard(rejoin);
	if (code == EXIT_DONE)
		code = check_own_addresses(rejoin);
	if (code == EXIT_DONE)
		code = check_permissions(rejoin);
	if (code != EXIT_DONE || rejoin->own->info.table != NULL ||
	    arguments_has(rejoin->kvctl->arguments, OPTION_YES))
		return code;
	return kvctl_say(EXIT_REFUSED,
	    "this gives up all keys of shard %u%s permanently, and its slots "
	    "start empty; to do that, add --yes",
	    rejoin->number,
	    rejoin->number == 1 ? ", and all databases other than 0," : "");
}

static enum exit_code
rejoin_one(const struct kvctl *kvctl)
{
	struct rejoin rejoin = {.kvctl = kvctl};
	enum exit_code code = parse_options(&rejoin);
	json_t *changes = json_array();

	if (code == EXIT_DONE)
		code = deployment_open_at_words(kvctl, &rejoin.deployment);
	if (code == EXIT_DONE) {
		rejoin.own = deployment_addressed(&rejoin.deployment);
		code = check_rejoin(&rejoin);
	}
	if (code == EXIT_DONE)
		code = check_claim(&rejoin);
	if (code == EXIT_DONE)
		code = end_moves(&rejoin);
	if (code == EXIT_DONE)
		code = check_newer_keys(&rejoin);
	if (code == EXIT_DONE)
		code = write_rejoined(&rejoin, changes);
	if (code == EXIT_DONE)
		code = shard_status_verify(kvctl, changes, rejoin.number);
	deployment_deinit(&rejoin.deployment);
	buffer_deinit(&rejoin.unanswered);
	json_decref(changes);
	return code;
}

enum exit_code
kvctl_shard_rejoin(const struct kvctl *kvctl)
{
	return arguments_has(kvctl->arguments, OPTION_ALL)
	    ? shard_assembly_rejoin(kvctl)
	    : rejoin_one(kvctl);
}
