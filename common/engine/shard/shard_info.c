#include "common/engine/shard/shard_info.h"

#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/engine/command/system_keys.h"

#define NODE_IS_UP 0x01u
#define NODE_IS_LEADER 0x02u
#define NODE_KNOWS_SHARDS 0x04u /* always set: kvctl 0.7.0 requires it */
#define NODE_IS_ENABLED 0x08u

void
shard_info_deinit(struct shard_info *info)
{
	slot_table_close(info->table);
	mem_free(info->nodes);
	*info = (struct shard_info){0};
}

void
shard_info_copy(const struct shard_info *info, struct shard_info *out)
{
	*out = *info;
	out->table = slot_table_retain(info->table);
	out->nodes = NULL;
	out->node_count = 0;
	for (size_t i = 0; i < info->node_count; i++)
		*shard_info_add_node(out) = info->nodes[i];
}

bool
shard_text_is_valid(struct slice text)
{
	for (size_t i = 0; i < text.size; i++)
		if (text.data[i] <= ' ' || text.data[i] > '~')
			return false;
	return true;
}

struct shard_node *
shard_info_add_node(struct shard_info *info)
{
	if (info->node_count == SHARD_NODES_MAX)
		return NULL;
	info->nodes =
	    array_grow(info->nodes, info->node_count, sizeof(*info->nodes));
	info->nodes[info->node_count] = (struct shard_node){0};
	return &info->nodes[info->node_count++];
}

static int
rank_node(const struct shard_node *node)
{
	return node->is_up ? 1 + node->is_leader : 0;
}

const struct shard_node *
shard_info_choose_node(const struct shard_info *info, enum shard_port port)
{
	const struct shard_node *best = NULL;

	for (size_t i = 0; i < info->node_count; i++) {
		const struct shard_node *node = &info->nodes[i];

		if (node->addresses[port][0] != '\0' &&
		    (best == NULL || rank_node(node) > rank_node(best)))
			best = node;
	}
	return best;
}

const char *
shard_problem_name(enum shard_problem problem)
{
	static const char *const names[] = {
	    [SHARD_REACHED] = "reached",
	    [SHARD_UNREACHABLE] = "unreachable",
	    [SHARD_LOGIN_REFUSED] = "login_refused",
	    [SHARD_TLS_FAILED] = "tls_failed",
	    [SHARD_MISMATCH] = "mismatch",
	    [SHARD_NOT_JOINED] = "not_joined",
	};

	return problem <= SHARD_NOT_JOINED ? names[problem] : "unknown";
}

static void
set_problem_text(struct shard_info *info, struct slice text)
{
	size_t size = 0;

	for (; size < text.size && size < SHARD_PROBLEM_BYTES - 1; size++) {
		uint8_t byte = text.data[size];

		info->problem_text[size] =
		    (char)(byte >= ' ' && byte <= '~' ? byte : '?');
	}
	info->problem_text[size] = '\0';
}

void
shard_info_set_problem(struct shard_info *info, enum shard_problem problem,
    uint64_t since_ms, const char *text)
{
	info->problem = problem;
	info->problem_since_ms = since_ms;
	set_problem_text(info, slice_of_string(text));
}

static void
encode_node(const struct shard_node *node, struct buffer *out)
{
	buffer_append_byte(out,
	    (node->is_up ? NODE_IS_UP : 0) |
		(node->is_leader ? NODE_IS_LEADER : 0) | NODE_KNOWS_SHARDS |
		(node->is_enabled ? NODE_IS_ENABLED : 0));
	varint_sized_append(out, slice_of_string(node->id));
	varint_sized_append(out, slice_of_string(node->name));
	for (size_t port = 0; port < SHARD_PORT_COUNT; port++)
		varint_sized_append(
		    out, slice_of_string(node->addresses[port]));
}

void
shard_info_encode(const struct shard_info *info, struct buffer *out)
{
	struct buffer part = {0};

	if (info->table != NULL)
		slot_table_encode(info->table, &part);
	varint_sized_append(out, buffer_slice(&part));
	varint_append(out, info->term);
	varint_sized_append(out, slice_of_string(info->contact));
	varint_append(out, info->node_count);
	for (size_t i = 0; i < info->node_count; i++) {
		buffer_clear(&part, SIZE_MAX);
		encode_node(&info->nodes[i], &part);
		varint_sized_append(out, buffer_slice(&part));
	}
	buffer_deinit(&part);
	buffer_append_byte(out, (uint8_t)info->problem);
	varint_append(out, info->problem_since_ms);
	varint_sized_append(out, slice_of_string(info->problem_text));
	varint_append(out, info->generation);
}

static bool
take_text(struct slice *input, char *out, size_t size)
{
	struct slice text;

	if (!varint_sized_take(input, &text) || text.size >= size ||
	    !shard_text_is_valid(text))
		return false;
	memcpy(out, text.data, text.size);
	out[text.size] = '\0';
	return true;
}

static bool
take_node(struct slice *input, struct shard_node *node)
{
	struct slice bytes;
	uint8_t flags;

	if (node == NULL || !varint_sized_take(input, &bytes) ||
	    !u8_take(&bytes, &flags) ||
	    !take_text(&bytes, node->id, sizeof(node->id)) ||
	    !take_text(&bytes, node->name, sizeof(node->name)))
		return false;
	node->is_up = (flags & NODE_IS_UP) != 0;
	node->is_leader = (flags & NODE_IS_LEADER) != 0;
	node->is_enabled = (flags & NODE_IS_ENABLED) != 0;
	for (size_t port = 0; port < SHARD_PORT_COUNT; port++)
		if (!take_text(
			&bytes, node->addresses[port], SHARD_ADDRESS_BYTES))
			return false;
	return true;
}

static bool
take_problem(struct slice *input, struct shard_info *info)
{
	struct slice text;
	uint8_t problem;

	if (!u8_take(input, &problem) ||
	    !varint_take(input, &info->problem_since_ms) ||
	    !varint_sized_take(input, &text))
		return false;
	info->problem = (enum shard_problem)problem;
	set_problem_text(info, text);
	return true;
}

static bool
take_nodes(struct slice input, struct shard_info *info)
{
	uint64_t count;

	if (!varint_take(&input, &info->term) ||
	    !take_text(&input, info->contact, sizeof(info->contact)) ||
	    !varint_take(&input, &count))
		return false;
	for (; count > 0; count--)
		if (!take_node(&input, shard_info_add_node(info)))
			return false;
	return take_problem(&input, info) &&
	    varint_take(&input, &info->generation);
}

enum status
shard_info_decode_any(
    struct slice bytes, struct shard_info *out, struct error *err)
{
	struct slice table;

	*out = (struct shard_info){0};
	if (varint_sized_take(&bytes, &table)) {
		if (table.size > 0 &&
		    slot_table_decode(table, &out->table, err) != STATUS_OK)
			return err->code;
		if (take_nodes(bytes, out))
			return STATUS_OK;
	}
	shard_info_deinit(out);
	return error_set(
	    err, STATUS_INVALID, "the description of a shard is malformed");
}

enum status
shard_info_decode(struct slice bytes, struct shard_info *out, struct error *err)
{
	if (shard_info_decode_any(bytes, out, err) != STATUS_OK)
		return err->code;
	if (out->table != NULL)
		return STATUS_OK;
	shard_info_deinit(out);
	return error_set(err, STATUS_INVALID,
	    "the description of a shard has no slot table");
}

struct slice
shard_row_key(unsigned shard, char key[SHARD_ROW_KEY_BYTES])
{
	snprintf(key, SHARD_ROW_KEY_BYTES, SHARD_KEY_PREFIX "%u",
	    shard % (SHARD_NUMBER_MAX + 1));
	return slice_of_string(key);
}
