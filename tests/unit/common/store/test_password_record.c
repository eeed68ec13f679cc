#include <sys/stat.h>
#include <unistd.h>

#include "common/codec/append.h"
#include "common/store/password_record.h"
#include "tests/support/golden.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define HASH                                                      \
	"$scrypt$ln=17,r=8,p=1$00112233445566778899aabbccddeeff$" \
	"dba67ab2f1f7a765369ffb685e09d36261ee48776667a0ed8b45485d368ab9ab"

static struct password_record
make_record(void)
{
	struct password_record record = {0};

	buffer_printf(&record.user, "default");
	sized_append(&record.hashes, slice_of_string(HASH));
	return record;
}

static void
bytes_are_golden_and_damage_is_noticed(void)
{
	struct password_record record = make_record();
	struct password_record decoded = {0};
	struct buffer bytes = {0};

	password_record_encode(&record, &bytes);
	golden_compare("last-password", buffer_slice(&bytes));
	for (size_t i = 0; i < buffer_size(&bytes); i++) {
		bytes.data[i] ^= 1;
		CU_ASSERT_FALSE(
		    password_record_decode(buffer_slice(&bytes), &decoded));
		bytes.data[i] ^= 1;
	}
	buffer_deinit(&bytes);
	password_record_deinit(&record);
}

static void
start_without_a_password_keeps_the_last_one(void)
{
	struct password_record record = make_record();
	struct password_record found = {0};
	struct scratch scratch;
	struct error err;
	struct stat info;
	int fd;

	scratch_init(&scratch);
	ASSERT_OK(password_record_open(scratch.path, &fd, &err), &err);
	CU_ASSERT(fstat(fd, &info) == 0 && (info.st_mode & 0077) == 0);
	CU_ASSERT_FALSE(password_record_read(fd, &found));
	ASSERT_OK(password_record_note_none(scratch.path, true, &err), &err);
	CU_ASSERT_TRUE(password_record_read(fd, &found));
	CU_ASSERT(found.is_restored && buffer_size(&found.hashes) == 0);
	ASSERT_OK(password_record_write(fd, &record, &err), &err);
	ASSERT_OK(password_record_note_none(scratch.path, true, &err), &err);
	CU_ASSERT_TRUE(password_record_read(fd, &found));
	CU_ASSERT(slice_equal(
	    buffer_slice(&found.hashes), buffer_slice(&record.hashes)));
	close(fd);
	password_record_deinit(&found);
	password_record_deinit(&record);
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(bytes_are_golden_and_damage_is_noticed),
	    SUITE_CASE(start_without_a_password_keeps_the_last_one),
	};

	return suite_run(
	    "password_record", cases, SUITE_COUNT(cases), argc, argv);
}
