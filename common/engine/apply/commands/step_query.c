#include "common/engine/apply/commands/step_query.h"

#include "common/base/check.h"
#include "common/engine/apply/apply_store.h"
#include "common/engine/apply/collections/ordered_value.h"
#include "common/engine/apply/sorted_sets/member_scores.h"
#include "common/engine/command/fence.h"
#include "common/engine/types/key_query.h"

static void
reply(struct step *step, const struct key_answer *answer)
{
	step->reply.has_old = true;
	step->reply.old = key_answer_encode(answer,
	    arena_new(step->memory,
		KEY_ANSWER_HEAD_BYTES_MAX + answer->elements.size));
}

static void
answer_deadline(struct step *step)
{
	uint64_t deadline_ms = step->entry.deadline_ms;

	reply(step,
	    &(struct key_answer){.has_key = step->present,
		.number = deadline_ms,
		.ttl_ms = deadline_ms == 0
		    ? 0
		    : deadline_ms - step->evaluation->now_ms});
}

static enum status
find_member(void *value, struct slice member, struct element *out, bool *found,
    struct error *err)
{
	return member_scores_get(value, member, out, found, err);
}

static void
reply_unreadable(struct step *step)
{
	reply(step, &(struct key_answer){.is_unreadable = true});
}

static enum status
answer_sorted_set(
    struct step *step, const struct key_query *query, struct error *err)
{
	uint8_t memory[KEY_ANSWER_ELEMENT_BYTES_MAX];
	struct ordered value;
	const struct key_query_source source = {
	    &value.tree, &value, find_member, memory};
	struct key_answer answer;

	if (step->present && step->entry.type != VALUE_SORTED_SET) {
		reply(step,
		    &(struct key_answer){
			.has_key = true, .is_wrong_type = true});
		return STATUS_OK;
	}
	if (ordered_value_read(step, VALUE_SORTED_SET, &value)) {
		if (key_query_answer(query, &source, &answer, err) ==
		    STATUS_OK) {
			if (!answer.is_too_long)
				reply(step, &answer);
			return STATUS_OK;
		}
		if (value.nodes.has_failed || err->code != STATUS_CORRUPT)
			return err->code;
	}
	/* The value is malformed. Without an answer, its reader reports it. */
	if (query->is_required)
		reply_unreadable(step);
	return STATUS_OK;
}

enum status
step_query_evaluate(
    struct step *step, enum group_result *result, struct error *err)
{
	struct key_query query;

	CHECK(key_query_decode(step->command.value, &query));
	/*
	 * Only a frontend knows whether an import holds the deadline. It checks
	 * that before it sends a required query.
	 */
	if (!query.is_required && step->entry.deadline_ms >= DEADLINE_HOLD_MS)
		return STATUS_OK;
	if (query.kind == KEY_QUERY_DEADLINE)
		answer_deadline(step);
	else if (answer_sorted_set(step, &query, err) != STATUS_OK)
		return err->code;
	if (query.is_required && !step->reply.has_old)
		*result = GROUP_TOO_LARGE;
	return STATUS_OK;
}

bool
step_query_answer_unreadable(struct step *step, const struct error *err)
{
	struct key_query query;

	if (!command_is_query(&step->command) ||
	    step->evaluation->store->can_refuse ||
	    (err->code != STATUS_CORRUPT && err->code != STATUS_IO))
		return false;
	CHECK(key_query_decode(step->command.value, &query));
	/* The data decides whether a condition or a required range fails. */
	if (step->command.flags != 0 ||
	    (query.is_required && query.kind == KEY_QUERY_RANGE))
		return false;
	reply_unreadable(step);
	return true;
}
