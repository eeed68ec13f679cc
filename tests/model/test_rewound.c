/*
 * test_rewound - the jump of a rewound store is interrupted at each of its
 * system calls. The next start completes it, and the store keeps all data.
 *
 * TEST_SEED picks the workload.
 */
#include <errno.h>

#include "common/engine/command/sequence_jump.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "storaged/bootstrap/rewound.h"
#include "tests/support/disk/fault_file_system.h"
#include "tests/support/engine/engine_driver.h"
#include "tests/support/engine/store_folders.h"
#include "tests/support/suite.h"

#define COMMANDS_MAX 25

static void
write_batches(struct engine_driver *driver, unsigned count)
{
	struct error err;

	for (unsigned i = 0; i < count; i++)
		ASSERT_OK(
		    engine_driver_write(driver, COMMANDS_MAX, &err), &err);
}

static void
expect_all_data(struct engine_driver *driver)
{
	struct engine_status status;
	struct error err;
	uint64_t digest;

	ASSERT_OK(engine_driver_reopen(driver, &err), &err);
	ASSERT_OK(engine_driver_digest(driver, &digest, &err), &err);
	CU_ASSERT_EQUAL(digest, engine_driver_model_digest(driver));
	engine_status(driver->engine, &status);
	CU_ASSERT_TRUE(
	    status.sequence >= sequence_of_time(driver->clock.now_ms));
}

/* Returns false if the jump has fewer calls. */
static bool
interrupt_jump(uint64_t call)
{
	struct file_system *real = file_system_real();
	struct store_folders folders;
	struct engine_driver driver;
	struct engine_options failing;
	struct fault_file_system *fault;
	struct scratch unused;
	struct error err;
	bool has_struck;

	store_folders_init(&folders);
	engine_driver_init(&driver, suite_seed());
	driver.clock.now_ms = UINT64_C(1798761600000);
	ASSERT_OK(engine_driver_open(
		      &driver, real, folders.data, folders.runtime, &err),
	    &err);
	write_batches(&driver, 3);
	engine_driver_stop(&driver);
	ASSERT_OK(
	    store_mark_set(real, folders.data, STORE_REWOUND_NAME, &err), &err);

	/* Under its root, it cannot rename a directory. */
	scratch_init(&unused);
	fault = fault_file_system_create(unused.path);
	fault_file_system_fail(fault, call, FAULT_ERROR_FROM, EIO);
	failing = driver.options;
	failing.fs = fault_file_system_table(fault);
	(void)!rewound_prepare(&failing, &err);
	has_struck = fault_file_system_struck(fault);
	fault_file_system_close(fault);
	scratch_deinit(&unused);

	ASSERT_OK(rewound_prepare(&driver.options, &err), &err);
	CU_ASSERT_FALSE(store_has(folders.data, STORE_REWOUND_NAME));
	expect_all_data(&driver);
	write_batches(&driver, 2);
	engine_driver_stop(&driver);
	expect_all_data(&driver);
	engine_driver_deinit(&driver);
	store_folders_deinit(&folders);
	return has_struck;
}

static void
the_next_start_completes_an_interrupted_jump(void)
{
	uint64_t call = 0;

	while (interrupt_jump(call))
		call++;
	CU_ASSERT_TRUE(call > 30);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_next_start_completes_an_interrupted_jump),
	};

	return suite_run("rewound", cases, SUITE_COUNT(cases), argc, argv);
}
