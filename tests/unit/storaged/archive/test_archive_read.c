#include "storaged/archive/archive_read.h"

#include <string.h>

#include "common/base/check.h"
#include "common/codec/integer.h"
#include "common/engine/command/bundle.h"
#include "common/engine/journal/journal.h"
#include "storaged/manifest/catalog.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define HEAD_BYTES 16

static const uint8_t store_id[16] = "the store";
static const uint8_t log_owner[16] = "a log's owner";

/* A timeline that is written by hand, and what was read of it. */
struct fixture {
	struct scratch scratch;
	struct journal *journal;
	struct error err;
	char values[64]; /* of the writes, in order */
	uint64_t next_sequence;
	uint64_t ticks;
};

static void
fixture_init(struct fixture *f, const uint8_t *owner)
{
	struct journal_options options = {
	    .fs = file_system_real(),
	    .directory = f->scratch.path,
	    .store_id = owner,
	    .segment_bytes = 4096,
	};
	struct journal_recovery report;

	*f = (struct fixture){0};
	scratch_init(&f->scratch);
	ASSERT_OK(journal_open(
		      &options, 0, NULL, NULL, &report, &f->journal, &f->err),
	    &f->err);
}

static void
fixture_deinit(struct fixture *f)
{
	journal_close(f->journal);
	scratch_deinit(&f->scratch);
}

static void
put(struct batch_builder *builder, char value)
{
	struct command command = {.op = COMMAND_PUT,
	    .key = slice_of_string("key"),
	    .value = slice_of(&value, 1)};

	CHECK(batch_builder_add(builder, &command));
	batch_builder_end_group(builder);
}

static void
append(struct fixture *f, uint32_t count, struct slice payload)
{
	ASSERT_OK(
	    journal_append(f->journal, journal_last_sequence(f->journal) + 1,
		count, payload, &f->err),
	    &f->err);
	ASSERT_OK(journal_commit(f->journal, true, &f->err), &f->err);
}

/* An entry with a batch for each character of `values`. */
static void
append_entry(
    struct fixture *f, uint64_t index, uint64_t term, const char *values)
{
	static const struct batch_origin origin = {{1}, 1, 0};
	struct bundle_builder bundle = {0};
	struct buffer record = {0};
	uint8_t head[HEAD_BYTES];

	u64_store(head, index);
	u64_store(head + 8, term);
	buffer_append(&record, head, sizeof(head));
	for (; *values != '\0'; values++) {
		struct batch_builder builder = {0};

		put(&builder, *values);
		CHECK(bundle_builder_add(
		    &bundle, batch_builder_finish(&builder, &origin, 1)));
		batch_builder_deinit(&builder);
	}
	if (bundle.batch_count > 0)
		buffer_append_slice(
		    &record, bundle_builder_finish(&bundle, 1000 * index));
	append(f, 1, buffer_slice(&record));
	bundle_builder_deinit(&bundle);
	buffer_deinit(&record);
}

static enum status
decode_entry(struct slice record, struct archive_entry *out, struct error *err)
{
	(void)err;
	out->index = u64_load(record.data);
	out->term = u64_load(record.data + 8);
	out->bundle =
	    slice_of(record.data + HEAD_BYTES, record.size - HEAD_BYTES);
	return STATUS_OK;
}

static enum status
on_batch(void *context, uint64_t first_sequence, const struct batch *batch,
    struct error *err)
{
	struct batch_cursor cursor = batch_cursor_at_start(batch);
	struct fixture *f = context;
	struct command command;
	bool group_end;

	(void)err;
	CU_ASSERT_EQUAL(first_sequence, f->next_sequence);
	f->next_sequence = first_sequence + 1 + batch->command_count;
	f->ticks += batch->kind == BATCH_TICK;
	while (batch_cursor_next(&cursor, &command, &group_end))
		strncat(f->values, (const char *)command.value.data, 1);
	return STATUS_OK;
}

static enum status
read_after(struct fixture *f, const struct recovery_point *after)
{
	struct archive_source source = {
	    .timeline = f->scratch.path,
	    .store_id = store_id,
	    .after = after,
	    .decode_entry = decode_entry,
	};

	f->values[0] = '\0';
	f->ticks = 0;
	f->next_sequence = after == NULL ? 1 : after->sequence + 1;
	return archive_read(&source, on_batch, f, &f->err);
}

static void
a_journal_has_the_batches_themselves(void)
{
	static const struct batch_origin origin = {{1}, 1, 0};
	struct recovery_point after = {.sequence = 4};
	struct fixture f;

	fixture_init(&f, store_id);
	for (const char *value = "abcde"; *value != '\0'; value++) {
		struct batch_builder builder = {0};

		put(&builder, *value);
		append(&f, 2, batch_builder_finish(&builder, &origin, 5));
		batch_builder_deinit(&builder);
	}
	ASSERT_OK(read_after(&f, NULL), &f.err);
	CU_ASSERT_STRING_EQUAL(f.values, "abcde");
	ASSERT_OK(read_after(&f, &after), &f.err);
	CU_ASSERT_STRING_EQUAL(f.values, "cde");
	fixture_deinit(&f);
}

static void
entries_that_others_took_the_place_of_are_left_out(void)
{
	struct recovery_point after = {.sequence = 20,
	    .applied_index = 2,
	    .applied_term = 1,
	    .applied_batches = 1};
	struct fixture f;

	fixture_init(&f, log_owner);
	append_entry(&f, 1, 1, "");
	append_entry(&f, 2, 1, "ab");
	append_entry(&f, 3, 1, "xy");
	append_entry(&f, 4, 1, "z");
	append_entry(&f, 3, 2, "cd");
	append_entry(&f, 4, 2, "v");
	append_entry(&f, 4, 3, "");
	append_entry(&f, 5, 3, "e");
	ASSERT_OK(read_after(&f, NULL), &f.err);
	CU_ASSERT_STRING_EQUAL(f.values, "abcde");
	CU_ASSERT_EQUAL(f.ticks, 5);
	/*
	 * One batch of the entry after the recovery point is already applied.
	 */
	ASSERT_OK(read_after(&f, &after), &f.err);
	CU_ASSERT_STRING_EQUAL(f.values, "de");
	CU_ASSERT_EQUAL(f.ticks, 3);
	after.applied_term = 2;
	CU_ASSERT_EQUAL(read_after(&f, &after), STATUS_INVALID);
	fixture_deinit(&f);
}

static void
entries_that_were_never_in_the_log_are_missed(void)
{
	struct recovery_point after = {
	    .sequence = 20, .applied_index = 8, .applied_term = 1};
	struct fixture f;

	fixture_init(&f, log_owner);
	append_entry(&f, 1, 1, "a");
	append_entry(&f, 2, 1, "b");
	append_entry(&f, 8, 1, "c");
	append_entry(&f, 9, 1, "d");
	CU_ASSERT_EQUAL(read_after(&f, NULL), STATUS_CORRUPT);
	CU_ASSERT_PTR_NOT_NULL(strstr(f.err.text, "entries 3 to 7"));
	CU_ASSERT_STRING_EQUAL(f.values, "ab");
	ASSERT_OK(read_after(&f, &after), &f.err);
	CU_ASSERT_STRING_EQUAL(f.values, "d");
	after.applied_index = 5;
	CU_ASSERT_EQUAL(read_after(&f, &after), STATUS_CORRUPT);
	fixture_deinit(&f);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_journal_has_the_batches_themselves),
	    SUITE_CASE(entries_that_others_took_the_place_of_are_left_out),
	    SUITE_CASE(entries_that_were_never_in_the_log_are_missed),
	};

	return suite_run("archive_read", cases, SUITE_COUNT(cases), argc, argv);
}
