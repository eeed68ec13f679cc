#include "kvctl/connect/stored_indexes.h"

#include "common/codec/decimal.h"
#include "common/engine/command/catalog_flush.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

bool
stored_indexes_may_exist(struct node_client *node, int database)
{
	struct frame_request request = {.opcode = FRAME_OPCODE_INFO};
	struct command range = catalog_flush_all();
	struct catalog_bounds bounds;
	struct buffer start = {0};
	struct frame_reply reply;
	struct frame_entry entry;
	struct error err;
	int64_t features;
	bool may_exist;

	if (node_client_call(node, &request, &reply, &err) != STATUS_OK ||
	    !decimal_parse(
		frame_reply_info(&reply, "format_features"), &features) ||
	    (features & FEATURE_SEARCH) == 0)
		return false;
	if (database >= 0)
		range = catalog_flush_database((uint8_t)database, &bounds);
	request = (struct frame_request){.opcode = FRAME_OPCODE_SCAN,
	    .database = SYSTEM_DATABASE,
	    .flags = FRAME_KEYS_ONLY,
	    .end = range.value};
	reply.next = range.key;
	do {
		buffer_replace(&start, reply.next);
		request.start = buffer_slice(&start);
		may_exist = node_client_call(node, &request, &reply, &err) !=
			STATUS_OK ||
		    frame_reply_next_entry(&reply.list, &entry);
	} while (!may_exist && reply.more);
	buffer_deinit(&start);
	return may_exist;
}
