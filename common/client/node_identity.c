#include "common/client/node_identity.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/buffer.h"
#include "common/base/text.h"
#include "common/codec/hex.h"
#include "common/engine/shard/shard_instance.h"
#include "common/engine/shard/shard_report.h"
#include "common/client/client.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

_Static_assert(NODE_DEPLOYMENT_ID_BYTES == DEPLOYMENT_ID_BYTES, "the same id");

static struct node_identity
describe_report(const struct shard_report *report)
{
	const struct slot_table *table = report->info.table;
	struct node_identity identity = {.is_cluster = report->is_cluster,
	    .is_enabled = report->is_enabled,
	    .instance_id = report->instance_id,
	    .generation = report->info.generation};

	if (table != NULL) {
		identity.is_sharded = report->is_enabled || !table->is_whole;
		identity.has_joined =
		    shard_instance_has_joined(table, report->instance_id);
		identity.shard = table->shard;
		memcpy(identity.deployment_id, table->deployment_id,
		    DEPLOYMENT_ID_BYTES);
	}
	return identity;
}

static enum status
ask_store_id(struct client *client, struct node_identity *identity,
    struct frame_reply *reply, struct error *err)
{
	const struct frame_request request = {.opcode = FRAME_OPCODE_INFO};
	struct slice id;

	if (client_call(client, &request, reply, err) != STATUS_OK)
		return err->code;
	id = frame_reply_info(reply, "store_id");
	if (id.size > 0 && id.size < sizeof(identity->store_id))
		memcpy(identity->store_id, id.data, id.size);
	return STATUS_OK;
}

enum status
node_identity_ask(struct client *client, struct node_identity *out,
    struct frame_reply *reply, struct error *err)
{
	const struct frame_request request = {
	    .opcode = FRAME_OPCODE_SHARD, .flags = FRAME_CONSISTENCY_LOCAL};
	enum status status = client_call(client, &request, reply, err);
	struct node_identity identity;
	struct shard_report report;

	*out = (struct node_identity){0};
	if (status != STATUS_OK)
		return status;
	if (shard_report_decode(reply->bytes, &report, err) != STATUS_OK) {
		reply->failure.status = FRAME_STATUS_INTERNAL;
		return err->code;
	}
	identity = describe_report(&report);
	shard_report_deinit(&report);
	if (!identity.is_sharded &&
	    ask_store_id(client, &identity, reply, err) != STATUS_OK)
		return err->code;
	*out = identity;
	out->is_known = true;
	return STATUS_OK;
}

static bool
is_same_instance(const struct node_identity *a, const struct node_identity *b)
{
	return a->instance_id != 0 && a->instance_id == b->instance_id;
}

bool
node_identity_has_same_data(
    const struct node_identity *known, const struct node_identity *found)
{
	/* `kvctl cluster found` may give the store a new instance. */
	bool is_converted = !known->is_cluster && found->is_cluster &&
	    known->store_id[0] != '\0' &&
	    strcmp(known->store_id, found->store_id) == 0;

	return known->instance_id == 0 || found->instance_id == 0 ||
	    is_same_instance(known, found) || is_converted;
}

static enum status
check_unsharded(const struct node_identity *known,
    const struct node_identity *found, struct error *err)
{
	if (node_identity_has_same_data(known, found))
		return STATUS_OK;
	return error_set(err, STATUS_UNAVAILABLE,
	    "the node belongs to another store than the one that answered "
	    "first, or that store was restored or recovered");
}

static enum status
check_instance(const struct node_identity *known,
    const struct node_identity *found, bool needs_same_shard, struct error *err)
{
	bool is_successor =
	    found->has_joined && found->generation > known->generation;
	/* With shards.enabled, a restored copy refuses keys by itself. */
	bool serves_only_live_keys = found->has_joined || found->is_enabled;

	if (known->instance_id == 0 || is_same_instance(known, found) ||
	    (needs_same_shard ? is_successor : serves_only_live_keys))
		return STATUS_OK;
	return error_set(err, STATUS_UNAVAILABLE,
	    "the node belongs to another instance of shard %u, which is "
	    "outdated or waits for kvctl shard rejoin",
	    found->shard);
}

enum status
node_identity_check(const struct node_identity *known,
    const struct node_identity *found, struct identity_rule rule,
    struct error *err)
{
	if (!known->is_sharded && !found->is_sharded)
		return rule.needs_same_store
		    ? check_unsharded(known, found, err)
		    : STATUS_OK;
	/* The store has become a shard, or a new member lacks the table yet. */
	if (is_same_instance(known, found) &&
	    (known->shard == 0 || found->shard == 0))
		return STATUS_OK;
	if (found->shard == 0)
		return error_set(err, STATUS_UNAVAILABLE,
		    "the node's store is not a shard; see kvctl shard status");
	if (known->shard == 0 ||
	    memcmp(known->deployment_id, found->deployment_id,
		DEPLOYMENT_ID_BYTES) != 0)
		return error_set(err, STATUS_UNAVAILABLE,
		    "the node belongs to another deployment");
	if (rule.needs_same_shard && known->shard != found->shard)
		return error_set(err, STATUS_UNAVAILABLE,
		    "the node belongs to shard %u, not to shard %u",
		    found->shard, known->shard);
	return check_instance(known, found, rule.needs_same_shard, err);
}

void
node_identity_format(const struct node_identity *identity, struct buffer *out)
{
	buffer_printf(out,
	    "instance %016" PRIx64 " cluster %d sharded %d shard %u of ",
	    identity->instance_id, identity->is_cluster, identity->is_sharded,
	    identity->shard);
	hex_append(out, identity->deployment_id, DEPLOYMENT_ID_BYTES);
	buffer_printf(out, " store %s\n",
	    identity->store_id[0] != '\0' ? identity->store_id : "-");
}

bool
node_identity_parse(const char *text, struct node_identity *out)
{
	struct node_identity identity = {.is_known = true};
	char deployment[2 * DEPLOYMENT_ID_BYTES + 1] = "";
	char is_cluster;
	char is_sharded;

	if (sscanf(text,
		"instance %16" SCNx64
		" cluster %c sharded %c shard %3u of %32s store %32s",
		&identity.instance_id, &is_cluster, &is_sharded,
		&identity.shard, deployment, identity.store_id) != 6)
		return false;
	for (size_t i = 0; i < DEPLOYMENT_ID_BYTES; i++) {
		int byte = text_hex_byte(slice_of(&deployment[2 * i], 2));

		if (byte < 0)
			return false;
		identity.deployment_id[i] = (uint8_t)byte;
	}
	identity.is_cluster = is_cluster == '1';
	identity.is_sharded = is_sharded == '1';
	if (strcmp(identity.store_id, "-") == 0)
		identity.store_id[0] = '\0';
	*out = identity;
	return true;
}
