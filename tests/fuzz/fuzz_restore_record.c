/* A restore record that decodes has a plan that is safe to print. */
#include <ctype.h>

#include "kvctl/shard/restore_record.h"
#include "tests/fuzz/fuzz.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct restore_record record = {0};
	bool is_valid = restore_record_decode(slice_of(data, size), &record);

	CHECK(restore_record_applies(&record, 0) == is_valid);
	for (const char *next = record.plan; *next != '\0'; next++)
		CHECK(isprint((unsigned char)*next));
	return 0;
}
