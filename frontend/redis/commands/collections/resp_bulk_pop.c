#include "frontend/redis/commands/collections/resp_bulk_pop.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/base/rng.h"
#include "common/codec/checksum.h"
#include "common/engine/types/members.h"
#include "frontend/redis/commands/resp_collections.h"
#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/replies/resp_ranges.h"
#include "common/protocols/resp/resp_writer.h"

/* Half of storaged's limit: other clients may change the set meanwhile. */
#define SMALL_POP_BYTES_MAX (ELEMENTS_BYTES_MAX / 2)

/* A larger share of the members is picked in one pass over all of them. */
#define SAMPLED_SHARE 8U

/* The average bytes that RESP adds to a member's size in the set. */
#define FRAMING_BYTES 7U

/* After this many failed draws in a row, members must be lost. */
#define MISSES_MAX 65536U

struct picker {
	const struct value_view *set;
	struct rng rng;
	uint64_t wanted; /* members that are still to be picked */
	struct buffer removal; /* a mutation with the picked members */
};

bool
resp_pop_is_bulk(const struct value_view *set, uint64_t count)
{
	count = u64_min(count, set->count);
	return set->is_large &&
	    set->bytes / set->count * count > SMALL_POP_BYTES_MAX;
}

static bool
wants_more(const struct picker *picker)
{
	return picker->wanted > 0 &&
	    buffer_size(&picker->removal) <= RESP_REPLY_BYTES_MAX;
}

static void
pick_member(struct picker *picker, struct slice member)
{
	elements_add(&picker->removal, member, SLICE_EMPTY);
	picker->wanted--;
}

/* Selection sampling: each member is picked with the chance wanted / left. */
static enum status
pick_in_one_pass(struct picker *picker, struct error *err)
{
	struct collection_cursor cursor = value_chunks_all(picker->set);
	uint64_t left = picker->set->count;
	enum status status = STATUS_OK;
	struct buffer chunk = {0};

	while (status == STATUS_OK && wants_more(picker)) {
		struct element element;
		struct slice rest;

		status = collection_cursor_is_done(cursor)
		    ? resp_fail_lost(err)
		    : value_chunks_read(picker->set, &cursor,
			  CHUNK_ELEMENTS_MAX, &chunk, err);
		rest = buffer_slice(&chunk);
		while (status == STATUS_OK && picker->wanted > 0 &&
		    element_take(&rest, VALUE_SET, &element))
			if (rng_below(&picker->rng, left--) < picker->wanted)
				pick_member(picker, element.member);
	}
	buffer_deinit(&chunk);
	return status;
}

/* Picks a member of a random bucket, unless its position is in `drawn`. */
static enum status
draw_member(struct picker *picker, struct members *drawn, struct arena *memory,
    struct error *err)
{
	uint32_t cursor = (uint32_t)(rng_next(&picker->rng) >> 32U);
	uint32_t position[2];
	const struct slice name = slice_of(position, sizeof(position));
	struct element element = {0};
	struct value_page page;
	bool is_new;

	if (value_view_page(picker->set,
		&(struct page_request){.cursor = cursor}, &page,
		err) != STATUS_OK)
		return err->code;
	if (page.rest.count == 0)
		return STATUS_OK;
	position[0] = (uint32_t)page.next;
	position[1] = (uint32_t)rng_below(&picker->rng, page.rest.count);
	if (members_find(drawn, name) != MEMBER_NONE)
		return STATUS_OK;
	for (uint32_t i = 0; i <= position[1]; i++)
		if (!value_page_next(&page, &element))
			return resp_fail_lost(err);
	(void)members_add(drawn, arena_dup(memory, name), &is_new);
	pick_member(picker, element.member);
	return STATUS_OK;
}

static enum status
pick_by_draws(struct picker *picker, struct error *err)
{
	enum status status = STATUS_OK;
	struct arena memory = {0};
	struct members drawn;
	uint32_t misses = 0;

	members_init(&drawn, &memory, (uint32_t)picker->wanted);
	while (status == STATUS_OK && wants_more(picker)) {
		uint64_t wanted = picker->wanted;

		status = misses < MISSES_MAX
		    ? draw_member(picker, &drawn, &memory, err)
		    : resp_fail_lost(err);
		misses = picker->wanted == wanted ? misses + 1 : 0;
	}
	arena_deinit(&memory);
	return status;
}

static enum answer
refuse_count(struct resp_call *call, const struct value_view *set)
{
	return resp_refuse_limit(call,
	    "ERR not applied: the reply would have over %u bytes; pop at most "
	    "%" PRIu64 " elements at once",
	    RESP_REPLY_BYTES_MAX,
	    RESP_REPLY_BYTES_MAX / (set->bytes / set->count + FRAMING_BYTES));
}

static enum answer
remove_and_reply(
    struct resp_call *call, const struct picker *picker, uint64_t count)
{
	struct slice removal = buffer_slice(&picker->removal);
	enum answer answer;

	call->form = PENDING_REPLIED;
	answer = count == picker->set->count
	    ? resp_queue_deletion(call)
	    : resp_queue_mutation(call, removal);
	if (answer != ANSWER_QUEUED)
		return answer;
	if (call->count > 2)
		resp_write_set(call->out, resp_protocol(call), count);
	resp_write_elements(call, elements_named(removal), PART_MEMBER);
	return answer;
}

/*
 * A transaction that runs again must pick the same members, or it would not
 * find the new version of the set. So the seed is the state of the set, which
 * includes the store's secret seed for hashes.
 */
static enum answer
pop_members(
    struct resp_call *call, const struct value_view *set, uint64_t count)
{
	struct picker picker = {.set = set,
	    .rng = rng_seeded(checksum64(set->value, set->sequence)),
	    .wanted = count};
	enum answer answer;
	enum status status;
	struct error err;

	elements_begin(&picker.removal, ELEMENTS_REMOVE, VALUE_SET);
	status = count > set->count / SAMPLED_SHARE
	    ? pick_in_one_pass(&picker, &err)
	    : pick_by_draws(&picker, &err);
	if (status != STATUS_OK)
		answer = resp_reply_failure(call, &err);
	else if (picker.wanted > 0)
		answer = refuse_count(call, set);
	else
		answer = remove_and_reply(call, &picker, count);
	buffer_deinit(&picker.removal);
	return answer;
}

bool
resp_bulk_pop(struct resp_call *call, uint64_t count, enum answer *answer)
{
	struct value_view set;

	if (call->staging == NULL)
		return false;
	*answer = ANSWER_REPLIED;
	if (!resp_open_collection(call, 1, 1U << VALUE_SET, &set))
		return true;
	if (!resp_pop_is_bulk(&set, count))
		return false;
	count = u64_min(count, set.count);
	if (count * (set.bytes / set.count + FRAMING_BYTES) >
	    RESP_REPLY_BYTES_MAX)
		*answer = refuse_count(call, &set);
	else
		*answer = pop_members(call, &set, count);
	return true;
}
