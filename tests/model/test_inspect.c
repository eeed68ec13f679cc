/*
 * test_inspect - offline tools on stores of random histories: a sound store
 * is called sound and dumped as it is, nothing is changed, and whatever bit
 * is flipped, a store that is still called sound still says the truth.
 *
 * TEST_SEED picks the histories and the bits; TEST_FLIPS how many.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/codec/checksum.h"
#include "common/engine/command/key_space.h"
#include "common/os/file.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/large.h"
#include "storaged/inspect/data_folder.h"
#include "storaged/inspect/db_check.h"
#include "storaged/inspect/db_dump.h"
#include "storaged/inspect/db_repair.h"
#include "tests/support/engine/engine_driver.h"
#include "tests/support/engine/store_folders.h"
#include "tests/support/suite.h"

#define ROUNDS 15
#define COMMANDS_MAX 25
#define FLIPS 500
#define HISTORY_MAX 400

struct stage {
	struct store_folders folders;
	struct engine_driver driver;
	/* The states behind the batches: what a cut-off journal may show. */
	uint64_t digests[HISTORY_MAX];
	size_t digest_count;
};

static void
stage_init(struct stage *stage)
{
	struct error err;

	store_folders_init(&stage->folders);
	engine_driver_init(&stage->driver, suite_seed());
	ASSERT_OK(engine_driver_open(&stage->driver, file_system_real(),
		      stage->folders.data, stage->folders.runtime, &err),
	    &err);
	store_folders_identify(&stage->folders, stage->driver.options.store_id);
	stage->digest_count = 0;
}

static void
stage_deinit(struct stage *stage)
{
	engine_driver_deinit(&stage->driver);
	store_folders_deinit(&stage->folders);
}

static void
write_some(struct stage *stage, unsigned batches)
{
	struct error err;

	for (unsigned i = 0; i < batches; i++) {
		ASSERT_OK(
		    engine_driver_write(&stage->driver, COMMANDS_MAX, &err),
		    &err);
		ASSERT_OK(engine_tick(stage->driver.engine, &err), &err);
		CU_ASSERT_FATAL(stage->digest_count < HISTORY_MAX);
		stage->digests[stage->digest_count++] =
		    engine_driver_model_digest(&stage->driver);
	}
}

static uint64_t
hash_files(const struct stage *stage)
{
	struct path_list *files = calloc(1, sizeof(*files));
	uint64_t sum = 0;
	struct error err;

	store_files_list_all(files, stage->folders.data);
	for (size_t i = 0; i < files->count; i++) {
		struct buffer bytes = {0};

		if (file_read_whole(file_system_real(), files->paths[i],
			1 << 30, &bytes, &err) == STATUS_OK)
			sum += checksum64(buffer_slice(&bytes),
			    hash64(slice_of_string(files->paths[i])));
		buffer_deinit(&bytes);
	}
	sum += files->count;
	free(files);
	return sum;
}

static void
on_finding(void *context, bool is_damage, const char *text)
{
	(void)context;
	(void)is_damage;
	if (getenv("TEST_VERBOSE") != NULL)
		printf("  %s\n", text);
}

static bool
on_entry(void *context, const struct db_dump_entry *entry)
{
	uint64_t *digest = context;
	uint8_t memory[KV_MODEL_KEY_BYTES];

	*digest = kv_model_digest_add(*digest,
	    &(struct kv_model_digested){
		kv_model_place(entry->database, entry->key, memory),
		entry->value, entry->deadline_ms, entry->type});
	return true;
}

static bool
count_entry(void *context, const struct db_dump_entry *entry)
{
	uint64_t *counts = context;

	counts[entry->kind]++;
	CU_ASSERT_PTR_NOT_NULL(entry->source);
	return true;
}

/* Looks at the store: whether it is called sound, and what it holds. */
static bool
look(const struct stage *stage, struct db_check_report *report,
    enum status *dumped, uint64_t *digest)
{
	struct db_check_options check = {.on_finding = on_finding};
	struct db_dump_options dump = {
	    .database = DB_DUMP_ALL,
	    .now_ms = stage->driver.clock.now_ms,
	    .on_entry = on_entry,
	    .context = digest,
	};
	struct data_folder *folder;
	struct error err;

	*digest = 0;
	*report = (struct db_check_report){0};
	*dumped = data_folder_open(stage->folders.data, &folder, &err);
	if (*dumped != STATUS_OK)
		return false;
	*dumped = db_check_run(folder, &check, report, &err);
	/* A flip in a version makes it that of another release. */
	CU_ASSERT_TRUE(*dumped == STATUS_OK || *dumped == STATUS_VERSION);
	if (*dumped == STATUS_OK)
		*dumped = db_dump_run(folder, &dump, &err);
	data_folder_close(folder);
	return report->damage_count == 0 && *dumped != STATUS_VERSION;
}

static void
a_sound_store_is_shown_as_it_is(void)
{
	struct stage stage;
	struct db_check_report report;
	struct error err;
	uint64_t digest;
	uint64_t before;
	enum status dumped;

	stage_init(&stage);
	for (int i = 0; i < ROUNDS; i++) {
		write_some(
		    &stage, 1 + (unsigned)rng_below(&stage.driver.rng, 25));
		if (rng_below(&stage.driver.rng, 3) == 0)
			ASSERT_OK(
			    engine_settle(stage.driver.engine, &err), &err);
		manual_clock_advance(&stage.driver.clock, 900);
		engine_driver_stop(&stage.driver);
		before = hash_files(&stage);
		CU_ASSERT_TRUE(look(&stage, &report, &dumped, &digest));
		CU_ASSERT_EQUAL(dumped, STATUS_OK);
		CU_ASSERT_EQUAL(
		    digest, engine_driver_model_digest(&stage.driver));
		CU_ASSERT_EQUAL(hash_files(&stage), before);
		ASSERT_OK(engine_driver_reopen(&stage.driver, &err), &err);
	}
	stage_deinit(&stage);
}

static bool
is_known(const struct stage *stage, uint64_t digest)
{
	for (size_t i = 0; i < stage->digest_count; i++) {
		if (stage->digests[i] == digest)
			return true;
	}
	return false;
}

static void
no_flipped_bit_makes_a_sound_store_lie(void)
{
	struct stage stage;
	struct path_list *files = calloc(1, sizeof(*files));
	struct db_check_report report;
	const char *flips = getenv("TEST_FLIPS");
	unsigned count =
	    flips != NULL ? (unsigned)strtoul(flips, NULL, 10) : FLIPS;
	unsigned found = 0;

	stage_init(&stage);
	write_some(&stage, 60);
	ASSERT_OK(engine_flush(stage.driver.engine, &(struct error){0}),
	    &(struct error){0});
	write_some(&stage, 15);
	engine_driver_stop(&stage.driver);
	store_files_list_all(files, stage.folders.data);
	for (unsigned i = 0; i < count; i++) {
		struct rng *rng = &stage.driver.rng;
		const char *path = files->paths[rng_below(rng, files->count)];
		uint64_t size = store_file_size(path);
		uint64_t bit;
		uint64_t digest;
		enum status dumped;

		if (size == 0)
			continue;
		bit = rng_below(rng, size * 8);
		/* Most of a segment is what was written ahead. */
		if (size > 30000 && rng_below(rng, 4) != 0)
			bit = rng_below(rng, 30000 * 8);
		store_file_flip(path, bit);
		if (!look(&stage, &report, &dumped, &digest)) {
			found++;
		} else {
			CU_ASSERT_EQUAL(dumped, STATUS_OK);
			/* A torn tail is a note; nothing else may be less. */
			if (digest !=
				engine_driver_model_digest(&stage.driver) &&
			    (report.note_count == 0 ||
				!is_known(&stage, digest))) {
				fprintf(stderr, "%s bit %llu\n", path,
				    (unsigned long long)bit);
				CU_FAIL("called sound, and is not");
			}
		}
		store_file_flip(path, bit);
	}
	printf("%u of %u flips found\n", found, count);
	CU_ASSERT_TRUE(found > count / 4);
	free(files);
	stage_deinit(&stage);
}

/* Those that storaged/FORMAT.md lists. */
static void
files_of_a_store_are_all_known(void)
{
	static const char *const names[] = {"reserve", "current.new", "leap",
	    "leap.new", "memtable-0000000000000007", "quarantine"};
	struct db_check_report report;
	struct stage stage;
	uint64_t digest;
	enum status dumped;

	stage_init(&stage);
	write_some(&stage, 5);
	engine_driver_stop(&stage.driver);
	for (size_t i = 0; i < SUITE_COUNT(names); i++) {
		char path[PATH_BYTES_MAX];
		struct error err;

		snprintf(path, sizeof(path), "%.900s/shard-0/%s",
		    stage.folders.data, names[i]);
		if (!path_exists(path))
			ASSERT_OK(file_replace(file_system_real(), path,
				      SLICE_EMPTY, &err),
			    &err);
	}
	CU_ASSERT_TRUE(look(&stage, &report, &dumped, &digest));
	CU_ASSERT_EQUAL(report.note_count, 0);
	stage_deinit(&stage);
}

static void
a_raw_dump_shows_what_is_hidden(void)
{
	struct stage stage;
	struct command commands[4] = {
	    {.op = COMMAND_PUT,
		.key = slice_of_string("a"),
		.value = slice_of_string("1")},
	    {.op = COMMAND_PUT, .key = slice_of_string("b")},
	    {.op = COMMAND_DELETE, .key = slice_of_string("b")},
	    {.op = COMMAND_DELETE_RANGE,
		.key = slice_of_string("c"),
		.value = slice_of_string("d")},
	};
	uint64_t counts[3] = {0};
	struct db_dump_options dump = {
	    .raw = true, .on_entry = count_entry, .context = counts};
	struct data_folder *folder;
	struct error err;

	stage_init(&stage);
	for (int i = 0; i < 2; i++) {
		ASSERT_OK(
		    engine_driver_send(&stage.driver, commands, 4, &err), &err);
		if (i == 0)
			ASSERT_OK(
			    engine_flush(stage.driver.engine, &err), &err);
	}
	engine_driver_stop(&stage.driver);
	ASSERT_OK(data_folder_open(stage.folders.data, &folder, &err), &err);
	ASSERT_OK(db_dump_run(folder, &dump, &err), &err);
	CU_ASSERT_EQUAL(counts[DB_DUMP_PUT], 2);
	CU_ASSERT_EQUAL(counts[DB_DUMP_TOMBSTONE], 2);
	CU_ASSERT_EQUAL(counts[DB_DUMP_RANGE], 2);
	dump.limit = 3;
	ASSERT_OK(db_dump_run(folder, &dump, &err), &err);
	CU_ASSERT_EQUAL(counts[0] + counts[1] + counts[2], 9);
	data_folder_close(folder);
	stage_deinit(&stage);
}

/* When large values are to be looked at. */
struct due {
	uint64_t times_ms[4];
	uint64_t versions[4];
	size_t count;
};

static bool
find_due(void *context, const struct db_dump_entry *entry)
{
	struct due *due = context;
	/* Behind the mark, of a byte, and that of the space. */
	struct slice key = entry->key.size < 2
	    ? SLICE_EMPTY
	    : slice_of(entry->key.data + 2, entry->key.size - 2);

	if (entry->kind == DB_DUMP_PUT &&
	    due->count < SUITE_COUNT(due->times_ms) &&
	    large_due_take(
		key, &due->times_ms[due->count], &due->versions[due->count]))
		due->count++;
	return true;
}

static void
send_list(struct stage *stage, uint8_t database, const char *key,
    const struct buffer *list)
{
	const struct command command = {.op = COMMAND_ELEMENTS,
	    .database = database,
	    .key = slice_of_string(key),
	    .value = buffer_slice(list),
	    .delta = LARGE_RULES};
	struct error err;

	ASSERT_OK(engine_driver_send(&stage->driver, &command, 1, &err), &err);
}

/* Has a value of 300 elements, which the deletion then concerns. */
static void
write_large(
    struct stage *stage, uint8_t database, const struct command *deletion)
{
	struct buffer list = {0};
	struct error err;

	elements_begin(&list, ELEMENTS_PUT, VALUE_SET);
	for (unsigned i = 0; i < 300; i++) {
		char member[24];

		snprintf(member, sizeof(member), "member %u", i);
		elements_add(&list, slice_of_string(member), SLICE_EMPTY);
	}
	send_list(stage, database, "large", &list);
	ASSERT_OK(engine_driver_send(&stage->driver, deletion, 1, &err), &err);
	buffer_deinit(&list);
}

static void
on_line(void *context, enum db_repair_word word, const char *text)
{
	(void)context;
	on_finding(NULL, word == DB_REPAIR_DAMAGE, text);
}

static void
repair(const struct stage *stage, size_t damage_count)
{
	struct db_repair_options options = {.apply = true, .on_line = on_line};
	struct db_repair_report report;
	struct data_folder *folder;
	struct error err;

	ASSERT_OK(data_folder_open(stage->folders.data, &folder, &err), &err);
	ASSERT_OK(db_repair_run(folder, &options, &report, &err), &err);
	CU_ASSERT_EQUAL(report.damage_count, damage_count);
	CU_ASSERT_EQUAL(report.lose_count, 0);
	data_folder_close(folder);
}

static void
buckets_that_nobody_collects_are_a_note(void)
{
	const struct command deletion = {
	    .op = COMMAND_DELETE, .key = slice_of_string("large")};
	struct due due = {0};
	struct db_dump_options dump = {
	    .raw = true, .on_entry = find_due, .context = &due};
	struct db_check_report report;
	struct data_folder *folder;
	struct stage stage;
	struct error err;
	uint64_t digest;
	enum status dumped;

	stage_init(&stage);
	write_large(&stage, 0, &deletion);
	engine_driver_stop(&stage.driver);
	CU_ASSERT_TRUE(look(&stage, &report, &dumped, &digest));
	CU_ASSERT_EQUAL(report.note_count, 0);
	ASSERT_OK(data_folder_open(stage.folders.data, &folder, &err), &err);
	ASSERT_OK(db_dump_run(folder, &dump, &err), &err);
	data_folder_close(folder);
	CU_ASSERT_EQUAL_FATAL(due.count, 2);

	/* Whoever says that no bucket is left, and errs, leaves them there. */
	ASSERT_OK(engine_driver_reopen(&stage.driver, &err), &err);
	for (size_t i = 0; i < due.count; i++) {
		const struct collection collection = {
		    .version = due.versions[i],
		    .due_ms = due.times_ms[i],
		    .is_last = true};
		struct buffer list = {0};

		elements_collect(&list, &collection);
		send_list(&stage, SYSTEM_DATABASE, "janitor", &list);
		buffer_deinit(&list);
	}
	ASSERT_OK(engine_flush(stage.driver.engine, &err), &err);
	engine_driver_stop(&stage.driver);
	CU_ASSERT_TRUE(look(&stage, &report, &dumped, &digest));
	CU_ASSERT_EQUAL(report.note_count, 1);
	repair(&stage, 1);
	CU_ASSERT_TRUE(look(&stage, &report, &dumped, &digest));
	/* That there is another manifest. */
	CU_ASSERT_EQUAL(report.note_count, 1);
	repair(&stage, 0);
	stage_deinit(&stage);
}

static void
a_deletion_of_everything_leaves_a_sound_store(void)
{
	const struct command deletion = {.op = COMMAND_DELETE_RANGE};
	struct db_check_report report;
	struct stage stage;
	uint64_t digest;
	enum status dumped;

	stage_init(&stage);
	write_large(&stage, 0, &deletion);
	/* As of a script that was under way: the deletion leaves the key. */
	write_large(&stage, SYSTEM_DATABASE, &deletion);
	engine_driver_stop(&stage.driver);
	CU_ASSERT_TRUE(look(&stage, &report, &dumped, &digest));
	CU_ASSERT_EQUAL(report.note_count, 0);
	stage_deinit(&stage);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_sound_store_is_shown_as_it_is),
	    SUITE_CASE(no_flipped_bit_makes_a_sound_store_lie),
	    SUITE_CASE(files_of_a_store_are_all_known),
	    SUITE_CASE(a_raw_dump_shows_what_is_hidden),
	    SUITE_CASE(buckets_that_nobody_collects_are_a_note),
	    SUITE_CASE(a_deletion_of_everything_leaves_a_sound_store),
	};

	return suite_run("inspect", cases, SUITE_COUNT(cases), argc, argv);
}
