#include "kvctl/shard/shard_selection.h"

#include "common/base/mem.h"
#include "common/engine/shard/slot.h"
#include "common/client/failover.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/shard/deployment.h"

static void
select_addressed(const struct kvctl *kvctl, struct shard_selection *selection)
{
	selection->shards = mem_new(sizeof(*selection->shards));
	selection->shards[selection->count++].kvctl = *kvctl;
}

static void
select_links(const struct kvctl *kvctl, struct shard_link *links, size_t count,
    struct shard_selection *selection)
{
	const struct shard_map *map = &selection->deployment->map;

	selection->shards = mem_new_array(count, sizeof(*selection->shards));
	selection->count = count;
	/* The map keeps its tables when a link is refreshed. */
	for (size_t i = 0; i < count; i++)
		selection->shards[i] = (struct selected_shard){
		    .kvctl = deployment_kvctl(kvctl, &links[i]),
		    .number = links[i].number,
		    .table = shard_map_find(map, links[i].number)->table};
}

static enum exit_code
select_named(const struct kvctl *kvctl, struct shard_selection *selection)
{
	struct shard_link *link;
	uint64_t number = 0;
	enum exit_code code;
	struct error err;

	if (arguments_number(kvctl->arguments, OPTION_SHARD, &number, &err) !=
		STATUS_OK ||
	    number < 1 || number > SHARD_NUMBER_MAX)
		return kvctl_misuse(kvctl,
		    "--shard takes a number from 1 to %u", SHARD_NUMBER_MAX);
	code = deployment_open(kvctl, selection->deployment);
	if (code != EXIT_DONE)
		return code;
	link = deployment_find(selection->deployment, (unsigned)number);
	if (link == NULL || link->info.table == NULL)
		return kvctl_say(EXIT_REFUSED, "there is no shard %u; see %s",
		    (unsigned)number, ADVICE("shard status"));
	/* Without shards.enabled, a restored copy serves its keys. */
	if (link->state != SHARD_UP &&
	    !(link->state == SHARD_WAITING && link->is_addressed &&
		link->report.serves_keys))
		return shard_link_fail(link, &link->failure);
	select_links(kvctl, link, 1, selection);
	return EXIT_DONE;
}

static bool
spans_shards(const struct kvctl *kvctl)
{
	return slot_of_range(kvctl->database, buffer_slice(&kvctl->keys.start),
		   buffer_slice(&kvctl->keys.end)) == SLOT_EVERY;
}

enum exit_code
shard_selection_open(const struct kvctl *kvctl, bool has_all_databases,
    struct shard_selection *out)
{
	struct deployment *deployment = mem_new(sizeof(*deployment));
	enum exit_code code;

	*out = (struct shard_selection){.deployment = deployment};
	if (arguments_has(kvctl->arguments, OPTION_SHARD))
		return select_named(kvctl, out);
	code = has_all_databases || spans_shards(kvctl)
	    ? deployment_open(kvctl, deployment)
	    : node_client_open(kvctl);
	if (code != EXIT_DONE)
		return code;
	if (!deployment->is_sharded) {
		node_client_nodes(kvctl)->is_bound = true;
		select_addressed(kvctl, out);
		return EXIT_DONE;
	}
	out->has_every_shard = true;
	select_links(kvctl, deployment->shards, deployment->count, out);
	return deployment_require_all(deployment);
}

void
shard_selection_deinit(struct shard_selection *selection)
{
	mem_free(selection->shards);
	if (selection->deployment != NULL)
		deployment_deinit(selection->deployment);
	mem_free(selection->deployment);
}

enum exit_code
shard_selection_confirm(struct shard_selection *selection)
{
	return selection->has_every_shard
	    ? deployment_check_unchanged(selection->deployment)
	    : EXIT_DONE;
}

bool
selected_shard_serves(
    const struct selected_shard *shard, unsigned database, struct slice key)
{
	return shard->table == NULL ||
	    !slot_table_is_foreign(shard->table, database, key);
}

enum status
selected_shard_wrap(const struct selected_shard *shard, struct error *err)
{
	return shard->number != 0 ? error_wrap(err, "shard %u", shard->number)
				  : err->code;
}

enum exit_code
shard_selection_refuse(const struct kvctl *kvctl, const char *advice)
{
	struct deployment deployment;
	enum exit_code code = deployment_open(kvctl, &deployment);

	if (code == EXIT_DONE && deployment.is_sharded)
		code = kvctl_say(EXIT_REFUSED,
		    "the keys are spread over %zu shards: %s", deployment.count,
		    advice);
	deployment_deinit(&deployment);
	return code;
}
