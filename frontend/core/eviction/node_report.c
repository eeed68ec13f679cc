#include "frontend/core/eviction/node_report.h"

#include "common/codec/append.h"

#define FROM_LEADER 4u

void
node_report_encode(const struct node_report *report, struct buffer *out)
{
	size_t count = report->hash_count;
	uint8_t *hashes;

	buffer_append_byte(out, report->is_from_leader ? FROM_LEADER : 0);
	u32_append(out, 0);
	hashes = buffer_reserve(out, count * sizeof(uint32_t));
#pragma GCC unroll 8
	for (size_t i = 0; i < count; i++)
		u32_store(hashes + i * sizeof(uint32_t), report->hashes[i]);
	buffer_commit(out, count * sizeof(uint32_t));
}

bool
node_report_decode(struct slice bytes, struct node_report *out)
{
	uint32_t reserved;
	uint8_t flags;

	if (!u8_take(&bytes, &flags) || !u32_take(&bytes, &reserved) ||
	    reserved != 0)
		return false;
	out->is_from_leader = (flags & FROM_LEADER) != 0;
	out->hash_count = 0;
	while (out->hash_count < REPORT_HASHES_MAX &&
	    u32_take(&bytes, &out->hashes[out->hash_count]))
		out->hash_count++;
	return bytes.size == 0;
}
