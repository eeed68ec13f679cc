#include "common/engine/command/command.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/type_encoding.h"
#include "common/protocols/access/rights.h"
#include "common/protocols/access/user.h"
#include "tests/support/suite.h"

/* Checks a mutation for a user with these rules; by default on all keys. */
static enum access
judge_with_flags(
    const char *rule, const char *keys, struct slice list, uint32_t flags)
{
	const struct command command = {.op = COMMAND_ELEMENTS,
	    .flags = flags,
	    .key = slice_of("k", 1),
	    .value = list,
	    .delta = elements_rules(list)};
	struct user *user = user_create();
	enum access access;
	struct error err;

	ASSERT_OK(user_apply(user, slice_of_string(rule), &err), &err);
	ASSERT_OK(user_apply(user, slice_of_string(keys), &err), &err);
	access = rights_write(user, &command);
	user_close(user);
	return access;
}

/* The mutation applies only to an absent key, so it discards no value. */
static enum access
judge_list(const char *rule, const char *keys, struct slice list)
{
	return judge_with_flags(rule, keys, list, COMMAND_IF_ABSENT);
}

static enum access
judge(const char *rule, const char *keys, enum elements_op op,
    enum value_type type)
{
	struct buffer list = {0};
	enum access access;

	elements_begin(&list, op, type);
	access = judge_list(rule, keys, buffer_slice(&list));
	buffer_deinit(&list);
	return access;
}

/* The right is that to the command of Redis which does the same. */
static void
elements_need_the_rights_of_their_type(void)
{
	static const struct {
		const char *rule;
		enum elements_op op;
		enum value_type type;
	} rows[] = {
	    {"+hset", ELEMENTS_PUT, VALUE_HASH},
	    {"+hset", ELEMENTS_REPLACE, VALUE_HASH},
	    {"+hsetnx", ELEMENTS_PUT_NEW, VALUE_HASH},
	    {"+hdel", ELEMENTS_REMOVE, VALUE_HASH},
	    {"+hincrby", ELEMENTS_ADD, VALUE_HASH},
	    {"+hincrbyfloat", ELEMENTS_ADD_FLOAT, VALUE_HASH},
	    {"+hgetall", ELEMENTS_READ, VALUE_HASH},
	    {"+sadd", ELEMENTS_PUT, VALUE_SET},
	    {"+sadd", ELEMENTS_REPLACE, VALUE_SET},
	    {"+srem", ELEMENTS_TAKE, VALUE_SET},
	    {"+spop", ELEMENTS_POP, VALUE_SET},
	    {"+smembers", ELEMENTS_READ, VALUE_SET},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++)
		for (size_t n = 0; n < SUITE_COUNT(rows); n++)
			CU_ASSERT_EQUAL(judge(rows[i].rule, "~*", rows[n].op,
					    rows[n].type) == ACCESS_GRANTED,
			    strcmp(rows[i].rule, rows[n].rule) == 0);
}

static void
only_what_replies_elements_reads_the_key(void)
{
	CU_ASSERT_EQUAL(judge("+@all", "%W~k", ELEMENTS_REPLACE, VALUE_HASH),
	    ACCESS_GRANTED);
	CU_ASSERT_EQUAL(
	    judge("+@all", "%W~k", ELEMENTS_REMOVE, VALUE_SET), ACCESS_GRANTED);
	CU_ASSERT_EQUAL(
	    judge("+@all", "%W~k", ELEMENTS_POP, VALUE_SET), ACCESS_NO_KEY);
	CU_ASSERT_EQUAL(
	    judge("+@all", "%W~k", ELEMENTS_READ, VALUE_SET), ACCESS_NO_KEY);
	CU_ASSERT_EQUAL(
	    judge("+@all", "%R~k", ELEMENTS_READ, VALUE_SET), ACCESS_GRANTED);
	CU_ASSERT_EQUAL(
	    judge("+@all", "%R~k", ELEMENTS_PUT, VALUE_SET), ACCESS_NO_KEY);
}

/* Likewise for ordered values, whose commands are distinguished by flags. */
static void
ordered_values_need_those_of_their_commands(void)
{
	static const struct {
		const char *rule;
		struct ordered_change change;
		bool reads;
	} rows[] = {
	    {"+lpush", {.type = VALUE_LIST, .op = ORDERED_PUT}, false},
	    {"+rpush",
		{.type = VALUE_LIST, .op = ORDERED_PUT, .flags = LIST_RIGHT},
		false},
	    {"+rpush", {.type = VALUE_LIST, .op = ORDERED_REPLACE}, false},
	    {"+lpop", {.type = VALUE_LIST, .op = ORDERED_TAKE}, true},
	    {"+rpop",
		{.type = VALUE_LIST, .op = ORDERED_TAKE, .flags = TAKE_LAST},
		true},
	    {"+ltrim", {.type = VALUE_LIST, .op = ORDERED_CUT}, false},
	    {"+zadd", {.type = VALUE_SORTED_SET, .op = ORDERED_PUT}, false},
	    {"+zincrby",
		{.type = VALUE_SORTED_SET,
		    .op = ORDERED_PUT,
		    .flags = ZSET_ADD},
		true},
	    {"+zpopmin", {.type = VALUE_SORTED_SET, .op = ORDERED_TAKE}, true},
	    {"+zpopmax",
		{.type = VALUE_SORTED_SET,
		    .op = ORDERED_TAKE,
		    .flags = TAKE_LAST},
		true},
	    {"+zremrangebyrank", {.type = VALUE_SORTED_SET, .op = ORDERED_CUT},
		false},
	    {"+zremrangebyscore",
		{.type = VALUE_SORTED_SET,
		    .op = ORDERED_CUT,
		    .flags = ZSET_BY_SCORE},
		false},
	    {"+zremrangebylex",
		{.type = VALUE_SORTED_SET,
		    .op = ORDERED_CUT,
		    .flags = ZSET_BY_MEMBER},
		false},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++)
		for (size_t n = 0; n < SUITE_COUNT(rows); n++) {
			struct buffer list = {0};
			struct slice bytes;

			ordered_begin(&list, &rows[n].change);
			bytes = buffer_slice(&list);
			CU_ASSERT_EQUAL(judge_list(rows[i].rule, "~*", bytes) ==
				ACCESS_GRANTED,
			    strcmp(rows[i].rule, rows[n].rule) == 0);
			CU_ASSERT_EQUAL(judge_list("+@all", "%W~k", bytes),
			    rows[n].reads ? ACCESS_NO_KEY : ACCESS_GRANTED);
			buffer_deinit(&list);
		}
}

static void
overwriting_a_stream_needs_more_than_xadd(void)
{
	static const enum ordered_op ops[] = {ORDERED_REPLACE, ORDERED_LOAD};

	for (size_t i = 0; i < SUITE_COUNT(ops); i++) {
		const struct ordered_change change = {
		    .type = VALUE_STREAM, .op = ops[i]};
		struct buffer list = {0};

		ordered_begin(&list, &change);
		CU_ASSERT_EQUAL(
		    judge_with_flags("+xadd", "~*", buffer_slice(&list), 0),
		    ACCESS_NO_COMMAND);
		CU_ASSERT_EQUAL(
		    judge_with_flags("+@write", "~*", buffer_slice(&list), 0),
		    ACCESS_GRANTED);
		buffer_deinit(&list);
	}
}

static void
assert_is_redis_command(const char *name)
{
	CU_ASSERT_TRUE(
	    name == NULL || command_set_find(slice_of_string(name)) >= 0);
}

/* No user could be allowed an operation whose command does not exist. */
static void
every_operation_of_clients_needs_a_known_command(void)
{
	for (enum value_type type = 0; type <= VALUE_TYPE_MAX; type++)
		for (unsigned number = 0; number < MUTATION_OPS; number++) {
			const struct mutation_op *op =
			    &type_encoding(type)->ops[number];

			if (op->is_internal)
				continue;
			assert_is_redis_command(op->command.name);
			assert_is_redis_command(op->permission);
			for (unsigned i = 0; i < MUTATION_VARIANTS; i++)
				assert_is_redis_command(
				    op->variants[i].command.name);
		}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(elements_need_the_rights_of_their_type),
	    SUITE_CASE(only_what_replies_elements_reads_the_key),
	    SUITE_CASE(ordered_values_need_those_of_their_commands),
	    SUITE_CASE(overwriting_a_stream_needs_more_than_xadd),
	    SUITE_CASE(every_operation_of_clients_needs_a_known_command),
	};

	return suite_run("rights", cases, SUITE_COUNT(cases), argc, argv);
}
