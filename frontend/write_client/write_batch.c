#include "frontend/write_client/write_batch.h"

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/engine/command/fence.h"
#include "common/engine/command/growth.h"
#include "common/engine/shard/slot.h"
#include "frontend/write_client/write_client.h"
#include "frontend/write_client/write_screen.h"

#define TOKENS_MIN 64

/*
 * A batch is admitted as a whole, and a move can write much more than it
 * carries.
 */
#define DRAINING_OWNERS_MAX 16

/* What a batch keeps for the next use. */
#define BUILDER_BYTES_KEPT (1024 * 1024)
#define TOKENS_KEPT 16384

struct write_batch *
write_batch_create(void)
{
	return mem_new(sizeof(struct write_batch));
}

static void
drop_begun(struct write_batch *batch)
{
	while (batch->begun != NULL) {
		struct write_part *part = batch->begun;

		batch->begun = part->before;
		buffer_deinit(&part->bytes);
		mem_free(part);
	}
}

void
write_batch_close(struct write_batch *batch)
{
	if (batch == NULL)
		return;
	drop_begun(batch);
	batch_builder_deinit(&batch->builder);
	batch_builder_deinit(&batch->screened);
	mem_free(batch->tokens);
	mem_free(batch);
}

void
write_batch_reset(struct write_batch *batch)
{
	struct batch_builder builder = batch->builder;
	struct write_token *tokens = batch->tokens;
	size_t capacity = batch->token_capacity;

	drop_begun(batch);
	if (UNLIKELY(batch->screened.buffer.capacity > 0))
		batch_builder_deinit(&batch->screened);
	if (builder.buffer.capacity > BUILDER_BYTES_KEPT)
		batch_builder_deinit(&builder);
	else
		batch_builder_reset(&builder);
	if (capacity > TOKENS_KEPT) {
		mem_free(tokens);
		tokens = NULL;
		capacity = 0;
	}
	*batch = (struct write_batch){
	    .builder = builder, .tokens = tokens, .token_capacity = capacity};
}

static void
token_add(struct write_batch *batch, struct write_token token)
{
	if (batch->token_count == batch->token_capacity) {
		batch->token_capacity = batch->token_capacity == 0
		    ? TOKENS_MIN
		    : 2 * batch->token_capacity;
		batch->tokens = mem_resize(batch->tokens,
		    batch->token_capacity * sizeof(*batch->tokens));
	}
	batch->tokens[batch->token_count++] = token;
	batch->group_count += token.groups;
}

void
write_batch_take(struct write_batch *batch, void *owner)
{
	size_t groups = batch->builder.end.group_count - batch->group_count;

	CHECK(groups > 0);
	batch->size_bytes = batch_builder_commands_bytes(&batch->builder);
	token_add(batch,
	    (struct write_token){.owner = owner, .groups = (uint32_t)groups});
}

/* Of the owner `first` so many groups are done. */
static void
split(struct write_batch *batch, size_t first, size_t done,
    struct write_batch *rest)
{
	/* A batch that was never sent has no header yet. */
	static const struct batch_origin any = {.writer = {1}, .number = 1};
	struct slice bytes = batch_builder_finish(&batch->builder, &any, 0);
	struct batch decoded;
	struct error err;
	enum status status = batch_decode(bytes, &decoded, &err);

	/* It is our own encoding. */
	CHECK(status == STATUS_OK && rest->group_count == 0);
	CHECK(first < batch->token_count);
	for (size_t i = first; i < batch->token_count; i++)
		token_add(rest, batch->tokens[i]);
	batch->token_count = first;
	batch->group_count -= rest->group_count;
	rest->tokens[0].groups -= (uint32_t)done;
	rest->group_count -= done;
	batch_builder_add_groups(&rest->builder, &decoded,
	    (uint32_t)(batch->group_count + done), decoded.group_count);
	rest->size_bytes = batch_builder_commands_bytes(&rest->builder);
	rest->queued_ms = batch->queued_ms;
	rest->deadline_ms = batch->deadline_ms;
	batch->size_bytes -= rest->size_bytes;
}

void
write_batch_split(
    struct write_batch *batch, size_t first, struct write_batch *rest)
{
	split(batch, first, 0, rest);
}

/* Passes over so many groups; whether one of them has changed anything. */
static bool
pass(struct reply_cursor *cursor, size_t groups)
{
	bool has_effect = false;
	struct reply_group group;

	for (; groups > 0; groups--) {
		CHECK(reply_cursor_next_group(cursor, &group));
		has_effect |= group.result == GROUP_APPLIED;
	}
	return has_effect;
}

void
write_batch_split_answered(struct write_batch *batch, const struct reply *reply,
    struct write_batch *rest)
{
	struct reply_cursor results = reply_cursor_at_start(reply);
	size_t done = reply->answered_count; /* of the owner `first` */
	struct reply_cursor end;
	struct write_part *part;
	size_t first = 0;

	while (done >= batch->tokens[first].groups)
		done -= batch->tokens[first++].groups;
	(void)pass(&results, reply->answered_count - done);
	end = results;
	/*
	 * Where nothing has taken effect all goes again, with the checks on
	 * which it hangs. The first of a batch would get no further.
	 */
	if (!pass(&end, done) && first > 0)
		done = 0;
	split(batch, first, done, rest);
	if (done == 0)
		return;
	part = mem_new(sizeof(*part));
	buffer_append_slice(&part->bytes, results.rest);
	part->results = results;
	part->results.rest = buffer_slice(&part->bytes);
	if (first == 0) {
		part->before = batch->begun;
		batch->begun = NULL;
	}
	rest->begun = part;
}

void
write_batch_encode(struct write_batch *batch)
{
	struct slice bytes = batch_builder_bytes(&batch->builder);
	struct batch_builder left = {0};
	struct batch decoded;
	struct error err;
	enum status status = batch_decode(bytes, &decoded, &err);

	CHECK(status == STATUS_OK);
	batch_builder_add_groups(
	    &left, &decoded, 0, (uint32_t)batch->group_count);
	batch_builder_deinit(&batch->builder);
	batch->builder = left;
}

size_t
write_batch_first_other(const struct write_batch *batch)
{
	struct batch_cursor cursor =
	    batch_builder_since(&batch->builder, &(struct batch_mark){0});
	enum growth first = GROWTH_NONE;
	size_t owner = 0;

	for (; owner < batch->token_count; owner++) {
		uint32_t left = batch->tokens[owner].groups;
		struct growth_count count = {0};
		struct command command;
		bool group_end;

		while (left > 0 &&
		    batch_cursor_next(&cursor, &command, &group_end)) {
			/* A deadline that is past by any clock deletes. */
			growth_count_add(&count, &command, 0);
			left -= group_end;
		}
		if (owner == 0)
			first = growth_of_count(&count);
		else if (growth_of_count(&count) != first ||
		    (first == GROWTH_DRAINS && owner == DRAINING_OWNERS_MAX))
			break;
	}
	return owner;
}

/*
 * That a value is no string, or a list is refused, is an answer like
 * NOT_INTEGER; numbers above theirs mean that a write is lost which has no
 * condition.
 */
static enum group_result
weight(enum group_result result)
{
	return result == GROUP_WRONG_TYPE || result == GROUP_REFUSED
	    ? GROUP_NOT_INTEGER
	    : result;
}

/* Returns true for a foreign key, and for a range deletion in a handover. */
static inline bool
is_slot_refusal(const struct reply_group *group)
{
	return group->result == GROUP_REFUSED &&
	    (group->reason == SHARD_FOREIGN_KEY ||
		group->reason == SHARD_HANDOVER);
}

/* Finds the commands that the store has refused, in ascending order. */
struct refusal_search {
	struct batch_cursor commands;
	uint64_t sequence; /* of the next command */
	struct error error; /* of the last refusal */
};

/* Returns the result of an owner of whose `count` groups one is foreign. */
static __attribute__((noinline)) struct write_result
translate_refusal(struct refusal_search *search,
    const struct write_result *evaluated, size_t count)
{
	struct reply_cursor results = evaluated->commands;
	struct reply_group group = evaluated->group;
	struct command command = {0};
	/* An earlier batch has taken some of the owner's groups. */
	bool has_effect = group.sequence < search->sequence;
	bool is_handover = false;
	uint64_t refused = 0;
	bool is_group_end;

	for (size_t i = 0; i < count; i++) {
		CHECK(i == 0 || reply_cursor_next_group(&results, &group));
		has_effect |= group.result == GROUP_APPLIED;
		if (refused == 0 && is_slot_refusal(&group)) {
			refused = group.sequence + group.failed;
			is_handover = group.reason == SHARD_HANDOVER;
		}
	}
	if (has_effect)
		return (struct write_result){.outcome = WRITE_UNKNOWN,
		    .status = STATUS_UNKNOWN,
		    .reason = "some of the keys belong to another shard"};
	if (is_handover)
		return (struct write_result){.outcome = WRITE_NOT_APPLIED,
		    .status = STATUS_BUSY,
		    .reason = "this shard is taking over slots; try again"};
	/* The leader replaces a group of scripts with their longer commit. */
	while (search->sequence <= refused &&
	    batch_cursor_next(&search->commands, &command, &is_group_end))
		search->sequence++;
	slot_set_moved(
	    &search->error, slot_of_key(command.database, command.key));
	return (struct write_result){.outcome = WRITE_NOT_APPLIED,
	    .status = STATUS_MOVED,
	    .reason = search->error.text};
}

static inline uint64_t
deliver(const struct write_batch *batch, const struct reply *reply,
    void (*on_result)(
	void *context, void *owner, const struct write_result *result),
    void *context)
{
	struct reply_cursor start = reply_cursor_at_start(reply);
	struct write_result result = {.outcome = WRITE_EVALUATED};
	const struct reply_cursor *next = &start;
	struct write_part *part = batch->begun;
	struct refusal_search search;
	struct reply_cursor cursor;

	search.commands = batch_builder_since(
	    batch->refusal != NULL ? &batch->screened : &batch->builder,
	    &(struct batch_mark){0});
	search.sequence = reply->first_sequence + 1;
	for (; UNLIKELY(part != NULL); part = part->before) {
		part->results.next = next;
		next = &part->results;
		batch->tokens[0].groups += next->answered_left;
	}
	cursor = *next;
	for (size_t i = 0; i < batch->token_count; i++) {
		struct write_token token = batch->tokens[i];
		struct reply_group group;
		bool has_refusal;

		CHECK(reply_cursor_next_group(&cursor, &result.group));
		has_refusal = is_slot_refusal(&result.group);
		result.commands = cursor;
		result.worst = result.group.result;
		for (; UNLIKELY(token.groups > 1); token.groups--) {
			CHECK(reply_cursor_next_group(&cursor, &group));
			if (weight(group.result) > weight(result.worst))
				result.worst = group.result;
			has_refusal |= is_slot_refusal(&group);
		}
		if (UNLIKELY(has_refusal)) {
			const struct write_result refusal = translate_refusal(
			    &search, &result, batch->tokens[i].groups);

			on_result(context, token.owner, &refusal);
		} else {
			on_result(context, token.owner, &result);
		}
	}
	return cursor.sequence - 1;
}

/* Fences */

static struct batch_cursor
first_command(const struct write_batch *batch)
{
	return batch_builder_since(&batch->builder, &(struct batch_mark){0});
}

void
write_batch_note_exemptions(
    struct write_batch *batch, const struct write_screen *screen)
{
	for (size_t i = 0; i < batch->token_count; i++)
		batch->tokens[i].is_exempt =
		    screen->exempts(batch->tokens[i].owner);
}

static void
find_refusals(const struct write_screen *screen, void *context,
    struct write_batch *batch, struct batch_builder *prelude)
{
	struct batch_cursor cursor = first_command(batch);
	struct command command;
	bool group_end;

	for (size_t i = 0; i < batch->token_count; i++) {
		struct write_token *token = &batch->tokens[i];

		token->is_refused = false;
		for (uint32_t left = token->groups; left > 0;
		     left -= group_end) {
			const char *refusal;

			CHECK(batch_cursor_next(&cursor, &command, &group_end));
			if (token->is_refused || token->is_exempt)
				continue;
			refusal = screen->check(context, &command, prelude);
			token->is_refused = refusal != NULL;
			if (token->is_refused)
				batch->refusal = refusal;
		}
	}
}

/* Takes `count` joined groups, and adds them or as many empty ones. */
static bool
copy_transaction(struct batch_cursor *cursor, uint32_t count, bool is_refused,
    struct batch_builder *out)
{
	const struct batch_mark begun = batch_builder_mark(out);
	struct command command;
	bool group_end;

	for (; count > 0; count -= group_end) {
		CHECK(batch_cursor_next(cursor, &command, &group_end));
		if (is_refused ? group_end && !fence_add_empty_group(out)
			       : !batch_builder_add_valid(out, &command))
			return false;
		if (group_end && !is_refused)
			batch_builder_end_group(out);
	}
	return is_refused || batch_builder_join(out, &begun);
}

bool
write_batch_screen(struct write_batch *batch, const struct write_screen *screen,
    void *context, struct batch_builder *prelude)
{
	struct batch_cursor cursor = first_command(batch);

	if (!batch->is_reported)
		write_batch_note_exemptions(batch, screen);
	find_refusals(screen, context, batch, prelude);
	if (batch->refusal == NULL)
		return true;
	batch_builder_reset(&batch->screened);
	for (size_t i = 0; i < batch->token_count; i++) {
		const struct write_token *token = &batch->tokens[i];
		uint32_t count;

		for (uint32_t left = token->groups; left > 0; left -= count) {
			count = batch_cursor_transaction_size(cursor);
			if (!copy_transaction(&cursor, count, token->is_refused,
				&batch->screened))
				return false;
		}
	}
	return true;
}

struct screened_delivery {
	const struct write_batch *batch;
	size_t next; /* of the owners */
	void (*on_result)(
	    void *context, void *owner, const struct write_result *result);
	void *context;
};

/* Replaces the result of a refused owner's empty groups. */
static void
deliver_screened(void *context, void *owner, const struct write_result *result)
{
	struct screened_delivery *delivery = context;
	const struct write_batch *batch = delivery->batch;
	bool has_begun = delivery->next == 0 && batch->begun != NULL;
	const struct write_result refusal = {
	    .outcome = has_begun ? WRITE_UNKNOWN : WRITE_NOT_APPLIED,
	    .status = has_begun ? STATUS_UNKNOWN : STATUS_READ_ONLY,
	    .reason = batch->refusal};

	delivery->on_result(delivery->context, owner,
	    batch->tokens[delivery->next++].is_refused ? &refusal : result);
}

uint64_t
write_batch_deliver(const struct write_batch *batch, const struct reply *reply,
    void (*on_result)(
	void *context, void *owner, const struct write_result *result),
    void *context)
{
	struct screened_delivery screened = {batch, 0, on_result, context};
	bool is_screened = batch->refusal != NULL;

	return deliver(batch, reply, is_screened ? deliver_screened : on_result,
	    is_screened ? &screened : context);
}
