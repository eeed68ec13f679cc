#include <string.h>

#include "common/ipc/password_state.h"
#include "common/os/file.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

static void
reader_gets_the_last_state(void)
{
	struct password_state state = {.holds_logins = true};
	struct scratch scratch;
	struct file *file;
	struct error err;

	scratch_init(&scratch);
	ASSERT_OK(password_state_open(scratch.path, &state, &file, &err), &err);
	CU_ASSERT_TRUE(password_state_read(scratch.path).holds_logins);
	state = (struct password_state){.verdict = PASSWORD_REFUSED};
	memset(state.open_users, 'a', sizeof(state.open_users));
	password_state_publish(file, &state);
	state = password_state_read(scratch.path);
	CU_ASSERT_EQUAL(state.verdict, PASSWORD_REFUSED);
	CU_ASSERT_FALSE(state.holds_logins);
	CU_ASSERT_EQUAL(strlen(state.open_users), sizeof(state.open_users) - 1);
	file_close(file);
	scratch_deinit(&scratch);
}

static void
missing_or_short_file_is_unknown(void)
{
	const struct password_state state = {.verdict = PASSWORD_ACCEPTED};
	struct scratch scratch;
	struct file *file;
	struct error err;

	scratch_init(&scratch);
	CU_ASSERT_EQUAL(
	    password_state_read(scratch.path).verdict, PASSWORD_UNKNOWN);
	ASSERT_OK(password_state_open(scratch.path, &state, &file, &err), &err);
	ASSERT_OK(file_truncate(file, 1, &err), &err);
	CU_ASSERT_EQUAL(
	    password_state_read(scratch.path).verdict, PASSWORD_UNKNOWN);
	file_close(file);
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(reader_gets_the_last_state),
	    SUITE_CASE(missing_or_short_file_is_unknown),
	};

	return suite_run(
	    "password_state", cases, SUITE_COUNT(cases), argc, argv);
}
