#include "kvctl/node/limit_verbs.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/engine/command/key_space.h"
#include "common/engine/command/system_keys.h"
#include "common/ipc/cluster_report.h"
#include "config/size_limits.h"
#include "config/value.h"
#include "kvctl/cli/amount_text.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/shard/shard_change.h"
#include "kvctl/shard/shard_link.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

#define KEY_BYTES sizeof(LIMIT_KEY_PREFIX MAXMEMORY_POLICY_NAME)

/* The number of attempts at a change that conflicts with another client's. */
#define TRIES 5

struct limit_change {
	bool is_shared; /* it concerns maxmemory */
	uint8_t database; /* 0 for maxmemory */
	char key[KEY_BYTES];
	const struct size_limit *limit; /* NULL: the limit is removed */
	bool keeps_policy;
};

/* Fails if the node does not have the database. Only shard 1 can say that. */
static enum status
check_database(struct shard_change *spread, const struct shard_link *link,
    struct error *err)
{
	const struct limit_change *change = spread->context;
	const struct frame_request empty_scan = {.opcode = FRAME_OPCODE_SCAN,
	    .database = change->database,
	    .start = slice_of("", 1),
	    .end = slice_of("\0", 2),
	    .count_max = 1};
	struct frame_reply reply;

	if (change->database == 0 || link->number > 1 ||
	    link->state != SHARD_UP)
		return STATUS_OK;
	return node_client_call(link->node, &empty_scan, &reply, err);
}

static void
add_write(struct frame_request *batch, struct buffer *list, const char *key,
    struct slice value)
{
	const struct frame_request write = {
	    .opcode = value.size > 0 ? FRAME_OPCODE_PUT : FRAME_OPCODE_DELETE,
	    .key = slice_of_string(key),
	    .value = value};

	frame_list_add_command(list, &write);
	batch->count++;
	batch->list = buffer_slice(list);
}

/* Writes or deletes entries without reading them. */
static enum status
write_entries(const struct limit_change *change, struct node_client *node,
    struct error *err)
{
	const struct size_limit *limit = change->limit;
	struct frame_request batch = {
	    .opcode = FRAME_OPCODE_BATCH, .database = SYSTEM_DATABASE};
	char text[SIZE_LIMIT_TEXT_BYTES] = "";
	struct buffer list = {0};
	struct frame_reply reply;
	enum status status;

	if (limit != NULL && change->is_shared)
		snprintf(text, sizeof(text), "%" PRIu64, limit->bytes);
	else if (limit != NULL)
		size_limit_format(*limit, text);
	add_write(&batch, &list, change->key, slice_of_string(text));
	if (change->is_shared && !change->keeps_policy)
		add_write(&batch, &list, LIMIT_KEY_PREFIX MAXMEMORY_POLICY_NAME,
		    limit != NULL ? eviction_policy_name(limit->policy)
				  : SLICE_EMPTY);
	status = node_client_call(node, &batch, &reply, err);
	buffer_deinit(&list);
	return status;
}

/*
 * The entry of a database holds both its size and its policy. The policy of
 * maxmemory is not kept, or a quota would evict keys. Returns CONFLICT after a
 * concurrent change.
 */
static enum status
try_resize(const struct limit_change *change, struct node_client *node,
    struct error *err)
{
	const struct frame_request info = {.opcode = FRAME_OPCODE_INFO};
	/* After this read, a follower's INFO has all earlier changes too. */
	struct frame_request request = {.opcode = FRAME_OPCODE_GET,
	    .flags = FRAME_CONSISTENCY_QUORUM,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(change->key)};
	struct size_limit limit = *change->limit;
	struct size_limits limits = {0};
	char text[SIZE_LIMIT_TEXT_BYTES];
	struct frame_reply reply;
	enum status status = node_client_call(node, &request, &reply, err);

	if (status != STATUS_OK && status != STATUS_NOT_FOUND)
		return status;
	request.opcode = FRAME_OPCODE_PUT;
	request.flags =
	    status == STATUS_OK ? FRAME_IF_SEQUENCE : FRAME_IF_ABSENT;
	request.sequence = status == STATUS_OK ? reply.entry.sequence : 0;
	if (node_client_call(node, &info, &reply, err) != STATUS_OK)
		return err->code;
	size_limits_set_list(&limits, frame_reply_info(&reply, "size_limits"));
	if (limits.has_own[change->database])
		limit.policy = limits.limits[change->database].policy;
	size_limit_format(limit, text);
	request.value = slice_of_string(text);
	return node_client_call(node, &request, &reply, err);
}

static enum status
apply_change(struct shard_change *spread, const struct shard_link *link,
    struct error *err)
{
	const struct limit_change *change = spread->context;
	enum status status = STATUS_CONFLICT;

	if (change->is_shared || !change->keeps_policy)
		return write_entries(change, link->node, err);
	for (int i = 0; i < TRIES && status == STATUS_CONFLICT; i++)
		status = try_resize(change, link->node, err);
	return status;
}

static enum exit_code
run_change(const struct kvctl *kvctl, struct limit_change *change)
{
	struct shard_change spread = {.prepare = check_database,
	    .apply = apply_change,
	    .context = change};
	uint64_t database;
	struct error err;

	if (strcmp(kvctl->words[0], MAXMEMORY_NAME) == 0) {
		change->is_shared = true;
		snprintf(
		    change->key, KEY_BYTES, LIMIT_KEY_PREFIX MAXMEMORY_NAME);
	} else if (value_parse_count(kvctl->words[0], &database, &err) ==
		STATUS_OK &&
	    database < SYSTEM_DATABASE) {
		change->database = (uint8_t)database;
		snprintf(change->key, KEY_BYTES, LIMIT_KEY_PREFIX "%u",
		    change->database);
	} else {
		return kvctl_say(EXIT_MISUSED,
		    "\"%.40s\" is neither the number of a database nor "
		    "\"" MAXMEMORY_NAME "\"",
		    kvctl->words[0]);
	}
	return kvctl_confirm(kvctl, shard_change_run(kvctl, &spread));
}

enum exit_code
kvctl_limit_set(const struct kvctl *kvctl)
{
	const char *policy = kvctl->word_count > 2 ? kvctl->words[2] : NULL;
	struct size_limit limit;
	struct limit_change change = {
	    .limit = &limit, .keeps_policy = policy == NULL};
	struct error err;

	if (config_parse_size_limit(kvctl->words[1], policy, &limit, &err) !=
	    STATUS_OK)
		return kvctl_say(EXIT_MISUSED, "%s", err.text);
	return run_change(kvctl, &change);
}

enum exit_code
kvctl_limit_unset(const struct kvctl *kvctl)
{
	struct limit_change change = {0};

	return run_change(kvctl, &change);
}

/* Status */

json_t *
limit_warnings(const json_t *databases, const json_t *cluster)
{
	json_t *warnings = json_array();
	const json_t *item;
	size_t i;

	json_array_foreach(databases, i, item)
	{
		if (!field_is(item, "warning", ""))
			json_array_append(
			    warnings, json_object_get(item, "warning"));
	}
	json_array_foreach(json_object_get(cluster, "members"), i, item)
	{
		if (field_is_true(item, "limits_differ"))
			json_array_append_new(warnings,
			    json_sprintf(CLUSTER_LIMITS_DIFFER,
				field_text(item, "name"),
				field_text(cluster, "node")));
	}
	return warnings;
}

static void
print_policy(const json_t *database)
{
	long long target_bytes = field_number(database, "target_bytes");
	char target[AMOUNT_TEXT_BYTES];

	printf("  %s", field_text(database, "policy"));
	if (field_is_true(database, "is_shared"))
		printf(", shares maxmemory");
	if (field_is_true(database, "is_full"))
		printf(", FULL");
	amount_text_size((uint64_t)target_bytes, target);
	if (target_bytes < field_number(database, "limit_bytes"))
		printf(", the disk has room for %s", target);
}

static void
print_database(const json_t *database)
{
	long long limit_bytes = field_number(database, "limit_bytes");
	long long hits = field_number(database, "hits");
	long long lookups = hits + field_number(database, "misses");
	/* The first count comes some seconds after the node's start. */
	char keys[AMOUNT_TEXT_BYTES] = "pending";
	char size[AMOUNT_TEXT_BYTES] = "pending";
	char limit[AMOUNT_TEXT_BYTES] = "none";
	char ratio[AMOUNT_TEXT_BYTES] = "-";
	char evicted[AMOUNT_TEXT_BYTES];

	if (json_object_get(database, "bytes") != NULL) {
		amount_text_count(
		    (uint64_t)field_number(database, "keys"), keys);
		amount_text_size(
		    (uint64_t)field_number(database, "bytes"), size);
	}
	if (limit_bytes > 0)
		amount_text_size((uint64_t)limit_bytes, limit);
	if (lookups > 0)
		snprintf(ratio, sizeof(ratio), "%.1f %%",
		    100.0 * (double)hits / (double)lookups);
	amount_text_count(
	    (uint64_t)field_number(database, "evicted_keys"), evicted);
	printf("%-8lld %12s %10s %10s %8s %12s",
	    field_number(database, "database"), keys, size, limit, ratio,
	    evicted);
	if (limit_bytes > 0)
		print_policy(database);
	putchar('\n');
}

void
limit_print_databases(const json_t *databases)
{
	const json_t *database;
	size_t i;

	if (json_array_size(databases) == 0)
		return;
	printf("\n%-8s %12s %10s %10s %8s %12s  %s\n", "DATABASE", "KEYS",
	    "SIZE", "LIMIT", "HITS", "EVICTED", "POLICY");
	json_array_foreach(databases, i, database) print_database(database);
	printf("Without a limit, KEYS and SIZE are those of the last scan.\n");
}
