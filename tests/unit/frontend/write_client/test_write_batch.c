/* test_write_batch - a batch that is taken apart when space is short. */
#include "common/engine/shard/slot.h"
#include "common/engine/types/elements.h"
#include "frontend/write_client/write_batch.h"
#include "frontend/write_client/write_client.h"
#include "tests/support/suite.h"

static int tokens[4];

static void
take(struct write_batch *batch, size_t place, enum command_op op)
{
	struct command command = {.op = op, .key = slice_of_string("key")};

	CU_ASSERT_TRUE(batch_builder_add(&batch->builder, &command));
	batch_builder_end_group(&batch->builder);
	write_batch_take(batch, &tokens[place]);
}

static uint32_t
sent_commands(struct write_batch *batch)
{
	static const struct batch_origin origin = {.writer = {1}, .number = 1};
	struct batch decoded;
	struct error err;

	ASSERT_OK(
	    batch_decode(batch_builder_finish(&batch->builder, &origin, 0),
		&decoded, &err),
	    &err);
	return decoded.command_count;
}

static void
deletes_go_without_what_adds(void)
{
	struct write_batch *batch = write_batch_create();
	struct write_batch *rest = write_batch_create();
	size_t size_bytes;

	take(batch, 0, COMMAND_DELETE);
	take(batch, 1, COMMAND_DELETE);
	(void)sent_commands(batch);
	CU_ASSERT_EQUAL(write_batch_first_other(batch), 2);
	take(batch, 2, COMMAND_PUT);
	take(batch, 3, COMMAND_DELETE);
	CU_ASSERT_EQUAL(sent_commands(batch), 4);
	size_bytes = batch->size_bytes;
	CU_ASSERT_EQUAL(write_batch_first_other(batch), 2);
	write_batch_split(batch, 2, rest);
	write_batch_encode(batch);
	CU_ASSERT_EQUAL(sent_commands(batch), 2);
	CU_ASSERT_EQUAL(sent_commands(rest), 2);
	CU_ASSERT_EQUAL(batch->size_bytes + rest->size_bytes, size_bytes);
	CU_ASSERT_PTR_EQUAL(batch->tokens[0].owner, &tokens[0]);
	CU_ASSERT_PTR_EQUAL(rest->tokens[0].owner, &tokens[2]);
	CU_ASSERT_PTR_EQUAL(rest->tokens[1].owner, &tokens[3]);
	/* And once more: what adds is first here. */
	CU_ASSERT_EQUAL(write_batch_first_other(rest), 1);
	write_batch_close(batch);
	write_batch_close(rest);
}

/* Groups that are taken together. */
static void
take_together(struct write_batch *batch, size_t place, size_t count,
    const enum command_op *ops)
{
	for (size_t i = 0; i < count; i++) {
		struct command command = {
		    .op = ops[i], .key = slice_of_string("key")};

		CU_ASSERT_TRUE(batch_builder_add(&batch->builder, &command));
		batch_builder_end_group(&batch->builder);
	}
	write_batch_take(batch, &tokens[place]);
}

static void
groups_taken_together_are_never_parted(void)
{
	static const enum command_op deletes[] = {
	    COMMAND_DELETE, COMMAND_DELETE, COMMAND_DELETE};
	static const enum command_op mixed[] = {
	    COMMAND_DELETE, COMMAND_PUT, COMMAND_DELETE};
	struct write_batch *batch = write_batch_create();
	struct write_batch *rest = write_batch_create();

	take_together(batch, 0, 3, mixed);
	(void)sent_commands(batch);
	CU_ASSERT_EQUAL(write_batch_first_other(batch), 1);
	take_together(batch, 1, 3, deletes);
	take(batch, 2, COMMAND_DELETE);
	take_together(batch, 3, 3, mixed);
	CU_ASSERT_EQUAL(sent_commands(batch), 10);
	CU_ASSERT_EQUAL(write_batch_first_other(batch), 1);
	write_batch_split(batch, 1, rest);
	CU_ASSERT_EQUAL(batch->group_count, 3);
	CU_ASSERT_EQUAL(sent_commands(rest), 7);
	CU_ASSERT_EQUAL(write_batch_first_other(rest), 2);
	CU_ASSERT_PTR_EQUAL(rest->tokens[0].owner, &tokens[1]);
	CU_ASSERT_EQUAL(rest->tokens[0].groups, 3);
	CU_ASSERT_PTR_EQUAL(rest->tokens[2].owner, &tokens[3]);
	write_batch_close(batch);
	write_batch_close(rest);
}

/* What owners are told: for each group its result's number and sequence. */
static char told[200];

static uint8_t refusal_reason = SHARD_FOREIGN_KEY;

static void
on_result(void *context, void *owner, const struct write_result *result)
{
	struct reply_cursor cursor = result->commands;
	struct reply_group group = result->group;
	size_t size = strlen(told);

	(void)context;
	if (result->outcome == WRITE_NOT_APPLIED &&
	    result->status == STATUS_BUSY) {
		snprintf(told + size, sizeof(told) - size, "%d: busy\n",
		    (int)((int *)owner - tokens));
		return;
	}
	if (result->outcome != WRITE_EVALUATED) {
		CU_ASSERT_EQUAL(result->status,
		    result->outcome == WRITE_UNKNOWN ? STATUS_UNKNOWN
						     : STATUS_MOVED);
		snprintf(told + size, sizeof(told) - size, "%d: %s %d\n",
		    (int)((int *)owner - tokens),
		    result->outcome == WRITE_UNKNOWN ? "unknown" : "moved",
		    slot_parse_moved(result->reason));
		return;
	}
	size += (size_t)snprintf(told + size, sizeof(told) - size,
	    "%d:", (int)((int *)owner - tokens));
	do {
		size += (size_t)snprintf(told + size, sizeof(told) - size,
		    " %d@%d", (int)group.result, (int)group.sequence);
	} while (reply_cursor_next_group(&cursor, &group) &&
	    group.result != GROUP_REPLY_FULL);
	snprintf(told + size, sizeof(told) - size, "\n");
}

/*
 * Answers the first groups of the batch with these results, from `sequence` on,
 * and returns what goes again.
 */
static struct write_batch *
answer(struct write_batch *batch, uint64_t sequence, uint32_t count,
    const enum group_result *results)
{
	static const struct reply_command command;
	const struct reply_command foreign = {.reason = refusal_reason};
	struct write_batch *rest = write_batch_create();
	struct reply_builder builder;
	struct buffer bytes = {0};
	struct reply reply;
	struct error err;

	reply_builder_start(
	    &builder, &bytes, 1, sequence - 1, sent_commands(batch));
	for (uint32_t i = 0; i < count; i++) {
		reply_builder_begin_group(&builder, 1);
		if (results[i] == GROUP_APPLIED)
			reply_builder_add(&builder, &command);
		else
			reply_builder_fail_group(&builder, results[i], 0,
			    results[i] == GROUP_REFUSED ? &foreign : &command);
		reply_builder_end_group(&builder);
	}
	ASSERT_OK(
	    reply_decode(reply_builder_finish(&builder), &reply, &err), &err);
	if (count < reply.group_count)
		write_batch_split_answered(batch, &reply, rest);
	told[0] = '\0';
	write_batch_deliver(batch, &reply, on_result, NULL);
	write_batch_close(batch);
	buffer_deinit(&bytes);
	return rest;
}

static void
a_transaction_is_told_whole_though_replies_lack_room(void)
{
	static const enum command_op ops[] = {
	    COMMAND_PUT, COMMAND_DELETE, COMMAND_PUT, COMMAND_DELETE};
	static const enum group_result results[] = {GROUP_APPLIED,
	    GROUP_APPLIED, GROUP_CONDITION_FAILED, GROUP_APPLIED};
	struct write_batch *batch = write_batch_create();

	take(batch, 0, COMMAND_PUT);
	take_together(batch, 1, 4, ops);
	take(batch, 2, COMMAND_PUT);
	batch = answer(batch, 10, 2, results);
	CU_ASSERT_STRING_EQUAL(told, "0: 0@10 0@11\n");
	CU_ASSERT_EQUAL(sent_commands(batch), 4);
	/* Others may have written in between. */
	batch = answer(batch, 20, 1, results + 2);
	CU_ASSERT_STRING_EQUAL(told, "");
	CU_ASSERT_EQUAL(sent_commands(batch), 3);
	batch = answer(batch, 30, 3, results);
	CU_ASSERT_STRING_EQUAL(told, "1: 0@11 1@20 0@30 0@31 1@32\n2: 1@32\n");
	write_batch_close(batch);
}

static void
a_transaction_that_has_done_nothing_goes_again_with_its_checks(void)
{
	static const enum command_op ops[] = {
	    COMMAND_DELETE, COMMAND_PUT, COMMAND_PUT};
	static const enum group_result results[] = {
	    GROUP_APPLIED, GROUP_CONDITION_FAILED, GROUP_CONDITION_FAILED};
	struct write_batch *batch = write_batch_create();

	take(batch, 0, COMMAND_PUT);
	take_together(batch, 1, 3, ops);
	batch = answer(batch, 10, 3, results);
	CU_ASSERT_EQUAL(sent_commands(batch), 3);
	CU_ASSERT_PTR_NULL(batch->begun);
	/* Alone it goes on behind what it has read. */
	batch = answer(batch, 20, 2, results + 1);
	CU_ASSERT_EQUAL(sent_commands(batch), 1);
	batch = answer(batch, 30, 1, results);
	CU_ASSERT_STRING_EQUAL(told, "1: 1@20 1@21 0@30\n");
	write_batch_close(batch);
}

/* Takes one group for each letter, which is its key. */
static void
take_keys(struct write_batch *batch, size_t place, const char *letters)
{
	for (; *letters != '\0'; letters++) {
		struct command command = {
		    .op = COMMAND_PUT, .key = slice_of(letters, 1)};

		CU_ASSERT_TRUE(batch_builder_add(&batch->builder, &command));
		batch_builder_end_group(&batch->builder);
	}
	write_batch_take(batch, &tokens[place]);
}

/* The slots of "a", "b" and "c" are 15495, 3300 and 7365. */
static void
each_owner_of_a_foreign_key_gets_its_slot(void)
{
	static const enum group_result results[] = {GROUP_REFUSED,
	    GROUP_CONDITION_FAILED, GROUP_REFUSED, GROUP_REFUSED,
	    GROUP_APPLIED};
	struct write_batch *batch = write_batch_create();

	take_keys(batch, 0, "a");
	take_keys(batch, 1, "bca");
	take_keys(batch, 2, "b");
	write_batch_close(answer(batch, 10, 5, results));
	CU_ASSERT_STRING_EQUAL(
	    told, "0: moved 15495\n1: moved 7365\n2: 0@14\n");
}

static void
a_foreign_key_beside_an_applied_group_is_an_unknown_outcome(void)
{
	static const enum group_result results[] = {
	    GROUP_APPLIED, GROUP_REFUSED, GROUP_REFUSED};
	struct write_batch *batch = write_batch_create();

	take_keys(batch, 0, "ba");
	take_keys(batch, 1, "c");
	write_batch_close(answer(batch, 10, 3, results));
	CU_ASSERT_STRING_EQUAL(told, "0: unknown -1\n1: moved 7365\n");
	/* The first group is in an earlier batch than the refused one. */
	batch = write_batch_create();
	take_keys(batch, 0, "ba");
	take_keys(batch, 1, "c");
	batch = answer(batch, 10, 1, results);
	write_batch_close(answer(batch, 20, 2, results + 1));
	CU_ASSERT_STRING_EQUAL(told, "0: unknown -1\n1: moved 7365\n");
}

/* The leader replaces a group of scripts with their commit. */
static void
a_refused_group_may_be_longer_than_the_one_sent(void)
{
	static const struct reply_command foreign = {
	    .reason = SHARD_FOREIGN_KEY};
	struct write_batch *batch = write_batch_create();
	struct reply_builder builder;
	struct buffer bytes = {0};
	struct reply reply;
	struct error err;

	take_keys(batch, 0, "a");
	reply_builder_start(&builder, &bytes, 1, 9, sent_commands(batch));
	reply_builder_begin_group(&builder, 5);
	reply_builder_fail_group(&builder, GROUP_REFUSED, 3, &foreign);
	reply_builder_end_group(&builder);
	ASSERT_OK(
	    reply_decode(reply_builder_finish(&builder), &reply, &err), &err);
	told[0] = '\0';
	write_batch_deliver(batch, &reply, on_result, NULL);
	CU_ASSERT_STRING_EQUAL(told, "0: moved 15495\n");
	write_batch_close(batch);
	buffer_deinit(&bytes);
}

static void
a_write_that_meets_a_handover_may_be_retried(void)
{
	static const enum group_result results[] = {
	    GROUP_REFUSED, GROUP_APPLIED};
	struct write_batch *batch = write_batch_create();

	take_keys(batch, 0, "a");
	take_keys(batch, 1, "b");
	refusal_reason = SHARD_HANDOVER;
	write_batch_close(answer(batch, 10, 2, results));
	refusal_reason = SHARD_FOREIGN_KEY;
	CU_ASSERT_STRING_EQUAL(told, "0: busy\n1: 0@11\n");
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(deletes_go_without_what_adds),
	    SUITE_CASE(groups_taken_together_are_never_parted),
	    SUITE_CASE(a_transaction_is_told_whole_though_replies_lack_room),
	    SUITE_CASE(
		a_transaction_that_has_done_nothing_goes_again_with_its_checks),
	    SUITE_CASE(each_owner_of_a_foreign_key_gets_its_slot),
	    SUITE_CASE(a_write_that_meets_a_handover_may_be_retried),
	    SUITE_CASE(
		a_foreign_key_beside_an_applied_group_is_an_unknown_outcome),
	    SUITE_CASE(a_refused_group_may_be_longer_than_the_one_sent),
	};

	return suite_run("write_batch", cases, SUITE_COUNT(cases), argc, argv);
}
