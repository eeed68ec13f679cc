#include <string.h>

#include "storaged/backup/backup_folder.h"
#include "storaged/backup/backup_retention.h"
#include "tests/support/suite.h"

#define DAY 86400
#define START 1800000000
#define BACKUPS_MAX 2000

struct history {
	struct backup backups[BACKUPS_MAX];
	struct backup_list list;
	struct backup_retention retention;
};

static struct history history;

static void
begin(uint64_t count, uint64_t period_s)
{
	memset(&history, 0, sizeof(history));
	history.list.backups = history.backups;
	history.retention = (struct backup_retention){count, period_s};
}

static void
prune(uint64_t now_s)
{
	static bool is_kept[BACKUPS_MAX];
	size_t count = 0;

	for (size_t i = 0; i < history.list.count; i++)
		is_kept[i] = backup_retention_keeps(&history.retention,
		    &history.list, &history.backups[i], now_s);
	for (size_t i = 0; i < history.list.count; i++)
		if (is_kept[i])
			history.backups[count++] = history.backups[i];
	history.list.count = count;
}

static struct backup *
add(uint64_t time_s)
{
	history.backups[history.list.count] = (struct backup){.made_s = time_s};
	return &history.backups[history.list.count++];
}

/* Makes `count` backups, each followed by a prune. Returns the last time. */
static uint64_t
back_up(uint64_t after_s, uint64_t interval_s, unsigned count)
{
	for (; count > 0; count--)
		prune(add(after_s += interval_s)->made_s);
	return after_s;
}

static void
the_period_and_the_backup_before_it_are_kept(void)
{
	uint64_t now_s;

	begin(0, 14 * DAY);
	now_s = back_up(START, DAY, 40);
	CU_ASSERT_EQUAL(history.backups[0].made_s, now_s - 14 * DAY);
	prune(now_s + DAY - 1);
	CU_ASSERT_EQUAL(history.list.count, 15);
	prune(now_s + DAY);
	CU_ASSERT_EQUAL(history.list.count, 14);
}

static void
either_rule_keeps_a_backup(void)
{
	begin(5, DAY);
	back_up(START, DAY, 20);
	CU_ASSERT_EQUAL(history.list.count, 5);
	begin(0, DAY);
	back_up(START, 7 * DAY, 20);
	CU_ASSERT_EQUAL(history.list.count, 2);
}

static void
a_burst_removes_nothing_and_expires_later(void)
{
	uint64_t now_s;

	begin(4, 0);
	backup_retention_schedule(&history.retention, DAY);
	now_s = back_up(back_up(START, DAY, 10), 1, 100);
	CU_ASSERT_EQUAL(history.list.count, 104);
	back_up(now_s, DAY, 3);
	CU_ASSERT_EQUAL(history.list.count, 4);
}

static void
a_wrong_clock_costs_no_history(void)
{
	static const int64_t errors_s[] = {
	    5 * DAY, 3650 * DAY, -5 * DAY, -START};

	for (size_t i = 0; i < SUITE_COUNT(errors_s); i++) {
		uint64_t error_s = (uint64_t)errors_s[i];
		uint64_t now_s;

		begin(0, 14 * DAY);
		now_s = back_up(START, DAY, 30);
		prune(now_s + error_s);
		CU_ASSERT(history.backups[0].made_s <= now_s - 13 * DAY);
		now_s = back_up(now_s + error_s, DAY, 3) - error_s;
		CU_ASSERT(history.backups[0].made_s <= now_s - 14 * DAY);
		now_s = back_up(now_s, DAY, 3);
		CU_ASSERT(history.backups[0].made_s <= now_s - 14 * DAY);
		back_up(now_s, DAY, 20);
		CU_ASSERT_EQUAL(history.list.count, 15);
	}
}

static void
pruning_continues_under_a_clock_that_stays_wrong(void)
{
	begin(0, 14 * DAY);
	back_up(back_up(START, DAY, 30) + 3650 * DAY, DAY, 20);
	CU_ASSERT_EQUAL(history.list.count, 15);
	begin(0, 14 * DAY);
	back_up(back_up(START, DAY, 30) - 3650 * DAY, DAY, 20);
	CU_ASSERT_EQUAL(history.list.count, 15);
}

static void
a_stale_backup_or_another_stores_replaces_none(void)
{
	begin(0, 10);
	add(START);
	add(START + 1)->is_stale = true;
	add(START + 2)->store_id[0] = 1;
	add(START + 99);
	prune(START + 100);
	CU_ASSERT_EQUAL(history.list.count, 4);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_period_and_the_backup_before_it_are_kept),
	    SUITE_CASE(either_rule_keeps_a_backup),
	    SUITE_CASE(a_burst_removes_nothing_and_expires_later),
	    SUITE_CASE(a_wrong_clock_costs_no_history),
	    SUITE_CASE(pruning_continues_under_a_clock_that_stays_wrong),
	    SUITE_CASE(a_stale_backup_or_another_stores_replaces_none),
	};

	return suite_run(
	    "backup_retention", cases, SUITE_COUNT(cases), argc, argv);
}
