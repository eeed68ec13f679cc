#include "kvctl/migrate/to_redis/export_progress.h"
#include "tests/support/suite.h"

#define HISTORY "5f0c9e3b2a77d4c1"
#define OTHER_HISTORY "00000000000000aa"
#define STORE "4a97c13c2b4f943d17a4af28f5962e34"

static struct export_progress
place_at(const char *feed)
{
	struct export_progress place = EXPORT_PROGRESS_NOW;

	export_progress_move(&place, slice_of_string(feed));
	memcpy(place.store, STORE, sizeof(STORE));
	return place;
}

/* A later release must read the mark that this one left in a Redis. */
static void
it_is_written_as_specified_and_read_again(void)
{
	static const uint8_t key[] = "a b\0\xff";
	static const char text[] = "kvctl 1 w077aa00bcffff01 " HISTORY
				   "-77 " STORE " all 0 70 3 a b\0\xff";
	struct export_progress place = place_at(HISTORY "-77");
	struct export_progress got;
	struct export_owner owner;
	struct buffer out = {0};

	place.deletes = true;
	place.since = 0;
	place.again = 70;
	place.database = 3;
	CU_ASSERT_TRUE(export_progress_set_key(&place, slice_of(key, 5)));
	export_progress_encode(&place, &out);
	export_progress_set_owner(
	    &out, (struct export_owner){0x77aa, 0xbc, 0x1ffff01});
	CU_ASSERT_TRUE(
	    slice_equal(buffer_slice(&out), slice_of(text, sizeof(text) - 1)));
	got = EXPORT_PROGRESS_NOW;
	CU_ASSERT_TRUE_FATAL(export_progress_decode(buffer_slice(&out), &got));
	CU_ASSERT_TRUE_FATAL(
	    export_progress_find_owner(buffer_slice(&out), &owner));
	CU_ASSERT_EQUAL(owner.process, 0x77aa);
	CU_ASSERT_EQUAL(owner.run, 0xbc);
	CU_ASSERT_EQUAL(owner.writes, 0xffff01);
	CU_ASSERT_STRING_EQUAL(got.feed, place.feed);
	CU_ASSERT_STRING_EQUAL(got.store, place.store);
	CU_ASSERT_TRUE(got.deletes);
	CU_ASSERT_EQUAL(got.since, 0);
	CU_ASSERT_EQUAL(got.again, 70);
	CU_ASSERT_EQUAL(got.database, 3);
	CU_ASSERT_TRUE(
	    slice_equal(slice_of(got.key, got.key_size), slice_of(key, 5)));

	place = EXPORT_PROGRESS_NOW;
	buffer_clear(&out, SIZE_MAX);
	export_progress_encode(&place, &out);
	CU_ASSERT_TRUE(slice_equal(buffer_slice(&out),
	    slice_of_string("kvctl 1 w000000000000000 - - - - - 0 ")));
	/* Release 0.7.0 writes such an owner. */
	buffer_replace(
	    &out, slice_of_string("kvctl 1 0000000000000000 - - - - - 0 "));
	CU_ASSERT_FALSE(export_progress_find_owner(buffer_slice(&out), &owner));
	CU_ASSERT_TRUE(export_progress_decode(buffer_slice(&out), &got));
	CU_ASSERT_STRING_EQUAL(got.feed, "");
	CU_ASSERT_EQUAL(got.since, EXPORT_NOT);
	CU_ASSERT_EQUAL(got.again, EXPORT_NOT);
	CU_ASSERT_EQUAL(got.only_database, -1);
	CU_ASSERT_FALSE(got.has_all_databases);

	place.only_database = 5;
	place.since = 7;
	buffer_clear(&out, SIZE_MAX);
	export_progress_encode(&place, &out);
	CU_ASSERT_TRUE(slice_equal(buffer_slice(&out),
	    slice_of_string("kvctl 1 o000000000000000 - - - 7 - 5 ")));
	CU_ASSERT_TRUE(export_progress_decode(buffer_slice(&out), &got));
	CU_ASSERT_EQUAL(got.only_database, 5);
	CU_ASSERT_EQUAL(got.key_size, 0);
	buffer_deinit(&out);
}

static void
what_is_no_place_is_refused(void)
{
	static const char *const wrong[] = {"", "kvctl", "other 1 - - - - - 0 ",
	    "kvctl 2 - - - - - 0 ", "kvctl 1 - - - - - - 0",
	    "kvctl 1 - - - - x - 0 ", "kvctl 1 - - - - -1 - 0 ",
	    "kvctl 1 - - - - - - 256 ", "kvctl 1 -  - - - 0 ",
	    ("kvctl 1 - - - " STORE "0 - - 0 ")};
	struct export_progress place = EXPORT_PROGRESS_NOW;
	struct buffer text = {0};

	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		CU_ASSERT_FALSE(
		    export_progress_decode(slice_of_string(wrong[i]), &place));
	buffer_printf(
	    &text, "kvctl 1 - - - - - - 0 %*s", (int)sizeof(place.key), "");
	CU_ASSERT_TRUE(export_progress_decode(buffer_slice(&text), &place));
	buffer_append_byte(&text, 'k');
	CU_ASSERT_FALSE(export_progress_decode(buffer_slice(&text), &place));
	buffer_deinit(&text);
}

static void
expect_since(
    const char *before, const char *feed, const char *store, uint64_t since)
{
	struct export_progress place = place_at(before);

	export_progress_miss(&place, slice_of_string(feed), store);
	CU_ASSERT_EQUAL(place.since, since);
	CU_ASSERT_EQUAL(place.again, EXPORT_NOT);
	CU_ASSERT_STRING_EQUAL(place.feed, feed);
	CU_ASSERT_STRING_EQUAL(place.store, store);
}

/* Sequences are only compared with those of the same store. */
static void
behind_a_gap_only_what_came_since_is_looked_for(void)
{
	static const char other[] = "00000000000000000000000000000000";

	expect_since(HISTORY "-77", HISTORY "-99", STORE, 77);
	/* Another node of the same cluster. */
	expect_since(HISTORY "-77", HISTORY "-99", other, 77);
	/* The node was stopped. */
	expect_since(HISTORY "-77", OTHER_HISTORY "-77", STORE, 77);
	expect_since(HISTORY "-77", OTHER_HISTORY "-99", other, 0);
	/* A backup was restored. */
	expect_since(HISTORY "-77", OTHER_HISTORY "-76", STORE, 0);
	expect_since("", HISTORY "-99", STORE, 0);
}

static void
a_gap_while_keys_are_gone_over_takes_another_round(void)
{
	struct export_progress place = place_at(HISTORY "-50");

	place.since = 0;
	place.database = 2;
	CU_ASSERT_TRUE(export_progress_set_key(&place, slice_of("k", 1)));
	export_progress_miss(&place, slice_of_string(HISTORY "-60"), STORE);
	export_progress_miss(&place, slice_of_string(HISTORY "-70"), STORE);
	CU_ASSERT_EQUAL(place.since, 0);
	CU_ASSERT_EQUAL(place.again, 50);
	CU_ASSERT_EQUAL(place.database, 2);
	CU_ASSERT_EQUAL(place.key_size, 1);
	export_progress_end_round(&place);
	CU_ASSERT_EQUAL(place.since, 50);
	CU_ASSERT_EQUAL(place.database, 0);
	CU_ASSERT_EQUAL(place.key_size, 0);
	export_progress_end_round(&place);
	CU_ASSERT_EQUAL(place.since, EXPORT_NOT);

	/* Progress in exporting another store is discarded. */
	place.since = 70;
	place.database = 2;
	export_progress_miss(
	    &place, slice_of_string(OTHER_HISTORY "-9"), STORE);
	CU_ASSERT_EQUAL(place.since, 0);
	CU_ASSERT_EQUAL(place.again, EXPORT_NOT);
	CU_ASSERT_EQUAL(place.database, 0);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(it_is_written_as_specified_and_read_again),
	    SUITE_CASE(what_is_no_place_is_refused),
	    SUITE_CASE(behind_a_gap_only_what_came_since_is_looked_for),
	    SUITE_CASE(a_gap_while_keys_are_gone_over_takes_another_round),
	};

	return suite_run(
	    "export_progress", cases, SUITE_COUNT(cases), argc, argv);
}
