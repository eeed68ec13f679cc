#include "kvctl/shard/shard_figures.h"

#include "common/base/arithmetic.h"
#include "common/base/failure_timeout.h"
#include "common/codec/decimal.h"
#include "common/client/failover.h"
#include "kvctl/connect/node_client.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"

#define NODE_TIMEOUT_MS failure_timeout(SILENCE_OF_SHARD, 5000)

static uint64_t
find_number(const struct frame_reply *reply, const char *name, uint64_t absent)
{
	int64_t number;

	return decimal_parse(frame_reply_info(reply, name), &number) &&
		number >= 0
	    ? (uint64_t)number
	    : absent;
}

static void
add_node(struct shard_figures *figures, struct node_client *node)
{
	const struct frame_request request = {.opcode = FRAME_OPCODE_INFO};
	struct frame_reply reply;
	struct error ignored;

	if (node_client_call(node, &request, &reply, &ignored) != STATUS_OK)
		return;
	figures->room_bytes = u64_min(figures->room_bytes,
	    find_number(&reply, "import_room_bytes",
		find_number(&reply, "database_0_room_bytes", UINT64_MAX)));
	figures->backup_s =
	    u64_max(figures->backup_s, find_number(&reply, "backup_time", 0));
	figures->cross_slot_count += find_number(&reply, "cross_slot_total", 0);
	(void)restore_record_decode(frame_reply_info(&reply, "restore_record"),
	    &figures->restore_record);
}

struct shard_figures
shard_figures_read(const struct shard_link *link, const struct kvctl *kvctl)
{
	struct shard_figures figures = {.room_bytes = UINT64_MAX};

	add_node(&figures, link->node);
	for (size_t i = 0; i < link->info.node_count; i++) {
		const struct shard_node *member = &link->info.nodes[i];
		const char *address = member->addresses[SHARD_PORT_TCP];
		struct node_client *node;

		if (i == link->report.self || !member->is_up ||
		    address[0] == '\0')
			continue;
		node = node_client_create_other(kvctl, address);
		node_client_failover(node)->options.timeout_ms =
		    NODE_TIMEOUT_MS;
		add_node(&figures, node);
		node_client_close(node);
	}
	return figures;
}

enum status
shard_figures_read_store(
    const struct shard_link *link, struct shard_store *out, struct error *err)
{
	const struct frame_request request = {.opcode = FRAME_OPCODE_INFO};
	struct frame_reply reply;

	if (node_client_call(link->node, &request, &reply, err) != STATUS_OK)
		return err->code;
	out->features = (uint32_t)find_number(&reply, "format_features", 0);
	out->sequence = find_number(&reply, "sequence", 0);
	return STATUS_OK;
}

struct shard_size
shard_figures_read_size(const struct shard_link *link)
{
	const struct frame_request request = {
	    .opcode = FRAME_OPCODE_INFO, .flags = FRAME_WITH_SIZE};
	struct frame_reply reply;
	struct error ignored;

	if (node_client_call(link->node, &request, &reply, &ignored) !=
	    STATUS_OK)
		return (struct shard_size){0};
	return (struct shard_size){find_number(&reply, "database_0_bytes", 0),
	    find_number(&reply, "database_0_keys", 0)};
}
