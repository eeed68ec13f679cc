#include "frontend/binary/frame_route.h"

#include <string.h>

#include "common/base/text.h"
#include "frontend/binary/frame_call.h"
#include "frontend/core/session/routing.h"
#include "frontend/core/session/session.h"
#include "frontend/core/worker/front_shard.h"
#include "frontend/core/worker/tally.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "common/protocols/binary/frame_slots.h"

static void
add_address(struct buffer *list, struct slice address)
{
	if (address.size == 0 || memchr(address.data, '/', address.size) ||
	    text_has_item(buffer_slice(list), ',', address))
		return;
	if (buffer_size(list) > 0)
		buffer_append_byte(list, ',');
	buffer_append_slice(list, address);
}

/* With all of them, a client survives a failover without another redirect. */
static void
add_other_addresses(struct buffer *list, const struct shard_info *owner)
{
	struct slice contact = slice_of_string(owner->contact);
	struct slice address;

	for (size_t i = 0; i < owner->node_count; i++)
		add_address(list,
		    slice_of_string(owner->nodes[i].addresses[SHARD_PORT_TCP]));
	while (contact.size > 0) {
		(void)text_cut(&contact, ',', &address);
		add_address(list, address);
	}
}

/* Sets the run around a hash slot that has one owner. */
static void
find_run(const struct shard_map *map, const struct shard_info *owner,
    struct frame_redirect *redirect)
{
	const struct slot_range *range =
	    slot_table_seek(owner->table, redirect->slot);
	/* The row of a move's target may still lack the slot. */
	int first = range != NULL && range->first < redirect->slot
	    ? range->first
	    : redirect->slot;
	struct slot_run run = shard_map_run(map, first);

	while (run.last < redirect->slot)
		run = shard_map_run(map, run.last + 1);
	redirect->first = run.first;
	redirect->last = run.last;
}

bool
frame_route_redirect(struct front *front, uint8_t opcode, uint64_t id,
    const char *message, struct buffer *out)
{
	struct frame_redirect redirect = {.slot = slot_parse_moved(message)};
	struct buffer addresses = {0};
	struct buffer text = {0};
	const struct shard_info *owner;
	const struct shard_map *map;
	struct error err;
	const char *leader =
	    front_shard_redirect(front, redirect.slot, SHARD_PORT_TCP, &err);

	if (leader == NULL) {
		frame_read_fail(
		    &(struct frame_request){.opcode = opcode, .id = id}, &err,
		    out);
		return false;
	}
	add_address(&addresses, slice_of_string(leader));
	map = front_shard_map(front);
	owner = shard_map_owner(map, redirect.slot);
	add_other_addresses(&addresses, owner);
	if (redirect.slot != SLOT_OTHER_DATABASES)
		find_run(map, owner, &redirect);
	redirect.shard = owner->table->shard;
	redirect.addresses = buffer_slice(&addresses);
	frame_redirect_append(&text, &redirect);
	frame_reply_failure(out, opcode, id,
	    &(struct frame_failure){
		.status = FRAME_STATUS_MOVED, .text = buffer_slice(&text)});
	buffer_deinit(&addresses);
	buffer_deinit(&text);
	return true;
}

static enum answer
refuse_cross_slot(const struct frame_request *asked, struct request *request,
    uint32_t index, const char *text)
{
	frame_reply_failure(request->out, (uint8_t)asked->opcode, asked->id,
	    &(struct frame_failure){.status = FRAME_STATUS_CROSS_SLOT,
		.index = index,
		.text = slice_of_string(text)});
	request_set_error(request, tally_reason(STATUS_CROSS_SLOT));
	return ANSWER_REPLIED;
}

/* `index` is that of the key or command that routing has refused. */
static enum answer
refuse_request(struct session *session, const struct frame_request *asked,
    struct request *request, uint32_t index, const struct error *err)
{
	/* The reply would be discarded, and the redirect counted twice. */
	if (session->writes.count > 0)
		return ANSWER_WAITS;
	if (err->code == STATUS_CROSS_SLOT)
		return refuse_cross_slot(asked, request, index,
		    "the keys may be on several shards: use a prefix that "
		    "contains a whole {tag}, or a local request to each shard");
	if (err->code != STATUS_MOVED) {
		frame_read_fail(asked, err, request->out);
		request_set_error(request, tally_reason(err->code));
	} else if (!frame_route_redirect(session->front, (uint8_t)asked->opcode,
		       asked->id, err->text, request->out)) {
		request_set_error(request, tally_reason(STATUS_UNAVAILABLE));
	}
	return ANSWER_REPLIED;
}

/* Returns the number of the shard that serves a slot; 0 if it is not known. */
static unsigned
find_owner(struct front *front, int slot)
{
	const struct shard_info *owner =
	    shard_map_owner(front_shard_map(front), slot);

	return owner != NULL ? owner->table->shard : 0;
}

void
frame_route_prepare(struct front *front, const struct frame_request *asked,
    struct request *request)
{
	struct frame_slots slots = frame_slots_begin(asked);
	int slot;

	if (request->class == REQUEST_READ && routing_is_isolated(front) &&
	    frame_slots_next(&slots, &slot))
		routing_prepare_redirect(front, request, slot);
}

enum answer
frame_route_check(struct session *session, const struct frame_request *asked,
    struct request *request)
{
	struct frame_slots slots = frame_slots_begin(asked);
	unsigned first_owner = 0; /* 0: this shard */
	struct error err;
	int slot;

	for (uint32_t i = 0; frame_slots_next(&slots, &slot); i++) {
		enum routing_verdict verdict;
		unsigned owner = 0;

		/* The store does not check ranges, so the table must be new. */
		if (UNLIKELY(slot == SLOT_EVERY))
			(void)!front_refresh(session->front, &err);
		verdict = routing_check(session, request, slot, &err);
		if (UNLIKELY(verdict == ROUTING_WAITS))
			return ANSWER_WAITS;
		if (UNLIKELY(verdict == ROUTING_REFUSED) &&
		    (err.code != STATUS_MOVED ||
			(owner = find_owner(session->front, slot)) == 0))
			return refuse_request(session, asked, request, i, &err);
		if (i == 0)
			first_owner = owner;
		else if (owner != first_owner)
			return refuse_cross_slot(asked, request, i,
			    "the keys are on several shards: give them the "
			    "same {tag}, or split the request");
	}
	if (LIKELY(first_owner == 0 && !request->needs_no_majority))
		return ANSWER_DONE;
	if (first_owner == 0)
		routing_fail_isolated(&err);
	return refuse_request(session, asked, request, 0, &err);
}
