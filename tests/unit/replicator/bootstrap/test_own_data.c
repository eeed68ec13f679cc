/* The data of a server outside a cluster, detected from its files. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "replicator/bootstrap/own_data.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

static const struct store_position place = {2, 1000, false};

static void
put(const struct scratch *scratch, const char *name, const char *text)
{
	FILE *file = fopen(scratch_path(scratch, name), "w");

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	fputs(text, file);
	fclose(file);
}

/* A data directory with an identity, and the folders of a shard. */
static void
set_up(struct scratch *scratch, const char *store)
{
	scratch_init(scratch);
	CU_ASSERT_EQUAL(mkdir(scratch_path(scratch, "shard-0"), 0700), 0);
	CU_ASSERT_EQUAL(
	    mkdir(scratch_path(scratch, "shard-0/tables"), 0700), 0);
	CU_ASSERT_EQUAL(
	    mkdir(scratch_path(scratch, "shard-0/journal"), 0700), 0);
	put(scratch, "store", store);
}

static struct own_data
look(const struct scratch *scratch, const struct store_position *at)
{
	struct own_data data;
	struct error err;

	ASSERT_OK(own_data_read(scratch->path, &data, &err), &err);
	own_data_note(&data, at);
	return data;
}

static void
data_are_tables_or_a_journal(void)
{
	struct scratch scratch;

	set_up(&scratch, "id");
	CU_ASSERT_FALSE(look(&scratch, &place).exists);
	put(&scratch, "shard-0/journal/0000000000000001.spare", "");
	CU_ASSERT_FALSE(look(&scratch, &place).exists);
	put(&scratch, "shard-0/tables/0000000000000001.sst", "table");
	CU_ASSERT_TRUE(look(&scratch, &place).exists);
	CU_ASSERT_FALSE(look(&scratch, &place).is_served);
	CU_ASSERT_EQUAL(look(&scratch, &place).written_ms, 1000);
	/* A served store has data that no copy has. */
	put(&scratch, "shard-0/journal/0000000000000001.log", "");
	CU_ASSERT_TRUE(look(&scratch, &place).is_served);
	CU_ASSERT_EQUAL(look(&scratch, &place).digest, 0);
	scratch_deinit(&scratch);
}

/* Of another store, at another place, or with a table that was repaired. */
static void
copies_are_equal_and_nothing_else_is(void)
{
	struct store_position later = place;
	struct scratch copies[3];
	uint64_t digest;

	for (size_t i = 0; i < 3; i++) {
		set_up(&copies[i], i < 2 ? "id" : "other");
		put(&copies[i], "shard-0/tables/0000000000000002.sst", "two");
		put(&copies[i], "shard-0/tables/0000000000000001.sst", "one");
	}
	digest = look(&copies[0], &place).digest;
	CU_ASSERT_NOT_EQUAL(digest, 0);
	CU_ASSERT_EQUAL(look(&copies[1], &place).digest, digest);
	CU_ASSERT_NOT_EQUAL(look(&copies[2], &place).digest, digest);
	later.applied_index++;
	CU_ASSERT_NOT_EQUAL(look(&copies[1], &later).digest, digest);
	put(&copies[1], "shard-0/tables/0000000000000002.sst", "owt");
	CU_ASSERT_NOT_EQUAL(look(&copies[1], &place).digest, digest);
	for (size_t i = 0; i < 3; i++)
		scratch_deinit(&copies[i]);
}

static void
bootstrap_ends_with_a_charter(void)
{
	struct scratch scratch;
	struct error err;

	set_up(&scratch, "id");
	CU_ASSERT_FALSE(look(&scratch, &place).founds);
	put(&scratch, "founding", "");
	CU_ASSERT_TRUE(look(&scratch, &place).founds);
	for (int i = 0; i < 2; i++)
		ASSERT_OK(store_mark_remove(file_system_real(), scratch.path,
			      STORE_BOOTSTRAP_NAME, &err),
		    &err);
	CU_ASSERT_FALSE(look(&scratch, &place).founds);
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(data_are_tables_or_a_journal),
	    SUITE_CASE(copies_are_equal_and_nothing_else_is),
	    SUITE_CASE(bootstrap_ends_with_a_charter),
	};

	return suite_run("own_data", cases, SUITE_COUNT(cases), argc, argv);
}
