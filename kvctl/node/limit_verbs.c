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
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

#define KEY_BYTES sizeof(LIMIT_KEY_PREFIX MAXMEMORY_POLICY_NAME)

static bool
is_shared(const struct kvctl *kvctl)
{
	return strcmp(kvctl->words[0], MAXMEMORY_NAME) == 0;
}

struct limit_change {
	uint8_t database; /* 0 for maxmemory */
	struct frame_request batch;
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

static enum status
send_batch(struct shard_change *spread, const struct shard_link *link,
    struct error *err)
{
	const struct limit_change *change = spread->context;
	struct frame_reply reply;

	return node_client_call(link->node, &change->batch, &reply, err);
}

static void
add_write(struct buffer *list, const char *key, struct slice value)
{
	const struct frame_request write = {
	    .opcode = value.size > 0 ? FRAME_OPCODE_PUT : FRAME_OPCODE_DELETE,
	    .key = slice_of_string(key),
	    .value = value};

	frame_list_add_command(list, &write);
}

/* Stores the limit, or deletes it if it is NULL. */
static enum exit_code
write_limit(const struct kvctl *kvctl, const struct size_limit *limit)
{
	struct limit_change change = {.batch = {.opcode = FRAME_OPCODE_BATCH,
					  .database = SYSTEM_DATABASE}};
	struct shard_change spread = {
	    .prepare = check_database, .apply = send_batch, .context = &change};
	char text[SIZE_LIMIT_TEXT_BYTES] = "";
	struct buffer list = {0};
	char key[KEY_BYTES];
	enum exit_code code;
	uint64_t database;
	struct error err;

	if (is_shared(kvctl)) {
		if (limit != NULL)
			snprintf(text, sizeof(text), "%" PRIu64, limit->bytes);
		add_write(&list, LIMIT_KEY_PREFIX MAXMEMORY_NAME,
		    slice_of_string(text));
		add_write(&list, LIMIT_KEY_PREFIX MAXMEMORY_POLICY_NAME,
		    limit != NULL ? eviction_policy_name(limit->policy)
				  : SLICE_EMPTY);
		change.batch.count = 2;
	} else if (value_parse_count(kvctl->words[0], &database, &err) ==
		STATUS_OK &&
	    database < SYSTEM_DATABASE) {
		change.database = (uint8_t)database;
		snprintf(
		    key, KEY_BYTES, LIMIT_KEY_PREFIX "%u", change.database);
		if (limit != NULL)
			size_limit_format(*limit, text);
		add_write(&list, key, slice_of_string(text));
		change.batch.count = 1;
	} else {
		return kvctl_say(EXIT_MISUSED,
		    "\"%.40s\" is neither the number of a database nor "
		    "\"" MAXMEMORY_NAME "\"",
		    kvctl->words[0]);
	}
	change.batch.list = buffer_slice(&list);
	code = shard_change_run(kvctl, &spread);
	buffer_deinit(&list);
	return code;
}

/* Reads the policy in force. */
static enum exit_code
read_policy(const struct kvctl *kvctl, unsigned *policy)
{
	const struct frame_request info = {.opcode = FRAME_OPCODE_INFO};
	struct size_limits limits = {0};
	unsigned number = SHARED_LIMIT;
	struct frame_reply reply;
	uint64_t database;
	struct error err;
	enum exit_code code = node_client_ask(kvctl, &info, &reply);

	if (code != EXIT_DONE)
		return code;
	size_limits_set_list(&limits, frame_reply_info(&reply, "size_limits"));
	if (value_parse_count(kvctl->words[0], &database, &err) == STATUS_OK &&
	    database < SHARED_LIMIT)
		number = size_limits_number(&limits, (unsigned)database);
	*policy = limits.limits[number].policy;
	return EXIT_DONE;
}

/* Sets a limit with the default policy, and reports a policy that it ends. */
static enum exit_code
write_size(const struct kvctl *kvctl, const struct size_limit *limit)
{
	unsigned policy = 0;
	enum exit_code code = read_policy(kvctl, &policy);
	struct slice name = eviction_policy_name(policy);

	if (code == EXIT_DONE)
		code = write_limit(kvctl, limit);
	if (code != EXIT_DONE || policy == limit->policy)
		return code;
	return kvctl_say(EXIT_DONE,
	    "note: the policy changed from %.*s to noeviction, the default; to "
	    "keep it, run: kvctl limit set %s %s %.*s",
	    (int)name.size, (const char *)name.data, kvctl->words[0],
	    kvctl->words[1], (int)name.size, (const char *)name.data);
}

enum exit_code
kvctl_limit_set(const struct kvctl *kvctl)
{
	struct size_limit limit;
	struct error err;

	if (config_parse_size_limit(kvctl->words[1],
		kvctl->word_count > 2 ? kvctl->words[2] : NULL, &limit,
		&err) != STATUS_OK)
		return kvctl_say(EXIT_MISUSED, "%s", err.text);
	return kvctl->word_count > 2 ? write_limit(kvctl, &limit)
				     : write_size(kvctl, &limit);
}

enum exit_code
kvctl_limit_unset(const struct kvctl *kvctl)
{
	return write_limit(kvctl, NULL);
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
}
