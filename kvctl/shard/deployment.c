#include "kvctl/shard/deployment.h"

#include <pthread.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/engine/shard/shard_instance.h"
#include "kvctl/cli/advice.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/shard/shard_addresses.h"

/* The links by number, while they are being found. */
struct search {
	const struct kvctl *kvctl;
	uint8_t deployment_id[DEPLOYMENT_ID_BYTES];
	bool has_id;
	struct shard_link links[SHARD_NUMBER_MAX + 1];
	struct buffer tried[SHARD_NUMBER_MAX + 1]; /* lists of addresses */
};

struct attempt {
	pthread_t thread;
	bool has_thread;
	const struct search *search;
	struct shard_link *link;
	struct buffer addresses;
};

static void *
run_attempt(void *context)
{
	struct attempt *attempt = context;

	shard_link_find(attempt->link, attempt->search->kvctl,
	    address_list_text(&attempt->addresses),
	    attempt->search->deployment_id);
	return NULL;
}

/* Adds the row's untried addresses to the attempt at its shard. */
static void
add_row(struct search *search, const struct shard_info *row,
    struct attempt *attempts)
{
	unsigned number = row->table->shard;
	struct shard_link *link = &search->links[number];
	struct buffer addresses = {0};

	if (link->node != NULL) {
		if (link->info.contact[0] == '\0')
			memcpy(link->info.contact, row->contact,
			    SHARD_CONTACT_BYTES);
		return;
	}
	if (link->number == 0) {
		link->number = number;
		shard_info_copy(row, &link->info);
		error_set(&link->failure, STATUS_UNAVAILABLE,
		    "no TCP address is known");
	}
	address_list_add_shard(&addresses, row);
	address_list_add(&attempts[number].addresses, buffer_slice(&addresses),
	    &search->tried[number]);
	address_list_add(
	    &search->tried[number], buffer_slice(&addresses), NULL);
	buffer_deinit(&addresses);
}

/* Tries the addresses that the maps have added. Returns false if none has. */
static bool
search_once(struct search *search)
{
	struct attempt *attempts =
	    mem_new_array(SHARD_NUMBER_MAX + 1, sizeof(*attempts));
	bool has_tried = false;

	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++) {
		const struct shard_map *map = &search->links[i].report.map;

		for (size_t row = 0; row < map->count; row++)
			add_row(search, &map->shards[row], attempts);
	}
	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++) {
		struct attempt *attempt = &attempts[i];

		if (buffer_size(&attempt->addresses) == 0)
			continue;
		has_tried = true;
		attempt->search = search;
		attempt->link = &search->links[i];
		attempt->has_thread = pthread_create(&attempt->thread, NULL,
					  run_attempt, attempt) == 0;
		if (!attempt->has_thread)
			run_attempt(attempt);
	}
	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++) {
		if (attempts[i].has_thread)
			pthread_join(attempts[i].thread, NULL);
		buffer_deinit(&attempts[i].addresses);
	}
	mem_free(attempts);
	return has_tried;
}

/* Moves a link into the search. One without a table gets the index 0. */
static enum status
add_link(struct search *search, struct shard_link *link, struct error *err)
{
	const struct slot_table *table = link->info.table;
	unsigned number = table != NULL ? table->shard : 0;

	if (table == NULL && !link->is_addressed)
		return error_set(
		    err, STATUS_INVALID, "the store is not a shard");
	if (table != NULL && search->has_id &&
	    memcmp(table->deployment_id, search->deployment_id,
		DEPLOYMENT_ID_BYTES) != 0)
		return error_set(err, STATUS_INVALID,
		    "the store is shard %u of another deployment", number);
	if (search->links[number].node != NULL)
		return error_set(err, STATUS_INVALID,
		    "the store is shard %u, which was already named", number);
	if (table != NULL) {
		memcpy(search->deployment_id, table->deployment_id,
		    DEPLOYMENT_ID_BYTES);
		search->has_id = true;
	}
	search->links[number] = *link;
	*link = (struct shard_link){0};
	return STATUS_OK;
}

static enum exit_code
add_named_link(struct search *search, const char *addresses)
{
	struct shard_link link = {0};
	enum exit_code code = EXIT_DONE;
	struct error err;

	if (shard_link_open(&link, search->kvctl, addresses, &err) !=
		STATUS_OK ||
	    add_link(search, &link, &err) != STATUS_OK) {
		error_wrap(&err, "%s", addresses);
		code = kvctl_fail(&err);
	}
	shard_link_deinit(&link);
	return code;
}

/* A replaced instance serves until its sharder has reached another shard. */
static void
check_replaced(struct shard_link *link, const struct deployment *deployment)
{
	for (size_t i = 0; i < deployment->count; i++) {
		const struct shard_link *other = &deployment->shards[i];
		const struct shard_info *row =
		    shard_map_find(&other->report.map, link->number);

		if (link->state != SHARD_UP || other->state != SHARD_UP ||
		    row == NULL || row->generation < link->info.generation ||
		    row->table->instance_id == link->report.instance_id)
			continue;
		link->state = SHARD_REPLACED;
		error_set(&link->failure, STATUS_CONFLICT,
		    "shard %u has recorded another instance of it: stop the "
		    "outdated one, and run kvctl shard rejoin on the other",
		    other->number);
	}
}

static void
build_map(struct deployment *deployment)
{
	shard_map_deinit(&deployment->map);
	for (size_t i = 0; i < deployment->count; i++) {
		struct shard_link *link = &deployment->shards[i];
		struct shard_info info;

		if (link->info.table == NULL)
			continue;
		deployment->is_sharded |= !link->info.table->is_whole;
		shard_info_copy(&link->info, &info);
		shard_map_put(&deployment->map, &info);
	}
	for (size_t i = 0; i < deployment->count; i++)
		check_replaced(&deployment->shards[i], deployment);
}

static void
finish_search(struct search *search, struct deployment *out)
{
	out->shards = mem_new_array(SHARD_NUMBER_MAX + 1, sizeof(*out->shards));
	for (unsigned i = 0; i <= SHARD_NUMBER_MAX; i++) {
		struct shard_link *link = &search->links[i];

		buffer_deinit(&search->tried[i]);
		if (link->node != NULL || link->number != 0)
			out->shards[out->count++] = *link;
	}
	build_map(out);
}

/* The map of a copy leads to the live shards, so they are listed as down. */
static void
isolate_copy(struct search *search, const struct shard_link *addressed,
    struct error *isolation)
{
	const struct shard_report *report = &addressed->report;
	/* A restored store that waits for `cluster found` has no id. */
	const struct shard_instance instance = {.table = addressed->info.table,
	    .id = report->instance_id,
	    .has_sharder = shard_instance_has_sharder(&addressed->info),
	    .is_starting = report->is_starting || report->instance_id == 0};

	if (report->map.count <= 1 ||
	    shard_instance_is_live(&instance, isolation))
		return;
	isolation->code = STATUS_CONFLICT;
	for (size_t i = 0; i < report->map.count; i++) {
		const struct shard_info *row = &report->map.shards[i];
		struct shard_link *link = &search->links[row->table->shard];

		if (row->table->shard == addressed->number)
			continue;
		link->number = row->table->shard;
		shard_info_copy(row, &link->info);
		error_copy(&link->failure, isolation);
	}
}

static enum exit_code
open_deployment(
    const struct kvctl *kvctl, bool is_at_words, struct deployment *out)
{
	struct shard_link link = {0};
	size_t word_count = is_at_words ? kvctl->word_count : 0;
	struct search *search;
	struct error err;
	enum exit_code code = node_client_open(kvctl);

	*out = (struct deployment){0};
	if (code != EXIT_DONE)
		return code;
	search = mem_new(sizeof(*search));
	search->kvctl = kvctl;
	if (shard_link_open_addressed(&link, kvctl, &err) != STATUS_OK)
		code = kvctl_fail(&err);
	else if (!is_at_words)
		isolate_copy(search, &link, &out->isolation);
	if (code == EXIT_DONE && add_link(search, &link, &err) != STATUS_OK)
		code = kvctl_fail(&err);
	shard_link_deinit(&link);
	for (size_t i = 0; code == EXIT_DONE && i < word_count; i++)
		code = add_named_link(search, kvctl->words[i]);
	while (code == EXIT_DONE && out->isolation.code == STATUS_OK &&
	    search_once(search))
		continue;
	finish_search(search, out);
	mem_free(search);
	return code;
}

enum exit_code
deployment_open(const struct kvctl *kvctl, struct deployment *out)
{
	return open_deployment(kvctl, false, out);
}

enum exit_code
deployment_open_at_words(const struct kvctl *kvctl, struct deployment *out)
{
	return open_deployment(kvctl, true, out);
}

enum exit_code
deployment_open_joined(const struct kvctl *kvctl, struct deployment *out)
{
	enum exit_code code = deployment_open(kvctl, out);
	const struct shard_link *addressed;

	if (code != EXIT_DONE)
		return code;
	deployment_refresh(out);
	addressed = deployment_addressed(out);
	if (addressed->state != SHARD_UP)
		return shard_link_fail(addressed, &addressed->failure);
	if (out->isolation.code != STATUS_OK)
		return kvctl_fail(&out->isolation);
	if (addressed->info.table == NULL)
		return kvctl_say(EXIT_REFUSED,
		    "this store is not a shard: run %s first, and then set "
		    "shards.enabled on its nodes",
		    ADVICE("shard init"));
	if (out->shards[0].number != 1)
		return kvctl_say(EXIT_REFUSED,
		    "this shard does not know shard 1: repeat the kvctl shard "
		    "init or add that was interrupted");
	return EXIT_DONE;
}

static bool
is_reachable_shard(const struct shard_link *link)
{
	return link->state != SHARD_DOWN && link->info.table != NULL;
}

static void
mark_down(struct shard_link *link, const struct error *err)
{
	link->state = SHARD_DOWN;
	error_copy(&link->failure, err);
}

void
deployment_read_moves(
    struct deployment *deployment, enum consistency consistency)
{
	struct error err;

	for (size_t i = 0; i < deployment->count; i++) {
		struct shard_link *link = &deployment->shards[i];

		if (is_reachable_shard(link) &&
		    shard_link_read_move(link, consistency, &err) != STATUS_OK)
			mark_down(link, &err);
	}
}

/* A move that has ended between the two readings is in the tables. */
void
deployment_refresh(struct deployment *deployment)
{
	struct error err;

	deployment_read_moves(deployment, CONSISTENCY_QUORUM);
	for (size_t i = 0; i < deployment->count; i++) {
		struct shard_link *link = &deployment->shards[i];

		if (is_reachable_shard(link) &&
		    shard_link_refresh(link, &err) != STATUS_OK)
			mark_down(link, &err);
	}
	build_map(deployment);
}

struct shard_link *
deployment_put(struct deployment *deployment, struct shard_link *link)
{
	struct shard_link *place = deployment_find(deployment, link->number);

	if (place != NULL)
		shard_link_deinit(place);
	else
		place = &deployment->shards[deployment->count++];
	*place = *link;
	*link = (struct shard_link){0};
	return place;
}

void
deployment_drop(struct deployment *deployment, const struct shard_set *shards)
{
	size_t count = 0;

	for (size_t i = 0; i < deployment->count; i++) {
		struct shard_link *link = &deployment->shards[i];

		if (shard_set_has(shards, link->number))
			shard_link_deinit(link);
		else
			deployment->shards[count++] = *link;
	}
	deployment->count = count;
	build_map(deployment);
}

void
deployment_deinit(struct deployment *deployment)
{
	for (size_t i = 0; i < deployment->count; i++)
		shard_link_deinit(&deployment->shards[i]);
	mem_free(deployment->shards);
	shard_map_deinit(&deployment->map);
	*deployment = (struct deployment){0};
}

enum exit_code
deployment_require_all(const struct deployment *deployment)
{
	enum exit_code code = EXIT_DONE;

	if (!deployment->is_sharded)
		return EXIT_DONE;
	for (size_t i = 0; i < deployment->count; i++) {
		const struct shard_link *link = &deployment->shards[i];

		if (link->state != SHARD_UP)
			code = shard_link_fail(link, &link->failure);
	}
	for (int slot = 0; code == EXIT_DONE && slot < KEY_SLOTS;) {
		struct slot_run run = shard_map_run(&deployment->map, slot);

		if (run.owner == NULL)
			code = kvctl_say(EXIT_REFUSED,
			    "no shard serves the slots %d-%d; see %s",
			    run.first, run.last, ADVICE("shard status"));
		slot = run.last + 1;
	}
	return code;
}

enum exit_code
deployment_check_unchanged(struct deployment *deployment)
{
	struct error err;

	for (size_t i = 0; deployment->is_sharded && i < deployment->count;
	     i++) {
		struct shard_link *link = &deployment->shards[i];
		const struct shard_info *before =
		    shard_map_find(&deployment->map, link->number);

		if (link->node == NULL)
			return shard_link_fail(link, &link->failure);
		if (shard_link_refresh(link, &err) != STATUS_OK)
			return shard_link_fail(link, &err);
		if (link->state != SHARD_UP ||
		    !deployment_has_same_slots(link->info.table, before->table))
			return kvctl_say(EXIT_REFUSED,
			    "the slots of shard %u changed while the command "
			    "ran; run it again",
			    before->table->shard);
	}
	return EXIT_DONE;
}

bool
deployment_has_same_slots(
    const struct slot_table *a, const struct slot_table *b)
{
	return a != NULL && b != NULL && a->instance_id == b->instance_id &&
	    slot_table_same_owner(a, b, SLOT_LOCAL);
}

struct kvctl
deployment_kvctl(const struct kvctl *kvctl, struct shard_link *link)
{
	struct kvctl copy = *kvctl;

	copy.node = &link->node;
	return copy;
}

struct shard_link *
deployment_find(const struct deployment *deployment, unsigned number)
{
	for (size_t i = 0; i < deployment->count; i++)
		if (deployment->shards[i].number == number)
			return &deployment->shards[i];
	return NULL;
}

struct shard_link *
deployment_addressed(const struct deployment *deployment)
{
	struct shard_link *link = deployment->shards;

	while (!link->is_addressed)
		link++;
	return link;
}
