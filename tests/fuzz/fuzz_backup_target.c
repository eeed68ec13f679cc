/*
 * The record of a backup target, as it is and with the right checksum. One that
 * decodes can be judged, and is encoded to bytes that decode again.
 */
#include <string.h>

#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/store/backup_target.h"
#include "tests/fuzz/fuzz.h"

static void
decode_record(struct slice bytes)
{
	char problem[BACKUP_TARGET_PROBLEM_BYTES];
	uint8_t encoded[BACKUP_TARGET_BYTES];
	struct backup_target target;
	struct error err;

	if (backup_target_decode(bytes, &target, &err) != STATUS_OK)
		return;
	backup_target_problem(&target, bytes.size, problem);
	backup_target_encode(&target, encoded);
	CHECK(backup_target_decode(slice_of(encoded, sizeof(encoded)), &target,
		  &err) == STATUS_OK);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t sealed[BACKUP_TARGET_BYTES] = {0};
	size_t end = sizeof(sealed) - 8;

	decode_record(slice_of(data, size));
	if (size > 0)
		memcpy(sealed, data, size < end ? size : end);
	u64_store(sealed + end, hash64(slice_of(sealed, end)));
	decode_record(slice_of(sealed, sizeof(sealed)));
	return 0;
}
