#include "kvctl/shard/shard_joining.h"

#include <string.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/sleep.h"
#include "common/client/moment.h"
#include "kvctl/cli/advice.h"
#include "kvctl/connect/stored_indexes.h"

/* A row has this problem until a sharder has tried the shard's addresses. */
#define NOT_CONTACTED "it has not been contacted yet"
#define CONTACT_TIMEOUT_MS 10000
#define POLL_MS 50

/* Cluster clients also need distinct node ids, which a restore keeps. */
bool
shard_joining_is_same_store(
    const struct shard_link *a, const struct shard_link *b)
{
	return a->report.instance_id == b->report.instance_id ||
	    (a->info.node_count > 0 && b->info.node_count > 0 &&
		strcmp(a->info.nodes[0].id, b->info.nodes[0].id) == 0);
}

enum exit_code
shard_joining_check_members(const struct shard_link *link)
{
	for (size_t i = 0; i < link->info.node_count; i++) {
		const struct shard_node *node = &link->info.nodes[i];

		if (!node->is_up)
			return kvctl_say(EXIT_REFUSED,
			    "shard %u: node %s is down; start it, or remove it "
			    "with kvctl cluster remove on a member of that "
			    "shard",
			    link->number, node->name);
	}
	return EXIT_DONE;
}

enum exit_code
shard_joining_check_login(
    const struct shard_link *link, const struct shard_link *links, size_t count)
{
	for (size_t i = 0; link->report.user[0] == '\0' && i < count; i++)
		if (&links[i] != link && links[i].needs_login)
			return kvctl_say(EXIT_REFUSED,
			    "shard %u cannot log in to shard %u, which "
			    "requires that: set shards.user and "
			    "shards.password_file on its nodes",
			    link->number, links[i].number);
	return EXIT_DONE;
}

enum exit_code
shard_joining_check_indexes(const struct shard_link *link)
{
	if ((link->info.table != NULL && !link->info.table->is_whole) ||
	    !stored_indexes_may_exist(link->node, 0))
		return EXIT_DONE;
	return kvctl_say(EXIT_REFUSED,
	    "shard %u has search indexes in database 0, and search does not "
	    "work across shards; drop them first (FT._LIST, FT.DROPINDEX)",
	    link->number);
}

void
shard_joining_mark_row(struct shard_info *row)
{
	shard_info_set_problem(
	    row, SHARD_NOT_JOINED, clock_wall_ms(&clock_system), NOT_CONTACTED);
}

bool
shard_joining_is_marked(const struct shard_info *row)
{
	return strcmp(row->problem_text, NOT_CONTACTED) == 0;
}

static bool
has_tried_all(const struct shard_map *map)
{
	for (size_t i = 0; i < map->count; i++)
		if (shard_joining_is_marked(&map->shards[i]))
			return false;
	return true;
}

void
shard_joining_await_contact(struct shard_link *links, size_t count)
{
	uint64_t end_ms = moment_ms() + CONTACT_TIMEOUT_MS;
	struct error ignored;

	for (size_t i = 0; count > 1 && i < count; i++) {
		struct shard_link *link = &links[i];
		const struct shard_map *map = &link->report.map;

		while (shard_link_refresh(link, &ignored) == STATUS_OK &&
		    !has_tried_all(map) && moment_ms() < end_ms)
			sleep_ms(POLL_MS);
		for (size_t j = 0; j < map->count; j++)
			if (map->shards[j].table->shard != link->number &&
			    shard_joining_is_marked(&map->shards[j]))
				kvctl_warn(
				    "shard %u has not contacted shard %u "
				    "yet; see %s",
				    link->number, map->shards[j].table->shard,
				    ADVICE("shard status"));
	}
}
