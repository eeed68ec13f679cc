#include "common/base/buffer.h"
#include "kvctl/shard/move_plan.h"
#include "kvctl/shard/slot_text.h"
#include "tests/support/suite.h"

static struct slot_set
parse_slots(const char *text)
{
	struct slot_set slots = {0};

	CU_ASSERT_TRUE(slot_text_parse(slice_of_string(text), &slots));
	return slots;
}

/* Shard N has the slots of the Nth text. The list ends with NULL. */
static struct move_plan
make_plan(const char *const *texts)
{
	struct move_plan plan = {0};

	for (uint8_t i = 0; texts[i] != NULL; i++) {
		struct slot_set slots = parse_slots(texts[i]);

		for (int slot = 0; slot < KEY_SLOTS; slot++)
			if (slot_set_has(&slots, slot))
				plan.owners[slot] = i + 1;
	}
	return plan;
}

static struct shard_set
make_members(const char *digits)
{
	struct shard_set members = {0};

	for (; *digits != '\0'; digits++)
		shard_set_add(&members, (unsigned)(*digits - '0'));
	return members;
}

/* Forgets the moves, and keeps their result. */
static void
check_moves(struct move_plan *plan, const char *expected)
{
	struct buffer slots = {0};
	struct buffer text = {0};

	for (size_t i = 0; i < plan->count; i++)
		buffer_printf(&text, "%s%u>%u:%s", i > 0 ? " " : "",
		    plan->moves[i].source, plan->moves[i].target,
		    slot_text_format(&plan->moves[i].slots, &slots));
	buffer_append_byte(&text, '\0');
	CU_ASSERT_STRING_EQUAL((const char *)text.data, expected);
	buffer_deinit(&slots);
	buffer_deinit(&text);
	move_plan_deinit(plan);
}

static void
malformed_slots_are_refused(void)
{
	static const char *const texts[] = {"", ", []", "1 - 5", "-1", "1-",
	    "2-1", "16384", "0--1", "1-2-3", "a"};
	struct slot_set slots = {0};

	for (size_t i = 0; i < SUITE_COUNT(texts); i++)
		CU_ASSERT_FALSE(
		    slot_text_parse(slice_of_string(texts[i]), &slots));
}

static void
a_transfer_has_one_move_for_each_other_owner(void)
{
	struct move_plan plan = make_plan(
	    (const char *[]){"0-99,300-399", "100-199", "200-299", NULL});
	const struct slot_set slots = parse_slots("50-350,399");

	move_plan_transfer(&plan, &slots, 2);
	check_moves(&plan, "1>2:50-99,300-350,399 3>2:200-299");
	move_plan_transfer(&plan, &slots, 2);
	check_moves(&plan, "");
}

static void
slots_may_be_written_as_other_tools_print_them(void)
{
	static const char *const texts[] = {
	    "0-5, 9", "0-5 9\n", "[0-5],[9]", "9,3-5,0-4,"};
	struct buffer memory = {0};

	for (size_t i = 0; i < SUITE_COUNT(texts); i++) {
		const struct slot_set slots = parse_slots(texts[i]);

		CU_ASSERT_STRING_EQUAL(
		    slot_text_format(&slots, &memory), "0-5,9");
	}
	buffer_deinit(&memory);
}

static void
a_transfer_waits_only_for_moves_of_its_slots_or_shards(void)
{
	static const struct {
		const char *slots;
		unsigned target;
		const char *moves;
	} cases[] = {{"200", 4, "3>4:200"}, {"200", 1, "1>2:0-9 3>1:200"},
	    {"100", 4, "1>2:0-9 2>4:100"}, {"5", 2, "1>2:0-9"}, {"100", 2, ""}};
	const struct move_state open = {.phase = MOVE_EXPORTING,
	    .source = 1,
	    .target = 2,
	    .slots = parse_slots("0-9")};

	for (size_t i = 0; i < SUITE_COUNT(cases); i++) {
		struct move_plan plan = make_plan(
		    (const char *[]){"0-99", "100-199", "200-299", NULL});
		const struct slot_set slots = parse_slots(cases[i].slots);

		move_plan_add_open(&plan, &open);
		move_plan_transfer(&plan, &slots, cases[i].target);
		move_plan_drop_unrelated(&plan, &slots);
		check_moves(&plan, cases[i].moves);
	}
}

static void
balancing_moves_only_the_surplus(void)
{
	struct move_plan plan = make_plan((const char *[]){"0-16383", NULL});
	struct shard_set members = make_members("123");

	move_plan_balance(&plan, &members);
	check_moves(&plan, "1>3:10923-16383 1>2:5462-10922");
	move_plan_balance(&plan, &members);
	check_moves(&plan, "");
	members = make_members("1237");
	move_plan_balance(&plan, &members);
	check_moves(&plan, "1>7:4096-5461 2>7:9558-10922 3>7:15019-16383");
	members = make_members("1");
	move_plan_balance(&plan, &members);
	check_moves(&plan,
	    "2>1:5462-9557 3>1:10923-15018 "
	    "7>1:4096-5461,9558-10922,15019-16383");
}

static void
draining_fills_the_smallest_shards_and_takes_from_no_other(void)
{
	struct move_plan plan = make_plan(
	    (const char *[]){"410-16383", "0-299", "300-399", "400-409", NULL});
	const struct shard_set members = make_members("134");

	move_plan_drain(&plan, 2, &members);
	check_moves(&plan, "2>4:105-299 2>3:0-104");
}

static void
a_repeated_plan_continues_after_the_open_move(void)
{
	struct move_plan plan = make_plan((const char *[]){"0-16383", NULL});
	const struct shard_set members = make_members("123");
	const struct move_state open = {.phase = MOVE_EXPORTING,
	    .source = 1,
	    .target = 3,
	    .slots = parse_slots("10923-16383")};

	move_plan_add_open(&plan, &open);
	move_plan_balance(&plan, &members);
	CU_ASSERT_TRUE(plan.moves[0].is_open);
	check_moves(&plan, "1>3:10923-16383 1>2:5462-10922");
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(malformed_slots_are_refused),
	    SUITE_CASE(a_transfer_has_one_move_for_each_other_owner),
	    SUITE_CASE(slots_may_be_written_as_other_tools_print_them),
	    SUITE_CASE(a_transfer_waits_only_for_moves_of_its_slots_or_shards),
	    SUITE_CASE(balancing_moves_only_the_surplus),
	    SUITE_CASE(
		draining_fills_the_smallest_shards_and_takes_from_no_other),
	    SUITE_CASE(a_repeated_plan_continues_after_the_open_move),
	};

	return suite_run("move_plan", cases, SUITE_COUNT(cases), argc, argv);
}
