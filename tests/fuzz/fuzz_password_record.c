/* The node's record of its last configured password. */
#include "common/base/check.h"
#include "common/codec/sealed.h"
#include "common/store/password_record.h"
#include "tests/fuzz/fuzz.h"

#define CHECKSUM_BYTES 8

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct password_record record = {0};
	struct password_record again = {0};
	struct buffer bytes = {0};

	/* With a wrong checksum, no input would reach the fields. */
	buffer_append(
	    &bytes, data, size > CHECKSUM_BYTES ? size - CHECKSUM_BYTES : size);
	sealed_end(&bytes, 0);
	if (password_record_decode(buffer_slice(&bytes), &record)) {
		buffer_clear(&bytes, SIZE_MAX);
		password_record_encode(&record, &bytes);
		CHECK(password_record_decode(buffer_slice(&bytes), &again));
		CHECK(slice_equal(
		    buffer_slice(&record.hashes), buffer_slice(&again.hashes)));
	}
	password_record_deinit(&record);
	password_record_deinit(&again);
	buffer_deinit(&bytes);
	return 0;
}
