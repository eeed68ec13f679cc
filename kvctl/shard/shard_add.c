/* kvctl shard add. README.md explains the order of its writes. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/os/sleep.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/output.h"
#include "kvctl/shard/shard_addresses.h"
#include "kvctl/shard/shard_figures.h"
#include "kvctl/shard/shard_joining.h"
#include "kvctl/shard/shard_removal.h"
#include "kvctl/shard/shard_status.h"
#include "kvctl/shard/shard_sync.h"
#include "kvctl/shard/shard_writes.h"

/* For how long kvstore_cross_slot_total is watched, unless it is 0. */
#define CROSS_SLOT_WATCH_S 3u
#define POLLS_PER_S 10u

struct addition {
	const struct kvctl *kvctl;
	struct deployment deployment;
	struct shard_set removed;
	struct shard_link *added; /* in the deployment */
	bool is_known; /* an earlier run has given it a number */
};

/* The number */

static enum exit_code
check_table(const struct addition *addition, const struct shard_link *store)
{
	const struct shard_map *map = &addition->deployment.map;
	const struct slot_table *table = store->info.table;
	const struct shard_info *row = shard_map_find(map, table->shard);

	if (memcmp(table->deployment_id, map->shards[0].table->deployment_id,
		DEPLOYMENT_ID_BYTES) != 0)
		return kvctl_say(EXIT_REFUSED,
		    "the store is shard %u of another deployment; use a node "
		    "with an empty data directory",
		    table->shard);
	if (shard_set_has(&addition->removed, table->shard))
		return kvctl_say(EXIT_REFUSED,
		    "the store was shard %u, which has been removed; give its "
		    "nodes empty data directories first",
		    table->shard);
	if (store->state != SHARD_UP ||
	    (row != NULL && row->table->instance_id != table->instance_id))
		return kvctl_say(EXIT_REFUSED,
		    "the store is a restored or replaced copy of shard %u; see "
		    "kvctl shard rejoin --help",
		    table->shard);
	return EXIT_DONE;
}

static enum exit_code
check_new_store(const struct addition *addition, const struct shard_link *store)
{
	for (size_t i = 0; i < addition->deployment.count; i++) {
		const struct shard_link *link = &addition->deployment.shards[i];

		if (link->state == SHARD_UP &&
		    shard_joining_is_same_store(link, store))
			return kvctl_say(EXIT_REFUSED,
			    "the store is a copy of the data directory of "
			    "shard %u; use a node with an empty one",
			    link->number);
	}
	if (store->report.has_keys || store->report.has_other_keys)
		return kvctl_say(EXIT_REFUSED,
		    "the store is not empty; use a node with an empty data "
		    "directory");
	return EXIT_DONE;
}

/* Returns the number that an earlier run has recorded, or else a new one. */
static unsigned
choose_number(struct addition *addition, const struct shard_link *store)
{
	const struct shard_map *map = &addition->deployment.map;
	unsigned number = SHARD_NUMBER_MAX;

	addition->is_known = true;
	if (store->info.table != NULL)
		return store->info.table->shard;
	for (size_t i = 0; i < map->count; i++)
		if (map->shards[i].table->instance_id ==
			store->report.instance_id &&
		    map->shards[i].table->range_count == 0)
			return map->shards[i].table->shard;
	addition->is_known = false;
	while (shard_map_find(map, number) == NULL &&
	    !shard_set_has(&addition->removed, number))
		number--;
	return number + 1;
}

/* Makes the store a link of the deployment, unless it is one already. */
static enum exit_code
adopt_store(struct addition *addition, struct shard_link *store)
{
	struct deployment *deployment = &addition->deployment;
	enum exit_code code = store->info.table != NULL
	    ? check_table(addition, store)
	    : check_new_store(addition, store);

	if (code != EXIT_DONE)
		return code;
	store->number = choose_number(addition, store);
	if (store->number > SHARD_NUMBER_MAX)
		return kvctl_say(EXIT_REFUSED,
		    "the deployment has used all %u numbers of shards",
		    SHARD_NUMBER_MAX);
	addition->added = deployment_find(deployment, store->number);
	if (addition->added == NULL || addition->added->state != SHARD_UP)
		addition->added = deployment_put(deployment, store);
	return EXIT_DONE;
}

static enum exit_code
connect_store(struct addition *addition)
{
	const char *address = addition->kvctl->words[0];
	struct shard_link store = {0};
	enum exit_code code;
	struct error err;

	if (shard_link_open(&store, addition->kvctl, address, &err) ==
		STATUS_OK &&
	    shard_link_inspect(&store, &err) == STATUS_OK)
		code = adopt_store(addition, &store);
	else
		code = kvctl_say(
		    kvctl_exit_code(err.code), "%.200s: %s", address, err.text);
	shard_link_deinit(&store);
	return code;
}

/* Checks */

/* The new shard's own map is written after its table and its settings. */
static bool
is_finished(const struct addition *addition)
{
	const struct deployment *deployment = &addition->deployment;
	const struct shard_link *added = addition->added;

	for (size_t i = 0; i < deployment->count; i++)
		if (shard_map_find(&deployment->shards[i].report.map,
			added->number) == NULL ||
		    shard_map_find(&added->report.map,
			deployment->shards[i].number) == NULL)
			return false;
	return true;
}

static enum exit_code
check_cross_slot(const struct kvctl *kvctl, const struct shard_link *first)
{
	uint64_t before = shard_figures_read(first, kvctl).cross_slot_count;

	if (before == 0)
		return EXIT_DONE;
	for (unsigned i = 0; !arguments_has(kvctl->arguments, OPTION_FORCE) &&
	     i < CROSS_SLOT_WATCH_S * POLLS_PER_S;
	     i++) {
		sleep_ms(1000 / POLLS_PER_S);
		if (shard_figures_read(first, kvctl).cross_slot_count > before)
			return kvctl_say(EXIT_REFUSED,
			    "clients are sending commands whose keys are in "
			    "several slots, which fail once slots have moved; "
			    "kvstore_cross_slot_total names the commands. To "
			    "continue anyway, add --force");
	}
	kvctl_warn(
	    "%llu commands since the start of the nodes had keys in "
	    "several slots (kvstore_cross_slot_total); such commands fail once "
	    "slots have moved",
	    (unsigned long long)before);
	return EXIT_DONE;
}

static enum exit_code
check_shard(
    const struct addition *addition, struct shard_link *link, bool is_remote)
{
	const struct deployment *deployment = &addition->deployment;
	enum exit_code code = EXIT_DONE;

	if (link == addition->added)
		code = shard_joining_check_members(link);
	else if (link->state != SHARD_UP)
		code = shard_link_fail(link, &link->failure);
	if (code != EXIT_DONE)
		return code;
	if (link->is_addressed && link->info.contact[0] == '\0')
		shard_addresses_set_contact(link, is_remote);
	code = shard_addresses_check(link, addition->kvctl, is_remote);
	return code == EXIT_DONE ? shard_joining_check_login(link,
				       deployment->shards, deployment->count)
				 : code;
}

static enum exit_code
check_addition(const struct addition *addition)
{
	const struct deployment *deployment = &addition->deployment;
	const struct shard_link *first = &deployment->shards[0];
	bool is_remote =
	    shard_addresses_are_remote(deployment->shards, deployment->count);
	enum exit_code code = EXIT_DONE;

	for (size_t i = 0; code == EXIT_DONE && i < deployment->count; i++)
		code = check_shard(addition, &deployment->shards[i], is_remote);
	if (code == EXIT_DONE)
		code = shard_sync_check(first, addition->added, 1);
	if (code == EXIT_DONE)
		code = shard_joining_check_indexes(first);
	if (code == EXIT_DONE && deployment->count == 2 && !addition->is_known)
		code = check_cross_slot(addition->kvctl, first);
	return code;
}

/* Changes */

static enum exit_code
fail_unfinished(const struct shard_link *link, const struct error *err)
{
	if (err != NULL)
		(void)shard_link_fail(link, err);
	return kvctl_say(EXIT_OUTCOME_UNKNOWN,
	    "the shard has not been added yet; run the same command again");
}

static void
build_map(struct addition *addition)
{
	struct deployment *deployment = &addition->deployment;

	for (size_t i = 0; i < deployment->count; i++) {
		const struct shard_link *link = &deployment->shards[i];
		struct shard_info row;

		shard_info_copy(&link->info, &row);
		if (row.table == NULL)
			row.table = slot_table_create(
			    deployment->map.shards[0].table->deployment_id,
			    link->number, link->report.instance_id);
		shard_joining_mark_row(&row);
		shard_map_put(&deployment->map, &row);
	}
	shard_removal_put(&deployment->map, &addition->removed);
}

static enum exit_code
write_shard(struct addition *addition, json_t *changes)
{
	struct deployment *deployment = &addition->deployment;
	const struct shard_link *first = &deployment->shards[0];
	const struct shard_link *added = addition->added;
	const struct shard_info *row;
	struct error err;

	build_map(addition);
	row = shard_map_find(&deployment->map, added->number);
	if (shard_write_row(first, row, &err) != STATUS_OK)
		return fail_unfinished(first, &err);
	if (shard_write_table(added, row->table, &err) != STATUS_OK)
		return fail_unfinished(added, &err);
	if (shard_sync_copy(first, added, 1, SETTING_KIND_COUNT, changes) !=
	    EXIT_DONE)
		return fail_unfinished(added, NULL);
	if (shard_write_map(added, &deployment->map, &err) != STATUS_OK)
		return fail_unfinished(added, &err);
	for (size_t i = 1; i < deployment->count; i++) {
		const struct shard_link *link = &deployment->shards[i];

		if (link != added &&
		    shard_write_row(link, row, &err) != STATUS_OK)
			return fail_unfinished(link, &err);
	}
	shard_joining_await_contact(deployment->shards, deployment->count);
	return EXIT_DONE;
}

static void
print_plan(const struct addition *addition, bool is_member, bool is_dry)
{
	unsigned number = addition->added->number;

	if (addition->kvctl->is_json && is_dry)
		output_json(json_pack(
		    "{s:b, s:i}", "applied", false, "shard", (int)number));
	if (addition->kvctl->is_json)
		return;
	if (is_member)
		printf("%s is shard %u already\n", addition->kvctl->words[0],
		    number);
	else
		printf("%s %s shard %u, with the users, limits and functions "
		       "of shard 1;\n"
		       "it has no slots until %s or move\n",
		    addition->kvctl->words[0],
		    is_dry ? "would become" : "becomes", number,
		    ADVICE("shard balance"));
	fflush(stdout);
}

static enum exit_code
add_shard(struct addition *addition, json_t *changes)
{
	bool is_dry = arguments_has(addition->kvctl->arguments, OPTION_DRY_RUN);
	bool is_member = is_finished(addition);
	enum exit_code code = is_member ? EXIT_DONE : check_addition(addition);
	struct error err;

	if (code != EXIT_DONE)
		return code;
	print_plan(addition, is_member, is_dry);
	if (is_dry)
		return EXIT_DONE;
	if (!is_member)
		code = write_shard(addition, changes);
	else if (shard_removal_write_leaving(addition->added, false, &err) !=
	    STATUS_OK)
		code = shard_link_fail(addition->added, &err);
	return code == EXIT_DONE ? shard_status_verify(addition->kvctl, changes,
				       addition->added->number)
				 : code;
}

enum exit_code
kvctl_shard_add(const struct kvctl *kvctl)
{
	struct addition addition = {.kvctl = kvctl};
	enum exit_code code =
	    deployment_open_joined(kvctl, &addition.deployment);
	json_t *changes = json_array();

	if (code == EXIT_DONE)
		code =
		    shard_removal_find(&addition.deployment, &addition.removed);
	if (code == EXIT_DONE)
		code = connect_store(&addition);
	if (code == EXIT_DONE)
		code = add_shard(&addition, changes);
	deployment_deinit(&addition.deployment);
	json_decref(changes);
	return code;
}
