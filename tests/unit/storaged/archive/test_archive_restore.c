#include "storaged/archive/archive_restore.h"

#include "common/base/check.h"
#include "common/engine/command/batch.h"
#include "common/engine/journal/journal.h"
#include "common/os/file.h"
#include "common/store/store_layout.h"
#include "storaged/manifest/catalog.h"
#include "storaged/manifest/manifest.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

static const uint8_t store_id[STORE_ID_BYTES] = "the store";

/* A batch: each character is a write, and '*' the deletion of all keys. */
struct sample {
	uint64_t stamp_ms;
	const char *writes;
};

struct fixture {
	struct scratch scratch;
	char backup[PATH_BYTES_MAX];
	char timeline[PATH_BYTES_MAX];
	char writes[64]; /* of what was restored, in order */
	size_t count;
	struct error err;
};

static void
make_folder(struct fixture *f, const char *name, char path[PATH_BYTES_MAX])
{
	path_join(path, f->scratch.path, name);
	ASSERT_OK(
	    directory_create(file_system_real(), path, 0750, &f->err), &f->err);
}

/* An empty one, from before the first sample. */
static void
make_backup(struct fixture *f)
{
	struct catalog catalog = {.recovery.clock_ms = 1};
	struct file_system *fs = file_system_real();
	uint8_t identity[STORE_IDENTITY_BYTES];
	char path[PATH_BYTES_MAX];

	make_folder(f, "backup", f->backup);
	make_folder(f, "backup/shard-0", path);
	ASSERT_OK(
	    manifest_create(fs, path, store_id, 1, &catalog, &f->err), &f->err);
	store_identity_encode(identity, store_id);
	path_join(path, f->backup, STORE_IDENTITY_NAME);
	ASSERT_OK(file_replace(
		      fs, path, slice_of(identity, sizeof(identity)), &f->err),
	    &f->err);
}

static void
append(struct fixture *f, struct journal *journal, const struct sample *sample)
{
	static const struct batch_origin origin = {{1}, 1, 0};
	struct batch_builder builder = {0};

	for (const char *next = sample->writes; *next != '\0'; next++) {
		struct command command = {.op = COMMAND_DELETE_RANGE};

		if (*next != '*')
			command = (struct command){.op = COMMAND_PUT,
			    .key = slice_of_string("key"),
			    .value = slice_of(next, 1)};
		CHECK(batch_builder_add(&builder, &command));
		batch_builder_end_group(&builder);
	}
	ASSERT_OK(journal_append(journal, journal_last_sequence(journal) + 1,
		      1 + builder.end.command_count,
		      batch_builder_finish(&builder, &origin, sample->stamp_ms),
		      &f->err),
	    &f->err);
	batch_builder_deinit(&builder);
}

static struct journal_options
options_of(const char *directory)
{
	return (struct journal_options){.fs = file_system_real(),
	    .directory = directory,
	    .store_id = store_id,
	    .segment_bytes = 4096};
}

static void
fixture_init(struct fixture *f, const struct sample *samples, size_t count)
{
	struct journal_options options = options_of(f->timeline);
	struct journal_recovery report;
	struct journal *journal;

	*f = (struct fixture){0};
	scratch_init(&f->scratch);
	make_backup(f);
	make_folder(f, "timeline", f->timeline);
	ASSERT_OK(
	    journal_open(&options, 0, NULL, NULL, &report, &journal, &f->err),
	    &f->err);
	for (size_t i = 0; i < count; i++)
		append(f, journal, &samples[i]);
	ASSERT_OK(journal_commit(journal, true, &f->err), &f->err);
	journal_close(journal);
}

static void
fixture_deinit(struct fixture *f)
{
	scratch_deinit(&f->scratch);
}

static enum status
on_record(void *context, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	struct fixture *f = context;
	struct batch_cursor cursor;
	struct command command;
	struct batch batch;
	bool group_end;

	(void)first_sequence;
	ASSERT_OK(batch_decode(payload, &batch, err), err);
	CU_ASSERT_EQUAL(count, 1 + batch.command_count);
	cursor = batch_cursor_at_start(&batch);
	while (batch_cursor_next(&cursor, &command, &group_end))
		f->writes[f->count++] = command.op == COMMAND_PUT
		    ? (char)command.value.data[0]
		    : '*';
	return STATUS_OK;
}

/* That a store restored to that moment has these writes, and what is next. */
static void
expect(struct fixture *f, uint64_t until_ms, const char *writes,
    uint64_t last_ms, uint64_t next_ms)
{
	char target[PATH_BYTES_MAX];
	char path[PATH_BYTES_MAX];
	struct journal_options options = options_of(path);
	struct archive_restore restore = {.backup = f->backup,
	    .target = target,
	    .until_ms = until_ms,
	    .source.timeline = f->timeline};
	struct journal_recovery report;
	struct scratch scratch;

	scratch_init(&scratch);
	path_join(target, scratch.path, "target");
	ASSERT_OK(archive_restore_run(&restore, &f->err), &f->err);
	path_join(path, target, "shard-0/journal");
	f->count = 0;
	ASSERT_OK(
	    journal_read(&options, 0, on_record, f, &report, &f->err), &f->err);
	f->writes[f->count] = '\0';
	CU_ASSERT_STRING_EQUAL(f->writes, writes);
	CU_ASSERT_EQUAL(restore.batch_count, report.record_count);
	CU_ASSERT_EQUAL(restore.last_ms, last_ms);
	CU_ASSERT_EQUAL(restore.next_ms, next_ms);
	scratch_deinit(&scratch);
}

static void
what_is_as_late_or_later_is_left_out(void)
{
	static const struct sample samples[] = {
	    {10, "a"}, {20, "b"}, {20, "c"}, {30, "*"}, {40, "d"}};
	struct fixture f;

	fixture_init(&f, samples, SUITE_COUNT(samples));
	expect(&f, 15, "a", 10, 20);
	expect(&f, 20, "a", 10, 20);
	expect(&f, 21, "abc", 20, 30);
	expect(&f, 30, "abc", 20, 30);
	expect(&f, 40, "abc*", 30, 40);
	expect(&f, 50, "abc*d", 40, 0);
	fixture_deinit(&f);
}

static void
a_deletion_takes_nothing_of_its_millisecond_along(void)
{
	static const struct sample samples[] = {{10, "a"}, {20, "b"}, {20, "c"},
	    {20, "de*f"}, {20, "g"}, {20, "*"}, {30, "h"}};
	struct fixture f;

	fixture_init(&f, samples, SUITE_COUNT(samples));
	expect(&f, 19, "a", 10, 20);
	expect(&f, 20, "abcde", 20, 20);
	expect(&f, 21, "abcde*fg*", 20, 30);
	fixture_deinit(&f);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(what_is_as_late_or_later_is_left_out),
	    SUITE_CASE(a_deletion_takes_nothing_of_its_millisecond_along),
	};

	return suite_run(
	    "archive_restore", cases, SUITE_COUNT(cases), argc, argv);
}
