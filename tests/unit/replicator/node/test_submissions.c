/* What becomes of what was proposed, in each of the ways it can go. */
#include "replicator/node/submissions.h"
#include "tests/support/suite.h"

#define COUNT 6

struct entry {
	struct submission submission;
	enum status status;
	uint64_t index;
	unsigned answers;
};

struct stage {
	struct submissions submissions;
	struct entry entries[COUNT];
};

static void
on_done(void *context, enum status status, uint64_t index)
{
	struct entry *entry = context;

	entry->status = status;
	entry->index = index;
	entry->answers++;
}

static void
add(struct stage *stage, size_t place, uint64_t index, uint64_t term,
    uint64_t due_ms)
{
	struct entry *entry = &stage->entries[place];

	*entry = (struct entry){.submission = {
				    .entry = slice_of_string("12345678"),
				    .on_done = on_done,
				    .context = entry,
				    .index = index,
				    .term = term,
				    .due_ms = due_ms,
				}};
	submissions_add(&stage->submissions, &entry->submission);
}

/* Entry i is at `index` + i, and due at 100 + i. */
static void
stage_init(struct stage *stage, uint64_t index)
{
	submissions_init(&stage->submissions);
	CU_ASSERT_EQUAL(submissions_due_ms(&stage->submissions), UINT64_MAX);
	for (size_t i = 0; i < COUNT; i++)
		add(stage, i, index + i, 3, 100 + i);
	CU_ASSERT_EQUAL(stage->submissions.bytes, 8 * COUNT);
}

static void
expect(const struct stage *stage, size_t from, size_t until, enum status status)
{
	for (size_t i = from; i < until; i++) {
		CU_ASSERT_EQUAL(stage->entries[i].answers, 1);
		CU_ASSERT_EQUAL(stage->entries[i].status, status);
	}
}

static void
expect_none(const struct stage *stage, size_t from)
{
	for (size_t i = from; i < COUNT; i++)
		CU_ASSERT_EQUAL(stage->entries[i].answers, 0);
}

static void
committed_ones_are_answered_with_their_index(void)
{
	struct stage stage;

	stage_init(&stage, 10);
	CU_ASSERT_EQUAL(submissions_due_ms(&stage.submissions), 100);
	submissions_commit(&stage.submissions, 9);
	expect_none(&stage, 0);
	submissions_commit(&stage.submissions, 12);
	expect(&stage, 0, 3, STATUS_OK);
	for (size_t i = 0; i < 3; i++)
		CU_ASSERT_EQUAL(stage.entries[i].index, 10 + i);
	expect_none(&stage, 3);
	CU_ASSERT_EQUAL(stage.submissions.bytes, 8 * (COUNT - 3));
	CU_ASSERT_EQUAL(submissions_due_ms(&stage.submissions), 103);
	submissions_commit(&stage.submissions, 100);
	expect(&stage, 3, COUNT, STATUS_OK);
	CU_ASSERT_EQUAL(stage.submissions.bytes, 0);
}

/* Orphans wait until they are judged; those of a later term are not held up. */
static void
orphans_are_settled_one_by_one(void)
{
	struct stage stage;
	struct submission *first;
	struct submission *second;

	stage_init(&stage, 20);
	submissions_orphan(&stage.submissions);
	submissions_commit(&stage.submissions, 100);
	expect_none(&stage, 0);
	first = submissions_orphan_next(&stage.submissions, NULL);
	second = submissions_orphan_next(&stage.submissions, first);
	CU_ASSERT_EQUAL(first->index, 20);
	CU_ASSERT_EQUAL(second->index, 21);
	submissions_settle(&stage.submissions, first, STATUS_OK);
	submissions_settle(&stage.submissions, second, STATUS_NOT_LEADER);
	expect(&stage, 0, 1, STATUS_OK);
	expect(&stage, 1, 2, STATUS_NOT_LEADER);
	expect_none(&stage, 2);

	add(&stage, 0, 15, 4, 200);
	submissions_commit(&stage.submissions, 15);
	expect(&stage, 0, 1, STATUS_OK);
	CU_ASSERT_EQUAL(submissions_due_ms(&stage.submissions), 102);
}

static void
time_over_means_unknown(void)
{
	struct stage stage;

	stage_init(&stage, 20);
	submissions_expire(&stage.submissions, 99);
	expect_none(&stage, 0);
	submissions_expire(&stage.submissions, 102);
	expect(&stage, 0, 3, STATUS_UNKNOWN);
	expect_none(&stage, 3);
	submissions_orphan(&stage.submissions);
	submissions_expire(&stage.submissions, 104);
	expect(&stage, 3, 5, STATUS_UNKNOWN);
	expect_none(&stage, 5);
}

static void
end_answers_all(void)
{
	struct stage stage;

	submissions_init(&stage.submissions);
	for (size_t i = 0; i < 2; i++)
		add(&stage, i, 1 + i, 1, 1);
	submissions_orphan(&stage.submissions);
	for (size_t i = 2; i < COUNT; i++)
		add(&stage, i, 1 + i, 2, 1);
	submissions_expire(&stage.submissions, UINT64_MAX);
	expect(&stage, 0, COUNT, STATUS_UNKNOWN);
	CU_ASSERT_EQUAL(stage.submissions.bytes, 0);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(committed_ones_are_answered_with_their_index),
	    SUITE_CASE(orphans_are_settled_one_by_one),
	    SUITE_CASE(time_over_means_unknown),
	    SUITE_CASE(end_answers_all),
	};

	return suite_run("submissions", cases, SUITE_COUNT(cases), argc, argv);
}
