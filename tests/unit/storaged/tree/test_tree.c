/* The order of memtables, of which some are made ahead on another thread. */
#include "common/executor/executor.h"
#include "common/engine/apply/apply.h"
#include "storaged/manifest/shard_files.h"
#include "storaged/options/lanes.h"
#include "storaged/options/shard_config.h"
#include "storaged/recovery.h"
#include "storaged/tree/tree.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define MEMTABLE_BYTES ((size_t)64 << 10)

struct stage {
	struct scratch data;
	struct scratch runtime;
	struct shard_config config;
	struct executor *executor;
	struct journal *journal;
	struct tree *tree;
	struct error err;
};

static void
stage_init(struct stage *stage)
{
	struct shard_config *config = &stage->config;
	struct error *err = &stage->err;
	struct shard_files files;

	*stage = (struct stage){
	    .executor = executor_create((int[LANE_COUNT]){0}, LANE_COUNT)};
	scratch_init(&stage->data);
	scratch_init(&stage->runtime);
	shard_config_init(config,
	    &(struct engine_options){.data_directory = stage->data.path,
		.runtime_directory = stage->runtime.path,
		.memtable_bytes = MEMTABLE_BYTES});
	ASSERT_OK(recovery_check(config, &files, err), err);
	ASSERT_OK(shard_config_fit(config, err), err);
	ASSERT_OK(
	    recovery_begin_store(config, &files, &stage->journal, err), err);
	ASSERT_OK(tree_open(config, files.manifest_number, stage->executor,
		      &stage->tree, err),
	    err);
	ASSERT_OK(tree_open_view(stage->tree, err), err);
}

static void
stage_deinit(struct stage *stage)
{
	executor_close(stage->executor);
	tree_close(stage->tree);
	journal_close(stage->journal);
	scratch_deinit(&stage->runtime);
	scratch_deinit(&stage->data);
}

/* Returns the number of the new memtable, which is above that of the last. */
static uint64_t
rotate(struct stage *stage)
{
	static const struct apply_need need = {.entries = 1};
	const struct memtable_writer *last = tree_active(stage->tree);
	struct recovery_point point = {0};
	uint64_t number;

	ASSERT_OK(
	    tree_rotate(stage->tree, &point, &need, &stage->err), &stage->err);
	number = memtable_writer_number(tree_active(stage->tree));
	CU_ASSERT(last == NULL || number > memtable_writer_number(last));
	return number;
}

static struct memtable_writer *
make_spare(struct stage *stage)
{
	struct memtable_writer *spare;

	ASSERT_OK(
	    tree_make_spare(stage->tree, &spare, &stage->err), &stage->err);
	return spare;
}

static void
a_spare_that_is_late_follows_what_was_made_meanwhile(void)
{
	struct stage stage;

	stage_init(&stage);
	for (int i = 0; i < 3; i++) {
		struct memtable_writer *spare = make_spare(&stage);
		uint64_t number = memtable_writer_number(spare);

		(void)rotate(&stage);
		tree_give_spare(stage.tree, spare);
		CU_ASSERT_EQUAL(rotate(&stage), number);
	}
	stage_deinit(&stage);
}

static void
one_that_is_later_still_is_dropped(void)
{
	struct memtable_writer *spare;
	struct stage stage;

	stage_init(&stage);
	spare = make_spare(&stage);
	(void)rotate(&stage);
	(void)rotate(&stage);
	tree_give_spare(stage.tree, spare);
	CU_ASSERT_TRUE(tree_wants_spare(stage.tree));
	(void)rotate(&stage);
	stage_deinit(&stage);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_spare_that_is_late_follows_what_was_made_meanwhile),
	    SUITE_CASE(one_that_is_later_still_is_dropped),
	};

	return suite_run("tree", cases, SUITE_COUNT(cases), argc, argv);
}
