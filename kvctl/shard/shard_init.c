/*
 * kvctl shard init. README.md explains why it can be interrupted, repeated and
 * run concurrently.
 */
#include <string.h>

#include "common/base/mem.h"
#include "common/codec/digest.h"
#include "common/codec/integer.h"
#include "common/engine/shard/shard_instance.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/shard/shard_addresses.h"
#include "kvctl/shard/shard_joining.h"
#include "kvctl/shard/shard_status.h"
#include "kvctl/shard/shard_sync.h"
#include "kvctl/shard/shard_writes.h"

_Static_assert(DIGEST_BYTES == DEPLOYMENT_ID_BYTES, "the id is a digest");

struct plan {
	const struct kvctl *kvctl;
	struct shard_link *links; /* numbered by their position */
	size_t count;
	struct shard_map map; /* the result, in the order of the links */
};

static enum exit_code
connect_stores(struct plan *plan)
{
	const struct kvctl *kvctl = plan->kvctl;
	struct error err;

	for (size_t i = 0; i < plan->count; i++) {
		struct shard_link *link = &plan->links[i];
		enum status status = i == 0
		    ? shard_link_open_addressed(link, kvctl, &err)
		    : shard_link_open(link, kvctl, kvctl->words[i - 1], &err);

		if (status == STATUS_OK)
			status = shard_link_inspect(link, &err);
		link->number = (unsigned)i + 1;
		if (status != STATUS_OK)
			return kvctl_say(kvctl_exit_code(status),
			    "shard %u (%.200s): %s", link->number,
			    i == 0 ? "the addressed node" : kvctl->words[i - 1],
			    err.text);
		for (size_t j = 0; j < i; j++)
			if (shard_joining_is_same_store(&plan->links[j], link))
				return kvctl_say(EXIT_REFUSED,
				    "%.200s is the same store as shard %zu%s, "
				    "or a copy of its data directory; "
				    "name each other shard once",
				    kvctl->words[i - 1], j + 1,
				    j == 0 ? ", the addressed node" : "");
	}
	return EXIT_DONE;
}

/* Returns true if all stores are shards of one deployment already. */
static bool
have_one_deployment(const struct plan *plan)
{
	const struct slot_table *first = plan->links[0].info.table;

	for (size_t i = 0; i < plan->count; i++) {
		const struct slot_table *table = plan->links[i].info.table;

		if (table == NULL ||
		    memcmp(table->deployment_id, first->deployment_id,
			DEPLOYMENT_ID_BYTES) != 0)
			return false;
	}
	return true;
}

static void
find_deployment_id(const struct plan *plan, uint8_t id[DEPLOYMENT_ID_BYTES])
{
	struct digest *digest;

	/* A shard that has rejoined since has another instance id. */
	if (have_one_deployment(plan)) {
		memcpy(id, plan->links[0].info.table->deployment_id,
		    DEPLOYMENT_ID_BYTES);
		return;
	}
	digest = digest_create();
	for (size_t i = 0; i < plan->count; i++) {
		uint8_t bytes[8];

		u64_store(bytes, plan->links[i].report.instance_id);
		digest_add(digest, slice_of(bytes, sizeof(bytes)));
	}
	digest_finish(digest, id);
	digest_close(digest);
}

static void
divide_slots(struct plan *plan)
{
	uint8_t id[DEPLOYMENT_ID_BYTES];

	find_deployment_id(plan, id);
	for (size_t i = 0; i < plan->count; i++) {
		const struct shard_link *link = &plan->links[i];
		const struct slot_range range = {
		    .first = (uint16_t)(KEY_SLOTS * i / plan->count),
		    .last = (uint16_t)(KEY_SLOTS * (i + 1) / plan->count - 1),
		    .state = SLOTS_SERVED,
		    .epoch = 1};
		struct shard_info row;

		shard_info_copy(&link->info, &row);
		slot_table_close(row.table);
		row.table = slot_table_create(
		    id, link->number, link->report.instance_id);
		slot_table_set(row.table, &range);
		if (plan->count > 1)
			shard_joining_mark_row(&row);
		shard_map_put(&plan->map, &row);
	}
}

/* Checks */

static enum exit_code
check_table(const struct shard_link *link, const struct slot_table *planned)
{
	const struct slot_table *table = link->info.table;

	if (table == NULL || slot_table_equal(table, planned))
		return EXIT_DONE;
	if (!shard_instance_has_joined(table, link->report.instance_id))
		return kvctl_say(EXIT_REFUSED,
		    "shard %u: the store is a restored or recovered shard of a "
		    "deployment; see kvctl shard rejoin --help",
		    link->number);
	if (table->is_whole)
		return kvctl_say(EXIT_REFUSED,
		    "shard %u: the store is already a deployment of one shard, "
		    "whose slots init cannot divide; see kvctl shard add "
		    "--help",
		    link->number);
	return kvctl_say(EXIT_REFUSED,
	    "shard %u: the store is already shard %u of a deployment. To "
	    "finish or repeat its init, name the same shards in the same "
	    "order. For a new shard, see kvctl shard add --help, and for one "
	    "that has lost its data, kvctl shard rejoin --help",
	    link->number, table->shard);
}

/* Shard 1 keeps the databases other than 0. */
static enum exit_code
check_emptiness(const struct shard_link *link)
{
	if (link->info.table != NULL ||
	    (!link->report.has_keys &&
		(link->number == 1 || !link->report.has_other_keys)))
		return EXIT_DONE;
	return kvctl_say(EXIT_REFUSED,
	    "shard %u: the store is not empty, and init divides the slots only "
	    "among empty stores%s",
	    link->number,
	    link->number == 1
		? "; without addresses, it makes this store a "
		  "deployment of one shard, to which kvctl shard add adds "
		  "others"
		: "");
}

static enum exit_code
check_stores(const struct plan *plan, bool is_remote)
{
	enum exit_code code = EXIT_DONE;

	for (size_t i = 0; code == EXIT_DONE && i < plan->count; i++) {
		const struct shard_link *link = &plan->links[i];

		code = shard_joining_check_members(link);
		if (code != EXIT_DONE || plan->count == 1)
			break;
		code = check_emptiness(link);
		if (code == EXIT_DONE)
			code = shard_joining_check_indexes(link);
		if (code == EXIT_DONE)
			code =
			    shard_addresses_check(link, plan->kvctl, is_remote);
		if (code == EXIT_DONE)
			code = shard_joining_check_login(
			    link, plan->links, plan->count);
	}
	return code == EXIT_DONE
	    ? shard_sync_check(&plan->links[0], plan->links, plan->count)
	    : code;
}

/* Each map is written last, and in one batch. */
static bool
is_finished(const struct plan *plan)
{
	for (size_t i = 0; i < plan->count; i++) {
		const struct shard_map *map = &plan->links[i].report.map;

		if (map->count < plan->count || map->shards[0].node_count == 0)
			return false;
	}
	return true;
}

/* The slots may have moved since, and shards may have joined or left. */
static bool
is_repeated(const struct plan *plan)
{
	if (!have_one_deployment(plan) || !is_finished(plan) ||
	    plan->links[0].info.table->shard != 1)
		return false;
	for (size_t i = 0; i < plan->count; i++) {
		const struct shard_link *link = &plan->links[i];
		const struct slot_table *table = link->info.table;

		if (table->instance_id != link->report.instance_id ||
		    (i > 0 && table->shard < link[-1].info.table->shard))
			return false;
	}
	return true;
}

/* Changes */

/* Returns the link with the next higher instance id, or NULL. */
static const struct shard_link *
next_by_instance(const struct plan *plan, const struct shard_link *previous)
{
	const struct shard_link *next = NULL;

	for (size_t i = 0; i < plan->count; i++) {
		uint64_t id = plan->links[i].report.instance_id;

		if ((previous == NULL || id > previous->report.instance_id) &&
		    (next == NULL || id < next->report.instance_id))
			next = &plan->links[i];
	}
	return next;
}

static enum exit_code
fail_unfinished(void)
{
	return kvctl_say(EXIT_OUTCOME_UNKNOWN,
	    "the deployment is unfinished; run the same command again");
}

static enum exit_code
write_tables(const struct plan *plan)
{
	const struct shard_link *link = NULL;
	size_t done_count = 0;
	struct error err;

	for (; (link = next_by_instance(plan, link)) != NULL; done_count++) {
		const struct shard_info *row =
		    &plan->map.shards[link->number - 1];
		enum exit_code code;

		if (shard_write_table(link, row->table, &err) == STATUS_OK)
			continue;
		code = shard_link_fail(link, &err);
		if (done_count == 0 && err.code != STATUS_UNKNOWN)
			return code;
		if (err.code != STATUS_CONFLICT)
			return fail_unfinished();
		return kvctl_say(EXIT_OUTCOME_UNKNOWN,
		    "this deployment cannot be finished; the stores that have "
		    "joined it need empty data directories again");
	}
	return EXIT_DONE;
}

static enum exit_code
write_deployment(const struct plan *plan, json_t *changes)
{
	enum exit_code code = write_tables(plan);
	struct error err;

	if (code != EXIT_DONE)
		return code;
	if (shard_sync_copy(&plan->links[0], plan->links, plan->count,
		SETTING_KIND_COUNT, changes) != EXIT_DONE)
		return fail_unfinished();
	for (size_t i = 0; i < plan->count; i++) {
		if (shard_write_map(&plan->links[i], &plan->map, &err) ==
		    STATUS_OK)
			continue;
		(void)shard_link_fail(&plan->links[i], &err);
		return fail_unfinished();
	}
	return EXIT_DONE;
}

static enum exit_code
run_plan(struct plan *plan, json_t *changes)
{
	enum exit_code code = connect_stores(plan);
	bool is_remote;

	if (code != EXIT_DONE)
		return code;
	if (is_repeated(plan)) {
		for (size_t i = 0; i < plan->count; i++)
			plan->links[i].number =
			    plan->links[i].info.table->shard;
		return EXIT_DONE;
	}
	is_remote = shard_addresses_are_remote(plan->links, plan->count);
	shard_addresses_set_contact(&plan->links[0], is_remote);
	divide_slots(plan);
	for (size_t i = 0; code == EXIT_DONE && i < plan->count; i++)
		code = check_table(&plan->links[i], plan->map.shards[i].table);
	if (code == EXIT_DONE)
		code = check_stores(plan, is_remote);
	return code == EXIT_DONE ? write_deployment(plan, changes) : code;
}

enum exit_code
kvctl_shard_init(const struct kvctl *kvctl)
{
	struct plan plan = {.kvctl = kvctl, .count = kvctl->word_count + 1};
	enum exit_code code = node_client_open(kvctl);
	json_t *changes;

	if (code != EXIT_DONE)
		return code;
	changes = json_array();
	plan.links = mem_new_array(plan.count, sizeof(*plan.links));
	code = run_plan(&plan, changes);
	if (code == EXIT_DONE) {
		shard_joining_await_contact(plan.links, plan.count);
		code = shard_status_verify(kvctl, changes, 0);
	}
	for (size_t i = 0; i < plan.count; i++)
		shard_link_deinit(&plan.links[i]);
	mem_free(plan.links);
	shard_map_deinit(&plan.map);
	json_decref(changes);
	return code;
}
