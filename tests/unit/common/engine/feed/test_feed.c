#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/rng.h"
#include "common/engine/feed/feed_format.h"
#include "common/engine/feed/feed_reader.h"
#include "common/engine/feed/feed_writer.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

static const uint8_t store_id[16] = "a store that is.";

struct stage {
	struct scratch scratch;
	struct feed_writer *writer;
	struct feed *feed;
	uint64_t now_ms;
	struct error err;
};

static void
open_writer(struct stage *stage, uint64_t sequence)
{
	struct feed_writer_options options = {
	    .folder = stage->scratch.path,
	    .store_id = store_id,
	    .bytes = FEED_BYTES_MIN,
	};

	feed_writer_close(stage->writer);
	ASSERT_OK(
	    feed_writer_open(&options, sequence, &stage->writer, &stage->err),
	    &stage->err);
}

static void
tick(struct stage *stage, uint64_t ms)
{
	stage->now_ms += ms;
	ASSERT_OK(feed_writer_tick(stage->writer, stage->now_ms, &stage->err),
	    &stage->err);
}

/* Opens a store at sequence 100, whose feed has a listener. */
static struct stage
open_stage(void)
{
	struct stage stage = {.now_ms = 1000};

	scratch_init(&stage.scratch);
	open_writer(&stage, 0);
	feed_writer_publish(stage.writer, 100, stage.now_ms);
	ASSERT_OK(
	    feed_open(stage.scratch.path, &stage.feed, &stage.err), &stage.err);
	tick(&stage, 100);
	return stage;
}

static void
close_stage(struct stage *stage)
{
	feed_close(stage->feed);
	feed_writer_close(stage->writer);
	scratch_deinit(&stage->scratch);
}

static void
add(struct stage *stage, uint64_t sequence, const char *key, const char *value)
{
	struct change change = {
	    .sequence = sequence,
	    .kind = value == NULL ? CHANGE_DELETE : CHANGE_PUT,
	    .op = value == NULL ? COMMAND_DELETE : COMMAND_PUT,
	    .has_value = value != NULL,
	    .deadline_ms = sequence * 7,
	    .key = slice_of_string(key),
	    .value = slice_of_string(value == NULL ? "" : value),
	};

	feed_writer_add(stage->writer, &change);
}

static void
publish(struct stage *stage, uint64_t sequence)
{
	feed_writer_publish(stage->writer, sequence, stage->now_ms);
}

static struct feed_reader *
follow(struct stage *stage, uint64_t sequence)
{
	struct feed_reader *reader;

	CU_ASSERT_TRUE_FATAL(feed_reader_open(stage->feed, sequence, &reader));
	return reader;
}

static bool
is_next(struct feed_reader *reader, uint64_t sequence, const char *key)
{
	struct change change;
	uint64_t place;

	return feed_reader_next(reader, &change, &place) == FEED_CHANGE &&
	    change.sequence == sequence && place == sequence &&
	    change.deadline_ms == sequence * 7 &&
	    slice_equal(change.key, slice_of_string(key));
}

static enum feed_result
ends(struct feed_reader *reader, uint64_t *sequence)
{
	struct change change;

	return feed_reader_next(reader, &change, sequence);
}

static void
changes_come_in_order_once_they_are_shown(void)
{
	struct stage stage = open_stage();
	struct feed_reader *reader = follow(&stage, 100);
	struct change change;
	uint64_t sequence;

	add(&stage, 101, "a", "1");
	add(&stage, 102, "b", NULL);
	feed_writer_end_group(stage.writer);
	add(&stage, 103, "c", "");
	feed_writer_end_group(stage.writer);
	CU_ASSERT_EQUAL(ends(reader, &sequence), FEED_NOTHING);
	CU_ASSERT_EQUAL(sequence, 100);
	publish(&stage, 104);
	CU_ASSERT_EQUAL(
	    feed_reader_next(reader, &change, &sequence), FEED_CHANGE);
	CU_ASSERT_EQUAL(change.kind, CHANGE_PUT);
	CU_ASSERT_EQUAL(change.op, COMMAND_PUT);
	CU_ASSERT_TRUE(change.has_value);
	CU_ASSERT_TRUE(slice_equal(change.value, slice_of_string("1")));
	CU_ASSERT_FALSE(change.is_last);
	CU_ASSERT_EQUAL(
	    feed_reader_next(reader, &change, &sequence), FEED_CHANGE);
	CU_ASSERT_EQUAL(change.kind, CHANGE_DELETE);
	CU_ASSERT_TRUE(change.is_last);
	CU_ASSERT_TRUE(is_next(reader, 103, "c"));
	CU_ASSERT_EQUAL(ends(reader, &sequence), FEED_NOTHING);
	CU_ASSERT_EQUAL(sequence, 104);
	feed_reader_close(reader);
	close_stage(&stage);
}

static void
it_is_written_only_while_somebody_listens(void)
{
	struct stage stage = {.now_ms = 1};
	struct feed_reader *reader;
	uint64_t sequence;

	scratch_init(&stage.scratch);
	open_writer(&stage, 0);
	publish(&stage, 100);
	tick(&stage, 100);
	CU_ASSERT_FALSE(feed_writer_is_live(stage.writer));
	ASSERT_OK(
	    feed_open(stage.scratch.path, &stage.feed, &stage.err), &stage.err);
	CU_ASSERT_FALSE(feed_is_live(stage.feed, &sequence));
	CU_ASSERT_FALSE(feed_reader_open(stage.feed, 100, &reader));
	tick(&stage, 100);
	CU_ASSERT_TRUE_FATAL(feed_is_live(stage.feed, &sequence));
	CU_ASSERT_EQUAL(sequence, 100);
	/* A reader that left can return within a minute and resume. */
	feed_close(stage.feed);
	add(&stage, 101, "a", "1");
	publish(&stage, 101);
	tick(&stage, 59000);
	CU_ASSERT_TRUE(feed_writer_is_live(stage.writer));
	ASSERT_OK(
	    feed_open(stage.scratch.path, &stage.feed, &stage.err), &stage.err);
	reader = follow(&stage, 100);
	CU_ASSERT_TRUE(is_next(reader, 101, "a"));
	feed_reader_close(reader);
	tick(&stage, 100);
	feed_close(stage.feed);
	tick(&stage, 61000);
	CU_ASSERT_FALSE(feed_writer_is_live(stage.writer));
	stage.feed = NULL;
	close_stage(&stage);
}

/* Each incarnation replays the changes after the last recovery point. */
static void
a_new_incarnation_goes_on_without_a_gap(void)
{
	struct stage stage = open_stage();
	struct feed_reader *reader = follow(&stage, 100);
	uint64_t sequence;

	add(&stage, 101, "a", "1");
	publish(&stage, 101);
	add(&stage, 102, "lost with its writer", "1");
	open_writer(&stage, 99);
	CU_ASSERT_TRUE(feed_writer_is_live(stage.writer));
	CU_ASSERT_TRUE(feed_is_current(stage.feed));
	add(&stage, 101, "a", "1");
	add(&stage, 102, "b", "2");
	publish(&stage, 102);
	CU_ASSERT_TRUE(is_next(reader, 101, "a"));
	CU_ASSERT_TRUE(is_next(reader, 102, "b"));
	CU_ASSERT_EQUAL(ends(reader, &sequence), FEED_NOTHING);
	/* Changes that are in tables are not replayed, so readers get a gap. */
	open_writer(&stage, 200);
	publish(&stage, 210);
	CU_ASSERT_EQUAL(ends(reader, &sequence), FEED_GAP);
	feed_reader_close(reader);
	CU_ASSERT_FALSE(feed_reader_open(stage.feed, 102, &reader));
	reader = follow(&stage, 210);
	feed_reader_close(reader);
	close_stage(&stage);
}

static void
a_cursor_finds_the_changes_of_the_last_incarnation(void)
{
	struct stage stage = open_stage();
	struct feed_reader *reader;

	add(&stage, 101, "a", "1");
	publish(&stage, 101);
	open_writer(&stage, 101);
	publish(&stage, 101);
	reader = follow(&stage, 100);
	CU_ASSERT_TRUE(is_next(reader, 101, "a"));
	feed_reader_close(reader);
	close_stage(&stage);
}

static void
sequences_that_come_again_are_another_history(void)
{
	struct stage stage = open_stage();
	uint8_t history[FEED_ID_BYTES];

	memcpy(history, feed_history(stage.feed), sizeof(history));
	publish(&stage, 101);
	CU_ASSERT_EQUAL(
	    memcmp(history, feed_history(stage.feed), sizeof(history)), 0);
	publish(&stage, 50);
	CU_ASSERT_NOT_EQUAL(
	    memcmp(history, feed_history(stage.feed), sizeof(history)), 0);
	close_stage(&stage);
}

static void
the_feed_of_another_store_is_replaced(void)
{
	struct stage stage = open_stage();
	struct feed_writer_options options = {.folder = stage.scratch.path,
	    .store_id = (const uint8_t *)"another store...",
	    .bytes = FEED_BYTES_MIN};

	feed_writer_close(stage.writer);
	ASSERT_OK(feed_writer_open(&options, 0, &stage.writer, &stage.err),
	    &stage.err);
	CU_ASSERT_FALSE(feed_is_current(stage.feed));
	close_stage(&stage);
}

static void
too_much_at_once_is_a_gap(void)
{
	static char key[60000];
	struct stage stage = open_stage();
	struct feed_reader *reader = follow(&stage, 100);
	uint64_t sequence;

	memset(key, 'k', sizeof(key) - 1);
	for (unsigned i = 1; i <= 20; i++)
		add(&stage, 100 + i, key, "");
	feed_writer_end_group(stage.writer);
	publish(&stage, 120);
	CU_ASSERT_EQUAL(ends(reader, &sequence), FEED_GAP);
	feed_reader_close(reader);
	reader = follow(&stage, 120);
	add(&stage, 121, "a", "1");
	publish(&stage, 121);
	CU_ASSERT_TRUE(is_next(reader, 121, "a"));
	feed_reader_close(reader);
	close_stage(&stage);
}

/* A full ring advances while a reader searches for its position. */
/* Reads up to `count` changes through both feeds, and compares the results. */
static void
assert_same_changes(struct feed *feeds[2], uint64_t after, unsigned count)
{
	enum feed_result results[2] = {FEED_CHANGE, FEED_CHANGE};
	struct feed_reader *readers[2] = {NULL, NULL};
	bool is_open = feed_reader_open(feeds[0], after, &readers[0]);

	CU_ASSERT_EQUAL_FATAL(
	    feed_reader_open(feeds[1], after, &readers[1]), is_open);
	while (is_open && count-- > 0 && results[0] == FEED_CHANGE) {
		struct change changes[2] = {{0}, {0}};
		uint64_t cursors[2] = {0, 0};

		for (size_t i = 0; i < 2; i++)
			results[i] = feed_reader_next(
			    readers[i], &changes[i], &cursors[i]);
		CU_ASSERT_EQUAL_FATAL(results[0], results[1]);
		CU_ASSERT_EQUAL_FATAL(cursors[0], cursors[1]);
		CU_ASSERT_EQUAL_FATAL(changes[0].sequence, changes[1].sequence);
	}
	feed_reader_close(readers[0]);
	feed_reader_close(readers[1]);
}

/* A feed that was just opened remembers no position. The ring wraps. */
static void
remembered_positions_change_no_result(void)
{
	struct rng rng = rng_seeded(suite_seed());
	struct stage stage = open_stage();
	uint64_t last = 100;

	for (unsigned round = 0; round < 600; round++) {
		struct feed *feeds[2] = {stage.feed, NULL};

		for (uint64_t i = rng_below(&rng, 100); i > 0; i--) {
			last += 1 + rng_below(&rng, 2);
			add(&stage, last, "key", "value");
			if (rng_below(&rng, 3) == 0)
				feed_writer_end_group(stage.writer);
		}
		publish(&stage, last);
		ASSERT_OK(feed_open(stage.scratch.path, &feeds[1], &stage.err),
		    &stage.err);
		assert_same_changes(feeds,
		    last - rng_below(&rng, 1 + (last - 100) % 300),
		    (unsigned)rng_below(&rng, 100));
		feed_close(feeds[1]);
	}
	close_stage(&stage);
}

static void
a_place_is_found_while_old_changes_go(void)
{
	struct stage stage = open_stage();
	struct feed_reader *reader;
	uint64_t sequence;
	uint64_t last = 100;

	while (last < 20000) {
		add(&stage, ++last, "key", "value");
		publish(&stage, last);
	}
	reader = follow(&stage, last - 100);
	for (unsigned i = 0; i < 50; i++) {
		add(&stage, ++last, "key", "value");
		publish(&stage, last);
	}
	for (uint64_t i = last - 149; i <= last; i++)
		CU_ASSERT_TRUE(is_next(reader, i, "key"));
	CU_ASSERT_EQUAL(ends(reader, &sequence), FEED_NOTHING);
	feed_reader_close(reader);
	/* The change is overwritten before it is read. */
	reader = follow(&stage, last - 100);
	for (unsigned i = 0; i < 20000; i++) {
		add(&stage, ++last, "key", "value");
		publish(&stage, last);
	}
	CU_ASSERT_EQUAL(ends(reader, &sequence), FEED_GAP);
	feed_reader_close(reader);
	close_stage(&stage);
}

/* One reads all the time, one now and then, one begins anywhere. */
static void
readers_of_any_pace_see_all_or_a_gap(void)
{
	struct stage stage = open_stage();
	struct feed_reader *fast = follow(&stage, 100);
	struct feed_reader *slow = follow(&stage, 100);
	struct rng rng = {suite_seed()};
	uint64_t slow_sequence = 100;
	unsigned gaps = 0;

	for (uint64_t last = 100; last < 60000;) {
		uint64_t first = last + 1;
		struct feed_reader *other;
		char key[300];
		uint64_t sequence;

		for (uint64_t i = rng_below(&rng, 5); i > 0; i--) {
			memset(key, 'x', sizeof(key));
			key[rng_below(&rng, sizeof(key))] = '\0';
			add(&stage, ++last, key, NULL);
			feed_writer_end_group(stage.writer);
		}
		publish(&stage, last);
		for (uint64_t i = first; i <= last; i++) {
			struct change change;

			CU_ASSERT_EQUAL_FATAL(
			    feed_reader_next(fast, &change, &sequence),
			    FEED_CHANGE);
			CU_ASSERT_EQUAL_FATAL(change.sequence, i);
			CU_ASSERT_EQUAL_FATAL(change.deadline_ms, 7 * i);
		}
		CU_ASSERT_EQUAL_FATAL(ends(fast, &sequence), FEED_NOTHING);
		if (feed_reader_open(stage.feed,
			last - rng_below(&rng, last - 99), &other)) {
			struct change change;
			uint64_t next = 0;

			while (feed_reader_next(other, &change, &sequence) ==
			    FEED_CHANGE) {
				CU_ASSERT_TRUE_FATAL(
				    next == 0 || change.sequence == next);
				next = change.sequence + 1;
			}
			CU_ASSERT_TRUE(next == 0 || next == last + 1);
			feed_reader_close(other);
		}
		while (rng_below(&rng, 1000) == 0) {
			struct change change;
			enum feed_result result;

			while ((result = feed_reader_next(
				    slow, &change, &sequence)) == FEED_CHANGE)
				CU_ASSERT_EQUAL_FATAL(
				    change.sequence, ++slow_sequence);
			if (result == FEED_NOTHING)
				break;
			gaps++;
			feed_reader_close(slow);
			slow = follow(&stage, last);
			slow_sequence = last;
		}
	}
	CU_ASSERT_TRUE(gaps > 0);
	feed_reader_close(fast);
	feed_reader_close(slow);
	close_stage(&stage);
}

static void
whatever_is_in_the_ring_harms_no_reader(void)
{
	struct stage stage = open_stage();
	struct rng rng = {suite_seed()};
	char path[4200];
	int fd;

	for (unsigned i = 1; i < 2000; i++)
		add(&stage, 100 + i, "key", "value");
	publish(&stage, 2100);
	snprintf(path, sizeof(path), "%s/feed", stage.scratch.path);
	fd = open(path, O_WRONLY);
	CU_ASSERT_TRUE_FATAL(fd >= 0);
	for (unsigned i = 0; i < 3000; i++) {
		uint8_t byte = (uint8_t)rng_below(&rng, 256);
		struct feed_reader *reader;
		struct change change;
		uint64_t sequence;
		unsigned count = 0;

		CU_ASSERT_EQUAL(
		    pwrite(fd, &byte, 1,
			FEED_PAGE_BYTES + (off_t)rng_below(&rng, 100000)),
		    1);
		if (!feed_reader_open(stage.feed, 100, &reader))
			continue;
		while (count < 100000 &&
		    feed_reader_next(reader, &change, &sequence) == FEED_CHANGE)
			count++;
		CU_ASSERT_TRUE(count < 100000);
		feed_reader_close(reader);
	}
	close(fd);
	close_stage(&stage);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(changes_come_in_order_once_they_are_shown),
	    SUITE_CASE(it_is_written_only_while_somebody_listens),
	    SUITE_CASE(a_new_incarnation_goes_on_without_a_gap),
	    SUITE_CASE(a_cursor_finds_the_changes_of_the_last_incarnation),
	    SUITE_CASE(sequences_that_come_again_are_another_history),
	    SUITE_CASE(the_feed_of_another_store_is_replaced),
	    SUITE_CASE(too_much_at_once_is_a_gap),
	    SUITE_CASE(a_place_is_found_while_old_changes_go),
	    SUITE_CASE(remembered_positions_change_no_result),
	    SUITE_CASE(readers_of_any_pace_see_all_or_a_gap),
	    SUITE_CASE(whatever_is_in_the_ring_harms_no_reader),
	};

	return suite_run("feed", cases, SUITE_COUNT(cases), argc, argv);
}
