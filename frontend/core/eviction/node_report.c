#include "frontend/core/eviction/node_report.h"

#include <string.h>

#include "common/codec/append.h"

void
node_report_encode(const struct node_report *report, struct buffer *out)
{
	size_t count = report->hash_count;
	uint32_t target_count = 0;
	uint8_t *hashes;

	for (unsigned i = 0; i < SIZE_LIMIT_COUNT; i++)
		target_count += report->target_bytes[i] > 0;
	buffer_append_byte(out,
	    (uint8_t)(report->is_disk_low | report->is_decision << 1 |
		report->is_from_leader << 2));
	u32_append(out, target_count);
	for (unsigned i = 0; i < SIZE_LIMIT_COUNT; i++) {
		if (report->target_bytes[i] == 0)
			continue;
		buffer_append_byte(out, (uint8_t)i);
		u64_append(out, report->target_bytes[i]);
	}
	hashes = buffer_reserve(out, count * sizeof(uint32_t));
#pragma GCC unroll 8
	for (size_t i = 0; i < count; i++)
		u32_store(hashes + i * sizeof(uint32_t), report->hashes[i]);
	buffer_commit(out, count * sizeof(uint32_t));
}

bool
node_report_decode(struct slice bytes, struct node_report *out)
{
	uint32_t target_count;
	uint8_t number;
	uint8_t flags;

	memset(out->target_bytes, 0, sizeof(out->target_bytes));
	if (!u8_take(&bytes, &flags) || !u32_take(&bytes, &target_count))
		return false;
	out->is_disk_low = (flags & 1) != 0;
	out->is_decision = (flags & 2) != 0;
	out->is_from_leader = (flags & 4) != 0;
	for (; target_count > 0; target_count--)
		if (!u8_take(&bytes, &number) ||
		    !u64_take(&bytes, &out->target_bytes[number]))
			return false;
	out->hash_count = 0;
	while (out->hash_count < REPORT_HASHES_MAX &&
	    u32_take(&bytes, &out->hashes[out->hash_count]))
		out->hash_count++;
	return bytes.size == 0;
}
