/*
 * A replica that takes over the tables of another one holds what that one
 * held, answers as it would, goes on with the log from there, and its readers
 * see no error and nothing older than before. The power is cut between any two
 * calls of it: the store is the old one or the new one.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/log/log.h"
#include "common/engine/lsm/table/table_renumber.h"
#include "common/os/file.h"
#include "storaged/adoption/adoption.h"
#include "tests/support/disk/fault_file_system.h"
#include "tests/support/engine/replica_driver.h"
#include "tests/support/engine/store_folders.h"
#include "tests/support/suite.h"

#define TABLES_MAX 1000
#define TABLE_BYTES_MAX ((size_t)16 << 20)

struct node {
	struct replica_driver replica;
	struct store_folders folders;
};

/* What was copied of a checkpoint, and how it is called. */
struct copy {
	char source[PATH_BYTES_MAX]; /* the checkpoint */
	char folder[PATH_BYTES_MAX];
	struct adopted_table tables[TABLES_MAX];
	size_t count;
	struct adoption adoption;
};

static const uint8_t source_id[16] = {11, 12};

static void
node_init(struct node *node, const struct log_sample *sample, uint64_t seed,
    struct file_system *fs)
{
	store_folders_init(&node->folders);
	replica_driver_init(&node->replica, sample, seed);
	if (fs == NULL)
		memcpy(node->replica.options.store_id, source_id, 16);
	replica_driver_open(&node->replica,
	    fs == NULL ? file_system_real() : fs, node->folders.data,
	    node->folders.runtime);
}

static void
node_deinit(struct node *node)
{
	replica_driver_deinit(&node->replica);
	store_folders_deinit(&node->folders);
}

/* Copying */

static enum status
on_name(void *context, const char *name, struct error *err)
{
	struct copy *copy = context;
	unsigned long long number;

	if (sscanf(name, "%16llx.sst", &number) == 1)
		copy->tables[copy->count++].source_number = number;
	CU_ASSERT_TRUE_FATAL(copy->count < TABLES_MAX);
	return STATUS_OK;
}

static int
compare_tables(const void *a, const void *b)
{
	const struct adopted_table *x = a;
	const struct adopted_table *y = b;

	return (x->source_number > y->source_number) -
	    (x->source_number < y->source_number);
}

static void
copy_file(struct file_system *fs, const char *from, const char *to)
{
	struct buffer bytes = {0};
	struct error err;

	ASSERT_OK(file_read_whole(
		      file_system_real(), from, TABLE_BYTES_MAX, &bytes, &err),
	    &err);
	ASSERT_OK(file_replace(fs, to, buffer_slice(&bytes), &err), &err);
	buffer_deinit(&bytes);
}

/* Copies a table and makes it one of the other store's. */
static void
copy_table(struct copy *copy, struct replica_driver *to,
    struct adopted_table *table, uint64_t number)
{
	struct table_owner was = {table->source_number, source_id};
	struct table_owner is = {number, to->options.store_id};
	char name[TABLE_COPY_NAME_BYTES];
	char from[PATH_BYTES_MAX];
	char path[PATH_BYTES_MAX];
	struct error err;

	snprintf(name, sizeof(name), "%016llx.sst",
	    (unsigned long long)table->source_number);
	path_join(path, copy->source, "shard-0/tables");
	path_join(from, path, name);
	ASSERT_OK(table_read_seal(file_system_real(), from, &table->seal, &err),
	    &err);
	table->number = number;
	table_copy_name(name, table->seal, number);
	path_join(path, copy->folder, name);
	copy_file(to->options.fs, from, path);
	ASSERT_OK(table_renumber(to->options.fs, path, &was, &is, &err), &err);
}

static void
checkpoint(struct copy *copy, struct node *from, struct engine_checkpoint *made)
{
	struct engine *engine = from->replica.engine;
	static unsigned count;
	struct error err;

	snprintf(copy->source, sizeof(copy->source), "%.1000s-copy-%u",
	    from->folders.data, count++);
	ASSERT_OK(engine_checkpoint_begin(engine, copy->source, &err), &err);
	do {
		ASSERT_OK(engine_tick(engine, &err), &err);
	} while (!engine_checkpoint_take(engine, made, &err));
	ASSERT_OK(err.code, &err);
}

/* Copies what `from` holds now to where `to` can take it over. */
static struct copy *
copy_store(struct node *from, struct replica_driver *to)
{
	struct copy *copy = mem_new(sizeof(*copy));
	struct engine_checkpoint made;
	char tables[PATH_BYTES_MAX];
	char manifest[PATH_BYTES_MAX];
	char path[PATH_BYTES_MAX];
	uint64_t first;
	struct error err;

	checkpoint(copy, from, &made);
	path_join(copy->folder, to->options.data_directory, "copy");
	ASSERT_OK(
	    directory_create(to->options.fs, copy->folder, 0750, &err), &err);
	path_join(tables, copy->source, "shard-0/tables");
	ASSERT_OK(directory_list(tables, on_name, copy, &err), &err);
	qsort(copy->tables, copy->count, sizeof(*copy->tables), compare_tables);
	ASSERT_OK(engine_reserve_numbers(to->engine, copy->count, &first, &err),
	    &err);
	for (size_t i = 0; i < copy->count; i++)
		copy_table(copy, to, &copy->tables[i], first + i);
	path_join(manifest, copy->source, "shard-0/manifest-0000000000000001");
	path_join(path, copy->folder, "manifest-0000000000000001");
	copy_file(to->options.fs, manifest, path);
	copy->adoption = (struct adoption){
	    .folder = copy->folder,
	    .source_id = source_id,
	    .tables = copy->tables,
	    .table_count = copy->count,
	    .applied_index = made.applied_index,
	    .applied_term = made.applied_term,
	};
	return copy;
}

static enum status
adopt(struct replica_driver *replica, struct copy *copy)
{
	struct engine_log_state state;
	struct error refusal;
	struct error err;

	ASSERT_OK(
	    engine_adopt(&replica->engine, &copy->adoption, &refusal, &err),
	    &err);
	state = replica_driver_state(replica);
	if (state.is_live)
		replica->shown_index = state.applied_index;
	if (refusal.code == STATUS_OK)
		replica->shown_partly = false;
	return refusal.code;
}

/* Cases */

static void
store_is_the_others_and_goes_on(void)
{
	struct rng rng = rng_seeded(suite_seed());
	struct log_sample sample;
	struct node source;
	struct node node;

	log_sample_init(&sample, rng_next(&rng));
	node_init(&source, &sample, rng_next(&rng), NULL);
	node_init(&node, &sample, rng_next(&rng), file_system_real());
	for (unsigned round = 0; round < 6; round++) {
		struct replica_driver *replica = &node.replica;
		struct copy *copy;
		uint64_t behind = sample.count + rng_below(&rng, 100);

		for (unsigned i = 0; i < 400; i++)
			log_sample_grow(&sample);
		replica_driver_catch_up(&source.replica, sample.count);
		replica_driver_catch_up(replica, behind);
		replica_driver_check(replica);
		copy = copy_store(&source, replica);
		/* What it lacks is on its way to nobody any more. */
		CU_ASSERT_EQUAL_FATAL(adopt(replica, copy), STATUS_OK);
		CU_ASSERT_EQUAL(
		    replica_driver_state(replica).applied_index, sample.count);
		CU_ASSERT_EQUAL(
		    replica_driver_state(replica).durable_index, sample.count);
		replica_driver_check(replica);
		CU_ASSERT_EQUAL(adopt(replica, copy), STATUS_CONFLICT);
		/* Its answers to what was sent before are here, too. */
		for (uint64_t i = sample.count; i > sample.count - 40; i--)
			(void)replica_driver_apply(replica, i, false);
		for (unsigned i = 0; i < 100; i++)
			log_sample_grow(&sample);
		replica_driver_catch_up(replica, sample.count);
		replica_driver_check(replica);
		if (round % 2 == 0) {
			replica_driver_stop(replica);
			replica_driver_open(replica, file_system_real(),
			    node.folders.data, node.folders.runtime);
			replica_driver_check(replica);
		}
		mem_free(copy);
	}
	node_deinit(&node);
	node_deinit(&source);
	log_sample_deinit(&sample);
}

static void
what_is_not_whole_is_refused(void)
{
	struct log_sample sample;
	struct node source;
	struct node node;
	struct copy *copy;
	struct copy wrong;
	char path[PATH_BYTES_MAX];
	char name[TABLE_COPY_NAME_BYTES];
	struct error err;

	log_sample_init(&sample, suite_seed());
	node_init(&source, &sample, 1, NULL);
	node_init(&node, &sample, 2, file_system_real());
	for (unsigned i = 0; i < 300; i++)
		log_sample_grow(&sample);
	replica_driver_catch_up(&source.replica, sample.count);
	replica_driver_catch_up(&node.replica, 100);
	copy = copy_store(&source, &node.replica);
	wrong = *copy;
	wrong.adoption.applied_index++;
	CU_ASSERT_EQUAL(adopt(&node.replica, &wrong), STATUS_INVALID);
	wrong = *copy;
	wrong.adoption.source_id = node.replica.options.store_id;
	CU_ASSERT_EQUAL(adopt(&node.replica, &wrong), STATUS_INVALID);
	wrong = *copy;
	wrong.adoption.tables = wrong.tables;
	wrong.adoption.table_count--;
	CU_ASSERT_EQUAL(adopt(&node.replica, &wrong), STATUS_INVALID);
	wrong.adoption.table_count++;
	wrong.tables[0].number = UINT64_MAX;
	CU_ASSERT_EQUAL(adopt(&node.replica, &wrong), STATUS_INVALID);
	replica_driver_catch_up(&node.replica, 200);
	replica_driver_check(&node.replica);
	table_copy_name(name, copy->tables[0].seal, copy->tables[0].number);
	path_join(path, copy->folder, name);
	ASSERT_OK(path_remove(file_system_real(), path, &err), &err);
	CU_ASSERT_NOT_EQUAL(adopt(&node.replica, copy), STATUS_OK);
	replica_driver_catch_up(&node.replica, sample.count);
	replica_driver_check(&node.replica);
	mem_free(copy);
	node_deinit(&node);
	node_deinit(&source);
	log_sample_deinit(&sample);
}

/* What a power cut leaves: one of both, which goes on with the log. */
static bool
check_folder(
    const struct log_sample *sample, const char *data, uint64_t adopted)
{
	struct replica_driver replica;
	struct scratch runtime;
	uint64_t applied;

	scratch_init(&runtime);
	replica_driver_init(&replica, sample, 3);
	replica_driver_open(&replica, file_system_real(), data, runtime.path);
	applied = replica_driver_state(&replica).applied_index;
	CU_ASSERT_TRUE(applied == adopted || applied <= 100);
	replica_driver_catch_up(&replica, sample->count);
	replica_driver_check(&replica);
	replica_driver_deinit(&replica);
	scratch_deinit(&runtime);
	return applied == adopted;
}

static void
power_cut_leaves_the_old_store_or_the_new(void)
{
	struct fault_file_system *fault;
	struct log_sample sample;
	struct node source;
	struct node node;
	struct copy *copy;
	uint64_t begin;
	uint64_t end;
	unsigned counts[2] = {0};

	log_sample_init(&sample, suite_seed());
	for (unsigned i = 0; i < 300; i++)
		log_sample_grow(&sample);
	node_init(&source, &sample, 1, NULL);
	store_folders_init(&node.folders);
	fault = fault_file_system_create(node.folders.data);
	replica_driver_init(&node.replica, &sample, 3);
	replica_driver_open(&node.replica, fault_file_system_table(fault),
	    node.folders.data, node.folders.runtime);
	replica_driver_catch_up(&source.replica, sample.count);
	replica_driver_catch_up(&node.replica, 100);
	copy = copy_store(&source, &node.replica);
	begin = fault_file_system_calls(fault);
	CU_ASSERT_EQUAL_FATAL(adopt(&node.replica, copy), STATUS_OK);
	end = fault_file_system_calls(fault);
	for (uint64_t calls = begin; calls <= end; calls++) {
		struct scratch target;

		if (calls > begin &&
		    !fault_file_system_call_matters(fault, calls - 1))
			continue;
		for (unsigned i = 0; i < 2; i++) {
			scratch_init(&target);
			fault_file_system_materialise(fault, calls,
			    suite_seed() + calls * 2 + i, target.path);
			counts[check_folder(
			    &sample, target.path, sample.count)]++;
			scratch_deinit(&target);
		}
	}
	CU_ASSERT_TRUE(counts[0] > 0 && counts[1] > 0);
	suite_count(counts[0], "power cuts that left the old store");
	suite_count(counts[1], "that left the new one");
	mem_free(copy);
	node_deinit(&node);
	fault_file_system_close(fault);
	node_deinit(&source);
	log_sample_deinit(&sample);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(store_is_the_others_and_goes_on),
	    SUITE_CASE(what_is_not_whole_is_refused),
	    SUITE_CASE(power_cut_leaves_the_old_store_or_the_new),
	};

	log_open("test", LOG_ERROR);
	return suite_run("adoption", cases, SUITE_COUNT(cases), argc, argv);
}
