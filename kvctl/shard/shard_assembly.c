#include "kvctl/shard/shard_assembly.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/codec/digest.h"
#include "common/codec/integer.h"
#include "common/os/clock.h"
#include "common/engine/shard/move_step.h"
#include "common/engine/shard/shard_fence.h"
#include "common/engine/shard/shard_instance.h"
#include "common/client/failover.h"
#include "kvctl/cli/advice.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/db/unfinished_import.h"
#include "kvctl/shard/old_addresses.h"
#include "kvctl/shard/restored_slots.h"
#include "kvctl/shard/shard_addresses.h"
#include "kvctl/shard/shard_figures.h"
#include "kvctl/shard/shard_joining.h"
#include "kvctl/shard/shard_removal.h"
#include "kvctl/shard/shard_status.h"
#include "kvctl/shard/shard_sync.h"
#include "kvctl/shard/shard_writes.h"
#include "kvctl/shard/slot_text.h"

struct assembly {
	const struct kvctl *kvctl;
	bool is_clone;
	/* Its map is the result. A clone has only the named stores. */
	struct deployment stores;
	struct shard_set left_out; /* removed earlier, or by --without */
	uint8_t id[DEPLOYMENT_ID_BYTES]; /* of the result */
	struct buffer unanswered; /* the original's addresses without a node */
};

#define FOR_EACH_STORE(link, assembly)                                    \
	for (struct shard_link *link = (assembly)->stores.shards;         \
	     link < (assembly)->stores.shards + (assembly)->stores.count; \
	     link++)

static bool
has_joined(const struct shard_link *link)
{
	return shard_instance_has_joined(
	    link->info.table, link->report.instance_id);
}

static bool
has_id(const struct slot_table *table, const uint8_t id[DEPLOYMENT_ID_BYTES])
{
	return memcmp(table->deployment_id, id, DEPLOYMENT_ID_BYTES) == 0;
}

/* Connecting */

static int
compare_numbers(const void *first, const void *second)
{
	const struct shard_link *a = first;
	const struct shard_link *b = second;

	return (int)a->number - (int)b->number;
}

/* The maps of a clone's stores lead to the original, so they are not used. */
static enum exit_code
connect_named(struct assembly *assembly)
{
	const struct kvctl *kvctl = assembly->kvctl;
	struct deployment *stores = &assembly->stores;
	enum exit_code code = node_client_open(kvctl);
	struct error err;

	stores->shards =
	    mem_new_array(kvctl->word_count + 1, sizeof(*stores->shards));
	for (size_t i = 0; code == EXIT_DONE && i <= kvctl->word_count; i++) {
		struct shard_link *link = &stores->shards[stores->count++];
		const char *name =
		    i == 0 ? "the addressed node" : kvctl->words[i - 1];

		if ((i == 0 ? shard_link_open_addressed(link, kvctl, &err)
			    : shard_link_open(link, kvctl, name, &err)) !=
		    STATUS_OK)
			code = kvctl_say(kvctl_exit_code(err.code),
			    "%.200s: %s", name, err.text);
		else if (link->number == 0)
			code = kvctl_say(EXIT_REFUSED,
			    "%.200s is not a shard; see kvctl shard restore "
			    "--help",
			    name);
		else if (deployment_find(stores, link->number) != link)
			code = kvctl_say(EXIT_REFUSED,
			    "%.200s is shard %u, which was already named", name,
			    link->number);
	}
	qsort(stores->shards, stores->count, sizeof(*stores->shards),
	    compare_numbers);
	return code;
}

static enum exit_code
connect_stores(struct assembly *assembly)
{
	struct deployment *stores = &assembly->stores;
	enum exit_code code = assembly->is_clone
	    ? connect_named(assembly)
	    : deployment_open_at_words(assembly->kvctl, stores);
	struct error err;

	if (code == EXIT_DONE)
		code = shard_removal_find(stores, &assembly->left_out);
	if (code != EXIT_DONE)
		return code;
	if (!slot_text_parse_shards(
		assembly->kvctl->arguments->options[OPTION_WITHOUT],
		&assembly->left_out) ||
	    shard_set_has(&assembly->left_out, 1))
		return kvctl_misuse(assembly->kvctl,
		    "--without takes shards other than 1, such as 3 or 3,4");
	FOR_EACH_STORE(link, assembly)
		if (link->node != NULL &&
		    shard_set_has(&assembly->left_out, link->number))
			return kvctl_say(EXIT_REFUSED,
			    "shard %u was removed, or is named in --without, "
			    "but it answers; stop it",
			    link->number);
	deployment_drop(stores, &assembly->left_out);
	shard_map_deinit(&stores->map);
	FOR_EACH_STORE(link, assembly) {
		if (link->node == NULL)
			return kvctl_say(shard_link_fail(link, &link->failure),
			    "start all restored shards, and give the address "
			    "of each that has moved");
		if (shard_link_inspect(link, &err) != STATUS_OK)
			return shard_link_fail(link, &err);
		if (link->number == 0)
			return kvctl_say(EXIT_REFUSED,
			    "this store is not a shard; see kvctl shard "
			    "restore --help");
	}
	return EXIT_DONE;
}

/* A repeated clone computes the same id, and so completes the first one. */
static void
decide_id(struct assembly *assembly)
{
	struct digest *digest;

	if (!assembly->is_clone) {
		memcpy(assembly->id,
		    assembly->stores.shards->info.table->deployment_id,
		    DEPLOYMENT_ID_BYTES);
		return;
	}
	digest = digest_create();
	/* Without this, the id would be the one that init gives the stores. */
	digest_add(digest, slice_of_string("clone"));
	FOR_EACH_STORE(link, assembly) {
		uint8_t bytes[8];

		u64_store(bytes, link->report.instance_id);
		digest_add(digest, slice_of(bytes, sizeof(bytes)));
	}
	digest_finish(digest, assembly->id);
	digest_close(digest);
}

/* Checks */

/* Returns true if an earlier run has given the store the map of all stores. */
static bool
is_assembled(const struct assembly *assembly, const struct shard_link *store)
{
	FOR_EACH_STORE(link, assembly) {
		const struct shard_info *row =
		    shard_map_find(&store->report.map, link->number);

		if (row == NULL ||
		    row->table->instance_id != link->report.instance_id)
			return false;
	}
	return has_id(store->info.table, assembly->id);
}

static enum exit_code
check_restored(const struct assembly *assembly)
{
	const struct shard_link *first = NULL; /* with the original's id */

	FOR_EACH_STORE(link, assembly) {
		const struct slot_table *table = link->info.table;

		if (shard_fence_of(table) != FENCE_NONE ||
		    (has_joined(link) && !is_assembled(assembly, link)))
			return kvctl_say(EXIT_REFUSED,
			    "shard %u is in service, or is a copy of a data "
			    "directory, and not a restored backup; %s",
			    link->number,
			    assembly->is_clone
				? "check the addresses, and --endpoint"
				: "run kvctl shard rejoin without --all on "
				  "each restored shard, or see kvctl shard "
				  "clone --help");
		if (has_id(table, assembly->id))
			continue;
		if (first == NULL)
			first = link;
		if (!has_id(table, first->info.table->deployment_id))
			return kvctl_say(EXIT_REFUSED,
			    "shards %u and %u are of different deployments",
			    first->number, link->number);
	}
	return EXIT_DONE;
}

static enum exit_code
check_complete(const struct assembly *assembly)
{
	for (unsigned number = 1; number <= SHARD_NUMBER_MAX; number++) {
		bool is_known = number == 1;

		FOR_EACH_STORE(link, assembly)
			is_known |=
			    shard_map_find(&link->report.map, number) != NULL;
		if (is_known && !shard_set_has(&assembly->left_out, number) &&
		    deployment_find(&assembly->stores, number) == NULL)
			return kvctl_say(EXIT_REFUSED,
			    "shard %u is missing; give the address of its "
			    "restored store",
			    number);
	}
	return EXIT_DONE;
}

static enum exit_code
check_old_address(struct assembly *assembly, const char *address)
{
	struct shard_report report;
	enum exit_code code = old_addresses_probe(
	    assembly->kvctl, address, &report, &assembly->unanswered);
	const struct slot_table *table = report.info.table;
	bool is_serving = table != NULL && has_id(table, assembly->id) &&
	    (report.instance_id == table->instance_id ||
		report.instance_id == 0);

	FOR_EACH_STORE(link, assembly)
		is_serving &= report.instance_id != link->report.instance_id;
	shard_report_deinit(&report);
	if (is_serving)
		return kvctl_say(EXIT_REFUSED,
		    "a node of the original deployment still answers at %s; "
		    "stop all its nodes permanently, or run %s to keep both",
		    address, ADVICE("shard clone"));
	return code;
}

static enum exit_code
check_original_is_gone(struct assembly *assembly)
{
	char address[SHARD_ADDRESS_BYTES];
	enum exit_code code = EXIT_DONE;
	struct buffer known = {0};
	struct slice rest;

	FOR_EACH_STORE(link, assembly)
		for (size_t i = 0; i < link->report.map.count; i++)
			address_list_add_shard(
			    &known, &link->report.map.shards[i]);
	rest = buffer_slice(&known);
	while (code == EXIT_DONE && address_list_next(&rest, address))
		code = check_old_address(assembly, address);
	buffer_deinit(&known);
	return code;
}

/* Each host may have restored the newest backup, at a different time. */
static enum exit_code
check_same_plan(const struct assembly *assembly)
{
	struct restore_record first = {0};
	unsigned first_number = 0;

	FOR_EACH_STORE(link, assembly) {
		const struct restore_record record =
		    shard_figures_read(link, assembly->kvctl).restore_record;

		if (!restore_record_applies(
			&record, link->report.table_sequence))
			continue;
		if (first_number == 0) {
			first = record;
			first_number = link->number;
		}
		if (strcmp(record.plan, first.plan) != 0)
			return kvctl_say(EXIT_REFUSED,
			    "shard %u was restored to %s, but shard %u to %s. "
			    "Restore all shards from one backup, or to one "
			    "moment; --yes lets them serve as they are",
			    first_number, first.plan, link->number,
			    record.plan);
	}
	return EXIT_DONE;
}

static enum exit_code
check_stores(struct assembly *assembly)
{
	const struct deployment *stores = &assembly->stores;
	bool is_remote =
	    shard_addresses_are_remote(stores->shards, stores->count);
	enum exit_code code = check_restored(assembly);

	if (code == EXIT_DONE)
		code = check_complete(assembly);
	if (code == EXIT_DONE && !assembly->is_clone)
		code = check_original_is_gone(assembly);
	shard_addresses_set_contact(deployment_addressed(stores), is_remote);
	FOR_EACH_STORE(link, assembly) {
		/* Without targets, only the permission is checked. */
		if (code == EXIT_DONE)
			code = shard_sync_check(link, NULL, 0);
		if (code == EXIT_DONE && stores->count > 1)
			code = shard_addresses_check(
			    link, assembly->kvctl, is_remote);
	}
	return code;
}

/* The new map */

/*
 * A backup does not know the rejoins and moves that followed it. The time is
 * above their generations and epochs, so an old node that runs again loses.
 */
static uint64_t
find_least_count(const struct assembly *assembly)
{
	return assembly->is_clone ? 0 : clock_wall_ms(&clock_system) / 1000;
}

static enum exit_code
check_owners(const struct assembly *assembly, const struct slot_set *unowned)
{
	struct buffer text = {0};

	if (slot_set_count(unowned) == 0 ||
	    arguments_has(assembly->kvctl->arguments, OPTION_YES))
		return EXIT_DONE;
	(void)kvctl_say(EXIT_REFUSED,
	    "no shard has all keys of the slots %.200s. Restore all shards to "
	    "the same moment; if it was within a second of a handover, choose "
	    "another. --yes gives up those keys",
	    slot_text_format(unowned, &text));
	buffer_deinit(&text);
	return EXIT_REFUSED;
}

static enum exit_code
decide_map(struct assembly *assembly)
{
	struct deployment *stores = &assembly->stores;
	struct slot_table *tables[SHARD_NUMBER_MAX] = {0};
	struct slot_table *old[SHARD_NUMBER_MAX] = {0};
	uint64_t least = find_least_count(assembly);
	struct slot_set unowned = {0};

	for (size_t i = 0; i < stores->count; i++) {
		const struct shard_link *link = &stores->shards[i];

		old[i] = link->info.table;
		tables[i] = slot_table_create(
		    assembly->id, link->number, link->report.instance_id);
	}
	restored_slots_decide(old, tables, stores->count, least, &unowned);
	for (size_t i = 0; i < stores->count; i++) {
		const struct shard_link *link = &stores->shards[i];
		struct shard_info row;

		shard_info_copy(&link->info, &row);
		slot_table_close(has_joined(link) ? tables[i] : row.table);
		if (!has_joined(link)) {
			row.table = tables[i];
			row.generation = u64_max(row.generation + 1, least);
		}
		if (stores->count > 1)
			shard_joining_mark_row(&row);
		shard_map_put(&stores->map, &row);
	}
	shard_removal_put(&stores->map, &assembly->left_out);
	return check_owners(assembly, &unowned);
}

/* Changes */

static enum status
write_id(
    const struct assembly *assembly, struct shard_link *link, struct error *err)
{
	const struct move_step step = {.kind = SLOTS_CLONE,
	    .entries = slice_of(assembly->id, DEPLOYMENT_ID_BYTES)};
	struct failover *nodes = node_client_failover(link->node);

	if (has_id(link->info.table, assembly->id))
		return STATUS_OK;
	if (shard_write_step(link, &step, link->report.table_sequence, err) !=
	    STATUS_OK)
		return err->code;
	memcpy(
	    nodes->expected.deployment_id, assembly->id, DEPLOYMENT_ID_BYTES);
	failover_disconnect(nodes);
	return shard_link_refresh(link, err);
}

static enum status
write_old_addresses(
    const struct assembly *assembly, struct shard_link *link, struct error *err)
{
	return old_addresses_write(
	    link, assembly->id, &assembly->unanswered, err);
}

static enum status
write_map(
    const struct assembly *assembly, struct shard_link *link, struct error *err)
{
	return shard_write_map(link, &assembly->stores.map, err);
}

static enum status
write_table(
    const struct assembly *assembly, struct shard_link *link, struct error *err)
{
	return shard_write_table(link,
	    shard_map_find(&assembly->stores.map, link->number)->table, err);
}

static enum exit_code
write_deployment(const struct assembly *assembly)
{
	static enum status (*const steps[])(
	    const struct assembly *, struct shard_link *, struct error *) = {
	    write_id, write_old_addresses, write_map, write_table};
	struct error err;

	for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++)
		FOR_EACH_STORE(link, assembly) {
			if (steps[i](assembly, link, &err) == STATUS_OK)
				continue;
			(void)shard_link_fail(link, &err);
			return kvctl_say(EXIT_OUTCOME_UNKNOWN,
			    "the deployment is unfinished; run the same "
			    "command again");
		}
	return EXIT_DONE;
}

/* The users come from the backup, but each node logs in by its own settings. */
static enum exit_code
check_logins(struct assembly *assembly)
{
	struct deployment *stores = &assembly->stores;

	shard_joining_await_contact(stores->shards, stores->count);
	FOR_EACH_STORE(link, assembly)
		for (size_t i = 0; i < link->report.map.count; i++) {
			const struct shard_info *row =
			    &link->report.map.shards[i];
			enum shard_problem problem = row->problem;

			if (problem != SHARD_LOGIN_REFUSED &&
			    problem != SHARD_TLS_FAILED)
				continue;
			return kvctl_say(EXIT_OUTCOME_UNKNOWN,
			    "the shards serve their keys, but shard %u cannot "
			    "reach shard %u (%s): restart their nodes with %s, "
			    "and run the same command again",
			    link->number, row->table->shard, row->problem_text,
			    problem == SHARD_TLS_FAILED
				? "certificates that shards.tls_authority "
				  "trusts"
				: "the same password, which for shards.user is "
				  "that of the backup");
		}
	return EXIT_DONE;
}

static enum exit_code
assemble(const struct kvctl *kvctl, bool is_clone)
{
	struct assembly assembly = {.kvctl = kvctl, .is_clone = is_clone};
	enum exit_code code = connect_stores(&assembly);
	json_t *changes = json_array();
	bool is_finished = true;

	if (code == EXIT_DONE) {
		decide_id(&assembly);
		code = check_stores(&assembly);
		FOR_EACH_STORE(link, &assembly)
			is_finished &= has_joined(link);
	}
	if (code == EXIT_DONE && is_finished)
		kvctl_note("all these shards serve already; nothing was "
			   "changed");
	else if (code == EXIT_DONE)
		code = decide_map(&assembly);
	/* --yes also gives up lost slots, so those are reported first. */
	if (code == EXIT_DONE && !arguments_has(kvctl->arguments, OPTION_YES))
		code = check_same_plan(&assembly);
	if (code == EXIT_DONE && !is_finished)
		code = write_deployment(&assembly);
	if (code == EXIT_DONE)
		code = check_logins(&assembly);
	if (code == EXIT_DONE)
		code = arguments_has(kvctl->arguments, OPTION_YES)
		    ? shard_status_verify_with_loss(kvctl, changes)
		    : shard_status_verify(kvctl, changes, 0);
	if (code == EXIT_DONE)
		FOR_EACH_STORE(link, &assembly)
			unfinished_import_warn_of_shard(
			    node_client_failover(link->node), link->number);
	deployment_deinit(&assembly.stores);
	buffer_deinit(&assembly.unanswered);
	json_decref(changes);
	return code;
}

enum exit_code
shard_assembly_rejoin(const struct kvctl *kvctl)
{
	static const enum option single[] = {
	    OPTION_CLAIM, OPTION_EMPTY, OPTION_LOST, OPTION_COUNT};
	enum exit_code code =
	    kvctl_exclude(kvctl, single, "cannot be used with --all");

	return code == EXIT_DONE ? assemble(kvctl, false) : code;
}

enum exit_code
kvctl_shard_clone(const struct kvctl *kvctl)
{
	return assemble(kvctl, true);
}
