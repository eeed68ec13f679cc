#include <stdio.h>
#include <string.h>

#include "common/base/rng.h"
#include "frontend/redis/tracking/tracked_keys.h"
#include "tests/support/suite.h"

#define CLIENTS 6
#define KEYS 40
#define DATABASES 2
#define STEPS 200000

static struct tracked_client clients[CLIENTS];
static unsigned told[CLIENTS]; /* since told_nobody() */
static void
on_stale(void *context, struct tracked_client *client, unsigned database,
    struct slice key)
{
	told[client - clients]++;
}

static void
told_nobody(void)
{
	for (unsigned i = 0; i < CLIENTS; i++)
		told[i] = 0;
}

static struct slice
text(const char *string)
{
	return slice_of_string(string);
}

static void
begin(struct tracked_keys *tracking)
{
	tracked_keys_init(tracking, on_stale, NULL);
	for (unsigned i = 0; i < CLIENTS; i++)
		tracked_client_init(&clients[i]);
	told_nobody();
}

static void
end(struct tracked_keys *tracking)
{
	for (unsigned i = 0; i < CLIENTS; i++)
		tracked_keys_leave(tracking, &clients[i]);
	tracked_keys_deinit(tracking);
}

static void
who_has_read_a_key_is_told_once(void)
{
	struct tracked_keys tracking;

	begin(&tracking);
	tracked_keys_note(&tracking, &clients[0], 0, text("a"), 0, 0);
	tracked_keys_note(&tracking, &clients[0], 0, text("a"), 0, 0);
	tracked_keys_note(&tracking, &clients[1], 0, text("a"), 0, 0);
	tracked_keys_note(&tracking, &clients[2], 1, text("a"), 0, 0);
	CU_ASSERT_EQUAL(tracking.names.count, 2);
	CU_ASSERT_EQUAL(tracking.note_count, 3);
	tracked_keys_change(&tracking, 0, text("b"), 1);
	CU_ASSERT_EQUAL(told[0], 0);
	tracked_keys_change(&tracking, 0, text("a"), 1);
	tracked_keys_change(&tracking, 0, text("a"), 1);
	CU_ASSERT_EQUAL(told[0], 1);
	CU_ASSERT_EQUAL(told[1], 1);
	CU_ASSERT_EQUAL(told[2], 0);
	end(&tracking);
}

static void
who_has_seen_the_change_is_not_told(void)
{
	struct tracked_keys tracking;

	begin(&tracking);
	tracked_keys_note(&tracking, &clients[0], 0, text("a"), 6, 0);
	tracked_keys_note(&tracking, &clients[1], 0, text("a"), 7, 0);
	/* The client may have cached its first read. */
	tracked_keys_note(&tracking, &clients[0], 0, text("a"), 7, 0);
	tracked_keys_change(&tracking, 0, text("a"), 7);
	CU_ASSERT_EQUAL(told[0], 1);
	CU_ASSERT_EQUAL(told[1], 0);
	tracked_keys_change(&tracking, 0, text("a"), 8);
	CU_ASSERT_EQUAL(told[0], 1);
	CU_ASSERT_EQUAL(told[1], 1);
	CU_ASSERT_EQUAL(tracking.names.count, 0);
	end(&tracking);
}

static void
who_follows_a_prefix_is_told_of_each_change(void)
{
	struct tracked_keys tracking;

	begin(&tracking);
	tracked_keys_follow(&tracking, &clients[0], text("user:"));
	tracked_keys_follow(&tracking, &clients[0], text("news:"));
	tracked_keys_follow(&tracking, &clients[1], SLICE_EMPTY);
	CU_ASSERT_EQUAL(tracking.prefixes.count, 3);
	/* Reading the key causes no second invalidation. */
	tracked_keys_note(&tracking, &clients[0], 0, text("user:1"), 0, 5);
	tracked_keys_change(&tracking, 0, text("user:1"), 1);
	tracked_keys_change(&tracking, 0, text("user:1"), 1);
	tracked_keys_change(&tracking, 0, text("user"), 1);
	CU_ASSERT_EQUAL(told[0], 2);
	CU_ASSERT_EQUAL(told[1], 3);
	tracked_keys_leave(&tracking, &clients[1]);
	CU_ASSERT_EQUAL(tracking.prefixes.count, 2);
	tracked_keys_change(&tracking, 0, text("other"), 1);
	CU_ASSERT_EQUAL(told[1], 3);
	end(&tracking);
}

static void
keys_expire_in_the_order_of_their_deadlines(void)
{
	struct tracked_keys tracking;

	begin(&tracking);
	tracked_keys_follow(&tracking, &clients[1], SLICE_EMPTY);
	CU_ASSERT_EQUAL(tracked_keys_deadline_ns(&tracking), UINT64_MAX);
	tracked_keys_note(&tracking, &clients[0], 0, text("late"), 0, 30);
	tracked_keys_note(&tracking, &clients[0], 0, text("soon"), 0, 20);
	tracked_keys_note(&tracking, &clients[1], 0, text("soon"), 0, 10);
	tracked_keys_note(&tracking, &clients[0], 0, text("never"), 0, 10);
	tracked_keys_note(&tracking, &clients[0], 0, text("never"), 0, 0);
	CU_ASSERT_EQUAL(tracked_keys_deadline_ns(&tracking), 10);
	CU_ASSERT_TRUE(tracked_keys_expire(&tracking, 9));
	CU_ASSERT_EQUAL(told[0], 0);
	CU_ASSERT_TRUE(tracked_keys_expire(&tracking, 10));
	CU_ASSERT_EQUAL(told[0], 1);
	/* No change would invalidate that. */
	CU_ASSERT_EQUAL(told[1], 1);
	CU_ASSERT_EQUAL(tracked_keys_deadline_ns(&tracking), 30);
	CU_ASSERT_TRUE(tracked_keys_expire(&tracking, UINT64_MAX - 1));
	CU_ASSERT_EQUAL(told[0], 2);
	CU_ASSERT_EQUAL(tracking.names.count, 1);
	end(&tracking);
}

static void
what_was_read_longest_ago_is_stale_when_there_is_no_room(void)
{
	struct tracked_keys tracking;
	char key[16];

	begin(&tracking);
	tracking.bytes_max = 10000;
	tracked_keys_note(&tracking, &clients[1], 0, text("first"), 0, 0);
	for (unsigned i = 0; i < 1000; i++) {
		snprintf(key, sizeof(key), "%u", i);
		tracked_keys_note(&tracking, &clients[0], 0, text(key), 0, 0);
		CU_ASSERT_TRUE(tracking.bytes <= 10000);
	}
	CU_ASSERT_EQUAL(told[1], 1);
	CU_ASSERT_EQUAL(told[0], 1000 - tracking.names.count);
	told_nobody();
	tracked_keys_change(&tracking, 0, text("0"), 1);
	CU_ASSERT_EQUAL(told[0], 0);
	tracked_keys_change(&tracking, 0, text("999"), 1);
	CU_ASSERT_EQUAL(told[0], 1);
	end(&tracking);
}

static void
who_has_forgotten_all_is_told_of_what_he_reads_then(void)
{
	struct tracked_keys tracking;

	begin(&tracking);
	tracked_keys_note(&tracking, &clients[0], 0, text("a"), 0, 0);
	tracked_keys_note(&tracking, &clients[1], 0, text("a"), 0, 0);
	tracked_keys_note(&tracking, &clients[0], 0, text("b"), 0, 0);
	tracked_keys_forget(&tracking, &clients[0]);
	tracked_keys_note(&tracking, &clients[0], 0, text("b"), 0, 0);
	tracked_keys_change(&tracking, 0, text("a"), 1);
	CU_ASSERT_EQUAL(told[0], 0);
	CU_ASSERT_EQUAL(told[1], 1);
	tracked_keys_change(&tracking, 0, text("b"), 1);
	CU_ASSERT_EQUAL(told[0], 1);
	CU_ASSERT_TRUE(tracked_keys_tidy(&tracking));
	CU_ASSERT_EQUAL(tracking.names.count, 0);
	CU_ASSERT_EQUAL(tracking.bytes, 0);
	end(&tracking);
}

/* Compares with a plain table of the keys that each client has read. */
static void
many_read_and_forget(void)
{
	static bool has[CLIENTS][DATABASES][KEYS];
	struct rng rng = {suite_seed()};
	struct tracked_keys tracking;
	char key[16];

	begin(&tracking);
	for (unsigned i = 0; i < STEPS; i++) {
		unsigned client = (unsigned)rng_below(&rng, CLIENTS);
		unsigned database = (unsigned)rng_below(&rng, DATABASES);
		unsigned name = (unsigned)rng_below(&rng, KEYS);

		snprintf(key, sizeof(key), "key %u", name);
		switch (rng_below(&rng, 12)) {
		case 0:
			tracked_keys_forget(&tracking, &clients[client]);
			memset(has[client], 0, sizeof(has[client]));
			break;
		case 1:
			(void)tracked_keys_tidy(&tracking);
			break;
		case 2:
		case 3:
		case 4:
			told_nobody();
			tracked_keys_change(&tracking, database, text(key), 1);
			for (unsigned k = 0; k < CLIENTS; k++) {
				CU_ASSERT_EQUAL(
				    told[k], has[k][database][name]);
				has[k][database][name] = false;
			}
			break;
		default:
			tracked_keys_note(&tracking, &clients[client], database,
			    text(key), 0, rng_below(&rng, 3));
			has[client][database][name] = true;
		}
	}
	end(&tracking);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(who_has_read_a_key_is_told_once),
	    SUITE_CASE(who_has_seen_the_change_is_not_told),
	    SUITE_CASE(who_follows_a_prefix_is_told_of_each_change),
	    SUITE_CASE(keys_expire_in_the_order_of_their_deadlines),
	    SUITE_CASE(
		what_was_read_longest_ago_is_stale_when_there_is_no_room),
	    SUITE_CASE(who_has_forgotten_all_is_told_of_what_he_reads_then),
	    SUITE_CASE(many_read_and_forget),
	};

	return suite_run("tracking", cases, SUITE_COUNT(cases), argc, argv);
}
