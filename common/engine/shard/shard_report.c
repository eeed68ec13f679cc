#include "common/engine/shard/shard_report.h"

#include <string.h>

#include "common/base/buffer.h"
#include "common/codec/append.h"
#include "common/codec/integer.h"

#define IS_ENABLED 0x01u
#define SERVES_KEYS 0x02u
#define IS_CLUSTER 0x04u
#define IS_LEADER 0x08u
#define HAS_KEYS 0x10u
#define HAS_OTHER_KEYS 0x20u
#define IS_STARTING 0x40u
#define IS_NON_VOTER 0x80U

void
shard_report_deinit(struct shard_report *report)
{
	shard_info_deinit(&report->info);
	shard_map_deinit(&report->map);
	*report = (struct shard_report){0};
}

static void
append_info(struct buffer *out, const struct shard_info *info)
{
	struct buffer bytes = {0};

	shard_info_encode(info, &bytes);
	varint_sized_append(out, buffer_slice(&bytes));
	buffer_deinit(&bytes);
}

void
shard_report_encode(const struct shard_report *report, struct buffer *out)
{
	buffer_append_byte(out,
	    (report->is_enabled ? IS_ENABLED : 0) |
		(report->serves_keys ? SERVES_KEYS : 0) |
		(report->is_cluster ? IS_CLUSTER : 0) |
		(report->is_leader ? IS_LEADER : 0) |
		(report->has_keys ? HAS_KEYS : 0) |
		(report->has_other_keys ? HAS_OTHER_KEYS : 0) |
		(report->is_starting ? IS_STARTING : 0) |
		(report->is_non_voter ? IS_NON_VOTER : 0));
	u64_append(out, report->instance_id);
	varint_append(out, report->table_sequence);
	varint_append(out, report->map_version);
	buffer_append(out, report->known.bits, sizeof(report->known.bits));
	varint_sized_append(out, slice_of_string(report->user));
	varint_append(out, report->self);
	append_info(out, &report->info);
	varint_append(out, report->map.count);
	for (size_t i = 0; i < report->map.count; i++)
		append_info(out, &report->map.shards[i]);
}

static bool
decode_header(struct slice *input, struct shard_report *out)
{
	struct slice known;
	struct slice user;
	uint64_t self;
	uint8_t flags;

	if (!u8_take(input, &flags) || !u64_take(input, &out->instance_id) ||
	    !varint_take(input, &out->table_sequence) ||
	    !varint_take(input, &out->map_version) ||
	    !bytes_take(input, sizeof(out->known.bits), &known) ||
	    !varint_sized_take(input, &user) ||
	    user.size >= sizeof(out->user) || !varint_take(input, &self) ||
	    self >= SHARD_NODES_MAX)
		return false;
	out->is_enabled = (flags & IS_ENABLED) != 0;
	out->serves_keys = (flags & SERVES_KEYS) != 0;
	out->is_cluster = (flags & IS_CLUSTER) != 0;
	out->is_leader = (flags & IS_LEADER) != 0;
	out->has_keys = (flags & HAS_KEYS) != 0;
	out->has_other_keys = (flags & HAS_OTHER_KEYS) != 0;
	out->is_starting = (flags & IS_STARTING) != 0;
	out->is_non_voter = (flags & IS_NON_VOTER) != 0;
	memcpy(out->known.bits, known.data, known.size);
	memcpy(out->user, user.data, user.size);
	out->self = (size_t)self;
	return true;
}

static enum status
refuse_malformed(struct error *err)
{
	return error_set(
	    err, STATUS_INVALID, "the report of a shard is malformed");
}

static enum status
decode_report(struct slice input, struct shard_report *out, struct error *err)
{
	struct slice bytes;
	uint64_t count;

	if (!decode_header(&input, out) || !varint_sized_take(&input, &bytes))
		return refuse_malformed(err);
	if (shard_info_decode_any(bytes, &out->info, err) != STATUS_OK)
		return err->code;
	if (out->self >= out->info.node_count || !varint_take(&input, &count) ||
	    count > SHARD_NUMBER_MAX)
		return refuse_malformed(err);
	for (; count > 0; count--) {
		struct shard_info row;

		if (!varint_sized_take(&input, &bytes))
			return refuse_malformed(err);
		if (shard_info_decode(bytes, &row, err) != STATUS_OK)
			return err->code;
		shard_map_put(&out->map, &row);
	}
	return STATUS_OK;
}

enum status
shard_report_decode(
    struct slice bytes, struct shard_report *out, struct error *err)
{
	*out = (struct shard_report){0};
	if (decode_report(bytes, out, err) == STATUS_OK)
		return STATUS_OK;
	shard_report_deinit(out);
	return err->code;
}
