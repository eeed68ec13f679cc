/*
 * A server that lost its cluster becomes one of its own, with the power cut
 * between any two calls: what is left in the middle speaks to nobody that it
 * knew, and can be recovered again with all that it had.
 */
#include <string.h>

#include "common/base/buffer.h"
#include "replicator/bootstrap/first_log.h"
#include "replicator/bootstrap/recovery.h"
#include "replicator/bootstrap/superseded_file.h"
#include "tests/support/disk/fault_file_system.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define SELF 77
#define TERM 5
#define LAST_INDEX 4

static struct replica
replica_of_three(void)
{
	struct replica replica = {
	    .id = SELF,
	    .name = "b",
	    .is_formed = true,
	    .charter = {.count = 3,
		.founders = {{12, "a"}, {SELF, "b"}, {13, "c"}}},
	};

	memset(replica.charter.cluster_id, 9, CLUSTER_ID_BYTES);
	return replica;
}

/* Entries 2 to LAST_INDEX, of which the last but one names the members. */
static void
write_entries(const char *directory, const struct replica *replica)
{
	struct entry_log_options options = {
	    .fs = file_system_real(), .segment_bytes = (uint64_t)1 << 20};
	struct configuration members = {.count = 4,
	    .servers = {{12, SERVER_VOTER, "a"}, {SELF, SERVER_VOTER, "b"},
		{13, SERVER_VOTER, "c"}, {14, SERVER_STANDBY, "d"}}};
	struct buffer bytes = {0};
	struct log_entry entries[LAST_INDEX - 1] = {
	    {TERM, LOG_ENTRY_BARRIER, SLICE_EMPTY},
	    {TERM, LOG_ENTRY_CONFIGURATION, SLICE_EMPTY},
	    {TERM, LOG_ENTRY_BARRIER, SLICE_EMPTY}};
	struct log_position place;
	struct entry_log *log;
	struct error err;

	configuration_encode(&members, &bytes);
	entries[1].data = buffer_slice(&bytes);
	ASSERT_OK(
	    first_log_open(replica, directory, &place, &options, &log, &err),
	    &err);
	ASSERT_OK(entry_log_save_vote(log, TERM + 2, 13, &err), &err);
	ASSERT_OK(
	    entry_log_append(log, 2, entries, LAST_INDEX - 1, &err), &err);
	ASSERT_OK(first_log_settle(log, &err), &err);
	entry_log_close(log);
	buffer_deinit(&bytes);
}

static void
make_member(const char *directory)
{
	struct replica replica = replica_of_three();
	struct error err;

	ASSERT_OK(
	    first_log_write(file_system_real(), directory, &replica, 0, &err),
	    &err);
	ASSERT_OK(
	    replica_file_save(file_system_real(), directory, &replica, &err),
	    &err);
	write_entries(directory, &replica);
}

static void
recover(struct file_system *fs, const char *directory, struct remains *remains)
{
	struct error err;

	ASSERT_OK(recovery_begin(fs, directory, remains, &err), &err);
	ASSERT_OK(recovery_finish(
		      fs, directory, remains, remains->last_index + 1, &err),
	    &err);
}

/* It is alone, with another id, and had its entries before that. */
static void
expect_alone(const char *directory, uint64_t index)
{
	const struct replica before = replica_of_three();
	struct server_set superseded;
	struct remains remains;
	struct error err;

	ASSERT_OK(
	    recovery_inspect(file_system_real(), directory, &remains, &err),
	    &err);
	CU_ASSERT_EQUAL(remains.last_index, index);
	CU_ASSERT_TRUE(remains.last_term > TERM + 2);
	CU_ASSERT_EQUAL(remains.members.count, 1);
	CU_ASSERT_EQUAL(remains.members.servers[0].id, SELF);
	CU_ASSERT_EQUAL(remains.members.servers[0].role, SERVER_VOTER);
	CU_ASSERT_STRING_EQUAL(remains.members.servers[0].name, "b");
	CU_ASSERT_NOT_EQUAL(memcmp(remains.replica.charter.cluster_id,
				before.charter.cluster_id, CLUSTER_ID_BYTES),
	    0);
	CU_ASSERT_EQUAL(remains.replica.charter.count, 1);
	ASSERT_OK(superseded_file_load(
		      file_system_real(), directory, &superseded, &err),
	    &err);
	CU_ASSERT_TRUE(server_set_has(
	    &superseded, cluster_id_history(before.charter.cluster_id)));
	CU_ASSERT_FALSE(server_set_has(&superseded,
	    cluster_id_history(remains.replica.charter.cluster_id)));
}

/* Where it was cut off nobody was lost yet, or nobody answers. */
static void
expect_safe(const struct remains *found)
{
	const struct replica before = replica_of_three();
	bool has_old_id = memcmp(found->replica.charter.cluster_id,
			      before.charter.cluster_id, CLUSTER_ID_BYTES) == 0;

	CU_ASSERT_TRUE(found->last_index >= LAST_INDEX);
	if (has_old_id)
		CU_ASSERT_EQUAL(configuration_voter_count(&found->members), 3);
}

static void
survivor_is_a_cluster_whenever_the_power_is_cut(void)
{
	struct fault_file_system *fault;
	struct scratch scratch;
	struct remains remains;
	struct error err;
	uint64_t end;

	scratch_init(&scratch);
	make_member(scratch.path);
	ASSERT_OK(
	    recovery_inspect(file_system_real(), scratch.path, &remains, &err),
	    &err);
	CU_ASSERT_EQUAL(remains.last_index, LAST_INDEX);
	CU_ASSERT_EQUAL(remains.last_term, TERM);
	CU_ASSERT_EQUAL(remains.members.count, 4);
	fault = fault_file_system_create(scratch.path);
	recover(fault_file_system_table(fault), scratch.path, &remains);
	expect_alone(scratch.path, LAST_INDEX + 1);
	end = fault_file_system_calls(fault);
	for (uint64_t calls = 0; calls <= end; calls++) {
		struct scratch target;

		scratch_init(&target);
		fault_file_system_materialise(
		    fault, calls, suite_seed() + calls, target.path);
		ASSERT_OK(recovery_inspect(
			      file_system_real(), target.path, &remains, &err),
		    &err);
		expect_safe(&remains);
		recover(file_system_real(), target.path, &remains);
		expect_alone(target.path, remains.last_index);
		scratch_deinit(&target);
	}
	suite_count(end + 1, "power cuts");
	fault_file_system_close(fault);
	scratch_deinit(&scratch);
}

static void
who_is_no_member_is_not_recovered(void)
{
	struct replica replica = {.id = SELF, .name = "b"};
	struct scratch scratch;
	struct remains remains;
	struct error err;

	scratch_init(&scratch);
	CU_ASSERT_EQUAL(
	    recovery_inspect(file_system_real(), scratch.path, &remains, &err),
	    STATUS_NOT_FOUND);
	ASSERT_OK(
	    replica_file_save(file_system_real(), scratch.path, &replica, &err),
	    &err);
	CU_ASSERT_EQUAL(
	    recovery_inspect(file_system_real(), scratch.path, &remains, &err),
	    STATUS_NOT_FOUND);
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(survivor_is_a_cluster_whenever_the_power_is_cut),
	    SUITE_CASE(who_is_no_member_is_not_recovered),
	};

	return suite_run("recovery", cases, SUITE_COUNT(cases), argc, argv);
}
