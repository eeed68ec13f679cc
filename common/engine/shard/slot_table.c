#include "common/engine/shard/slot_table.h"

#include <string.h>

#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/engine/shard/slot_set.h"

#define TABLE_VERSION 1u

static void
mark_served(struct slot_table *table, unsigned first, unsigned last)
{
	for (unsigned word = first / 64; word <= last / 64; word++)
		table->served[word] |= UINT64_MAX
			<< (word == first / 64 ? first % 64 : 0) &
		    UINT64_MAX >> (word == last / 64 ? 63 - last % 64 : 0);
}

static void
derive(struct slot_table *table)
{
	memset(table->served, 0, sizeof(table->served));
	table->served_count = table->states = 0;
	table->stores_foreign_keys = table->shard == 0;
	for (size_t i = 0; i < table->range_count; i++) {
		const struct slot_range *range = &table->ranges[i];

		table->states |= 1u << range->state;
		if (!slot_state_is_served(range->state)) {
			table->stores_foreign_keys = true;
			continue;
		}
		mark_served(table, range->first, range->last);
		table->served_count += range->last - range->first + 1U;
	}
	if (table->shard == 1)
		mark_served(table, SLOT_OTHER_DATABASES, SLOT_OTHER_DATABASES);
	table->is_whole = table->shard == 1 && table->served_count == KEY_SLOTS;
}

struct slot_table *
slot_table_create(const uint8_t deployment_id[DEPLOYMENT_ID_BYTES],
    unsigned shard, uint64_t instance_id)
{
	struct slot_table *table = mem_new(sizeof(*table));

	memcpy(table->deployment_id, deployment_id, DEPLOYMENT_ID_BYTES);
	table->shard = shard;
	table->instance_id = instance_id;
	table->references = 1;
	derive(table);
	return table;
}

struct slot_table *
slot_table_retain(struct slot_table *table)
{
	if (table != NULL)
		table->references++;
	return table;
}

void
slot_table_close(struct slot_table *table)
{
	if (table == NULL || --table->references > 0)
		return;
	mem_free(table->ranges);
	mem_free(table);
}

static bool
continues(const struct slot_range *before, const struct slot_range *range)
{
	return before->last + 1 == range->first &&
	    before->state == range->state && before->epoch == range->epoch;
}

/* Appends the slots of `range` from `first` to `last`, if it has any. */
static void
append_part(struct slot_table *table, const struct slot_range *range, int first,
    int last)
{
	struct slot_range *end = table->ranges + table->range_count;
	struct slot_range part = *range;

	if (first > range->last || last < range->first)
		return;
	if (first > range->first)
		part.first = (uint16_t)first;
	if (last < range->last)
		part.last = (uint16_t)last;
	if (table->range_count > 0 && continues(end - 1, &part))
		end[-1].last = part.last;
	else
		table->ranges[table->range_count++] = part;
}

void
slot_table_set(struct slot_table *table, const struct slot_range *range)
{
	struct slot_range *old = table->ranges;
	size_t old_count = table->range_count;

	CHECK(table->references == 1 && range->first <= range->last &&
	    range->last < KEY_SLOTS && range->epoch > 0);
	table->ranges = mem_new_array(old_count + 2, sizeof(*old));
	table->range_count = 0;
	for (size_t i = 0; i < old_count; i++)
		append_part(table, &old[i], 0, range->first - 1);
	append_part(table, range, 0, KEY_SLOTS);
	for (size_t i = 0; i < old_count; i++)
		append_part(table, &old[i], range->last + 1, KEY_SLOTS);
	mem_free(old);
	derive(table);
}

void
slot_table_change(struct slot_table *table, const struct slot_set *slots,
    enum slot_state state, uint64_t epoch)
{
	struct slot_range *old = table->ranges;
	size_t old_count = table->range_count;
	size_t next = 0;

	CHECK(table->references == 1);
	table->ranges = mem_resize(NULL, KEY_SLOTS * sizeof(*old));
	table->range_count = 0;
	for (int slot = 0; slot < KEY_SLOTS; slot++) {
		struct slot_range one = {0};

		if (next < old_count && old[next].last < slot)
			next++;
		if (next < old_count && old[next].first <= slot)
			one = old[next];
		one.first = one.last = (uint16_t)slot;
		if (slot_set_has(slots, slot)) {
			one.state = state;
			one.epoch = epoch > 0 ? epoch : one.epoch;
		}
		if (one.state != SLOTS_ABSENT && one.epoch > 0)
			append_part(table, &one, slot, slot);
	}
	mem_free(old);
	derive(table);
}

enum slot_state
slot_table_state(const struct slot_table *table, int slot)
{
	const struct slot_range *range = slot_table_seek(table, slot);

	return range != NULL && range->first <= slot ? range->state
						     : SLOTS_ABSENT;
}

enum slot_state
slot_table_state_stored(const struct slot_table *table,
    const struct key_spaces *spaces, struct slice stored)
{
	return key_space_database(spaces, stored) == 0
	    ? slot_table_state(
		  table, key_slot(key_space_strip(spaces, 0, stored)))
	    : SLOTS_SERVED;
}

void
slot_table_collect(
    const struct slot_table *table, enum slot_state state, struct slot_set *out)
{
	*out = (struct slot_set){0};
	for (size_t i = 0; i < table->range_count; i++)
		if (table->ranges[i].state == state)
			slot_set_add(
			    out, table->ranges[i].first, table->ranges[i].last);
}

bool
slot_table_must_wait(const struct slot_table *table, int slot)
{
	return slot_table_state(table, slot) == SLOTS_IMPORTED;
}

unsigned
slot_table_successor(const struct slot_table *table, int slot)
{
	enum slot_state state = slot_table_state(table, slot);

	return state == SLOTS_RELEASED || state == SLOTS_PURGING
	    ? table->successor
	    : 0;
}

const struct slot_range *
slot_table_seek(const struct slot_table *table, int slot)
{
	size_t low = 0;
	size_t high = table->range_count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (table->ranges[middle].last < slot)
			low = middle + 1;
		else
			high = middle;
	}
	return low < table->range_count ? &table->ranges[low] : NULL;
}

void
slot_table_encode(const struct slot_table *table, struct buffer *out)
{
	buffer_append_byte(out, TABLE_VERSION);
	buffer_append(out, table->deployment_id, DEPLOYMENT_ID_BYTES);
	varint_append(out, table->shard);
	u64_append(out, table->instance_id);
	varint_append(out, table->range_count);
	for (size_t i = 0; i < table->range_count; i++) {
		const struct slot_range *range = &table->ranges[i];

		varint_append(out, range->first);
		varint_append(out, range->last);
		buffer_append_byte(out, (uint8_t)range->state);
		varint_append(out, range->epoch);
	}
	if (table->successor != 0)
		buffer_append_byte(out, (uint8_t)table->successor);
}

bool
slot_table_equal(const struct slot_table *a, const struct slot_table *b)
{
	struct buffer bytes[2] = {{0}};
	bool is_equal;

	if (a == NULL || b == NULL)
		return a == b;
	slot_table_encode(a, &bytes[0]);
	slot_table_encode(b, &bytes[1]);
	is_equal =
	    slice_equal(buffer_slice(&bytes[0]), buffer_slice(&bytes[1]));
	buffer_deinit(&bytes[0]);
	buffer_deinit(&bytes[1]);
	return is_equal;
}

static uint64_t
served_epoch(const struct slot_table *table, int slot)
{
	return slot_table_serves(table, slot)
	    ? slot_table_seek(table, slot)->epoch
	    : 0;
}

bool
slot_table_same_owner(
    const struct slot_table *a, const struct slot_table *b, int slot)
{
	const struct slot_table *both[] = {a, b};

	if (slot >= 0 && slot < KEY_SLOTS)
		return served_epoch(a, slot) == served_epoch(b, slot);
	/* Any difference includes the first slot of some range, or of a gap. */
	for (size_t i = 0; i < 2; i++)
		for (size_t k = 0; k < both[i]->range_count; k++) {
			int first = both[i]->ranges[k].first;

			if (served_epoch(a, first) != served_epoch(b, first))
				return false;
		}
	return memcmp(a->served, b->served, sizeof(a->served)) == 0;
}

/* `before` is the previous range, or NULL. */
static bool
take_range(struct slice *input, const struct slot_range *before,
    struct slot_range *out)
{
	uint64_t first;
	uint64_t last;
	uint64_t epoch;
	uint8_t state;

	if (!varint_take(input, &first) || !varint_take(input, &last) ||
	    !u8_take(input, &state) || !varint_take(input, &epoch) ||
	    first > last || last >= KEY_SLOTS || epoch == 0 ||
	    state == SLOTS_ABSENT || state > SLOTS_PURGING)
		return false;
	*out = (struct slot_range){
	    (uint16_t)first, (uint16_t)last, (enum slot_state)state, epoch};
	return before == NULL ||
	    (before->last < out->first && !continues(before, out));
}

static bool
take_ranges(struct slice input, struct slot_table *table)
{
	uint64_t count;

	if (!varint_take(&input, &count) || count > KEY_SLOTS)
		return false;
	table->ranges = mem_new_array(count + 1, sizeof(*table->ranges));
	for (size_t i = 0; i < count; i++)
		if (!take_range(&input, i > 0 ? &table->ranges[i - 1] : NULL,
			&table->ranges[i]))
			return false;
	table->range_count = count;
	derive(table);
	table->successor = input.size == 1 ? input.data[0] : 0;
	return input.size == 0 || table->successor != 0;
}

enum status
slot_table_decode(
    struct slice bytes, struct slot_table **out, struct error *err)
{
	struct slice deployment_id;
	uint64_t instance_id;
	uint64_t shard;
	uint8_t version = 0;

	*out = NULL;
	if (u8_take(&bytes, &version) && version > TABLE_VERSION)
		return error_set(err, STATUS_VERSION,
		    "slot table: version %u, this release supports %u", version,
		    TABLE_VERSION);
	if (version == TABLE_VERSION &&
	    bytes_take(&bytes, DEPLOYMENT_ID_BYTES, &deployment_id) &&
	    varint_take(&bytes, &shard) && shard >= 1 &&
	    shard <= SHARD_NUMBER_MAX && u64_take(&bytes, &instance_id)) {
		*out = slot_table_create(
		    deployment_id.data, (unsigned)shard, instance_id);
		if (take_ranges(bytes, *out))
			return STATUS_OK;
	}
	slot_table_close(*out);
	*out = NULL;
	return error_set(err, STATUS_INVALID, "the slot table is malformed");
}

struct slot_table *
slot_table_decode_stored(struct slice bytes)
{
	static const uint8_t no_deployment[DEPLOYMENT_ID_BYTES];
	struct slot_table *table;
	struct error ignored;

	return slot_table_decode(bytes, &table, &ignored) == STATUS_OK
	    ? table
	    : slot_table_create(no_deployment, 0, 0);
}

bool
slot_table_is_foreign_stored(const struct slot_table *table,
    const struct key_spaces *spaces, struct slice stored)
{
	int database = key_space_database(spaces, stored);

	return database >= 0 && database < (int)SYSTEM_DATABASE &&
	    slot_table_is_foreign(table, (unsigned)database,
		key_space_strip(spaces, (unsigned)database, stored));
}

void
slot_table_print_served(const struct slot_table *table, struct buffer *out)
{
	const char *separator = "";

	for (size_t i = 0; i < table->range_count; i++) {
		const struct slot_range *range = &table->ranges[i];

		if (!slot_state_is_served(range->state))
			continue;
		buffer_printf(
		    out, "%s[%u,%u]", separator, range->first, range->last);
		separator = ",";
	}
}
