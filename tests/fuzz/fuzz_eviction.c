/* A node's reports, which encode to equal ones; and a list of size limits. */
#include <string.h>

#include "common/engine/quota/size_limit.h"
#include "frontend/core/eviction/disk_report.h"
#include "frontend/core/eviction/node_report.h"
#include "tests/fuzz/fuzz.h"

static void
check_disk_report(struct slice bytes)
{
	struct disk_report report;
	struct buffer again = {0};

	if (!disk_report_decode(bytes, &report))
		return;
	disk_report_encode(&report, &again);
	CHECK(buffer_size(&again) <= bytes.size);
	bytes.size = buffer_size(&again);
	CHECK(slice_equal(bytes, buffer_slice(&again)));
	buffer_deinit(&again);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct node_report first;
	static struct node_report second;
	struct size_limits limits = {0};
	struct buffer again = {0};

	size_limits_set_list(&limits, slice_of(data, size));
	for (unsigned i = 0; i < SIZE_LIMIT_COUNT; i++)
		CHECK(limits.limits[i].bytes <= SIZE_LIMIT_BYTES_MAX);
	check_disk_report(slice_of(data, size));
	if (!node_report_decode(slice_of(data, size), &first))
		return 0;
	node_report_encode(&first, &again);
	CHECK(node_report_decode(buffer_slice(&again), &second));
	CHECK(first.is_from_leader == second.is_from_leader &&
	    first.hash_count == second.hash_count);
	CHECK(memcmp(first.hashes, second.hashes,
		  first.hash_count * sizeof(first.hashes[0])) == 0);
	buffer_deinit(&again);
	return 0;
}
