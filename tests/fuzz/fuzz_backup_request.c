/* A backup request that decodes names no path outside its checkpoint. */
#include <string.h>

#include "common/protocols/workers/backup_request.h"
#include "tests/fuzz/fuzz.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct backup_request request;
	struct buffer again = {0};

	if (!backup_request_decode(slice_of(data, size), &request))
		return 0;
	CHECK(request.name[0] != '/' && strstr(request.name, "..") == NULL);
	backup_request_encode(&request, &again);
	CHECK(slice_equal(buffer_slice(&again), slice_of(data, size)));
	buffer_deinit(&again);
	return 0;
}
