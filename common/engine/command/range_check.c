#include "common/engine/command/range_check.h"

#include "common/base/arithmetic.h"
#include "common/codec/append.h"
#include "common/engine/command/batch_format.h"
#include "common/engine/command/read.h"
#include "common/engine/command/system_keys.h"

/* Stands for the database of range_list_add_all(). */
#define ALL_DATABASES SYSTEM_DATABASE

_Static_assert(sizeof(RANGE_CHECK_KEY_PREFIX) +
	    sizeof(struct snapshot_position) +
	    (size_t)(RANGE_LIST_COUNT_MAX + SYSTEM_DATABASE) *
		(3 + 2 * RANGE_BOUND_BYTES_MAX) <=
	DATABASE_KEY_BYTES_MAX,
    "a full list, and then a range in each database, fits in a key");

static void
append_range(
    struct buffer *list, uint8_t database, const struct key_range *range)
{
	buffer_append_byte(list, database);
	varint_sized_append(list, range->start);
	varint_sized_append(list, range->end);
}

static bool
decode_range(struct slice *list, uint8_t *database, struct key_range *range)
{
	return u8_take(list, database) &&
	    varint_sized_take(list, &range->start) &&
	    varint_sized_take(list, &range->end) &&
	    range->start.size <= RANGE_BOUND_BYTES_MAX &&
	    range->end.size <= RANGE_BOUND_BYTES_MAX;
}

/* Compares a key with the end of a range, which is empty for no bound. */
static int
compare_with_end(struct slice key, struct slice end)
{
	return end.size == 0 ? -1 : slice_compare(key, end);
}

static bool
ranges_touch(const struct key_range *a, const struct key_range *b)
{
	return compare_with_end(a->start, b->end) <= 0 &&
	    compare_with_end(b->start, a->end) <= 0;
}

static void
extend_range(struct key_range *range, const struct key_range *other)
{
	if (slice_compare(other->start, range->start) < 0)
		range->start = other->start;
	if (other->end.size == 0 ||
	    compare_with_end(other->end, range->end) > 0)
		range->end = other->end;
}

void
range_list_add(
    struct buffer *list, uint8_t database, const struct key_range *range)
{
	struct slice rest = buffer_slice(list);
	struct key_range added = *range;
	struct buffer result = {0};
	struct buffer end = {0};
	struct key_range other;
	uint8_t other_database;
	unsigned count = 0;

	added.start.size = u64_min(added.start.size, RANGE_BOUND_BYTES_MAX);
	if (added.end.size > RANGE_BOUND_BYTES_MAX) {
		buffer_append_prefix_end(
		    &end, slice_of(added.end.data, RANGE_BOUND_BYTES_MAX));
		added.end = buffer_slice(&end);
	}
	while (decode_range(&rest, &other_database, &other)) {
		if (other_database == database &&
		    (count + 1 >= RANGE_LIST_COUNT_MAX ||
			ranges_touch(&added, &other))) {
			extend_range(&added, &other);
		} else {
			append_range(&result, other_database, &other);
			count++;
		}
	}
	append_range(&result, database, &added);
	buffer_deinit(&end);
	buffer_deinit(list);
	*list = result;
}

void
range_list_add_all(struct buffer *list)
{
	append_range(list, ALL_DATABASES, &(struct key_range){0});
}

static bool
is_written_in(const struct written_keys *written, const struct key_range *range)
{
	return key_is_before_end(written->keys.start, range->end) &&
	    (written->extent == WRITTEN_KEY
		    ? slice_compare(written->keys.start, range->start) >= 0
		    : key_is_before_end(range->start, written->keys.end));
}

bool
range_list_overlaps(struct slice list, const struct written_keys *written)
{
	struct key_range range;
	uint8_t database;

	while (list.size > 0)
		if (!decode_range(&list, &database, &range) ||
		    database == ALL_DATABASES ||
		    written->extent == WRITTEN_ALL ||
		    (database == written->database &&
			is_written_in(written, &range)))
			return true;
	return false;
}

bool
written_keys_find(const struct command *command, struct written_keys *out)
{
	*out = (struct written_keys){.extent = WRITTEN_KEY,
	    .database = command->database,
	    .keys.start = command->key};
	/* The bulk of a move concerns foreign keys, which no scan returns. */
	if (command->op == COMMAND_SLOTS) {
		out->extent = WRITTEN_ALL;
		return command->delta != SLOTS_PIECE &&
		    command->delta != SLOTS_PURGE;
	}
	if (command->op == COMMAND_DELETE_RANGE) {
		bool is_flushall = command->database == 0 &&
		    command->key.size + command->value.size == 0;

		out->extent = is_flushall ? WRITTEN_ALL : WRITTEN_RANGE;
		out->keys.end = command->value;
	}
	return command->database != SYSTEM_DATABASE &&
	    !command_is_read(command);
}

struct command
range_check_encode(const struct range_check *check, struct buffer *key)
{
	buffer_append_slice(key, slice_of_string(RANGE_CHECK_KEY_PREFIX));
	u64_append(key, check->snapshot.sequence);
	u64_append(key, check->snapshot.index);
	buffer_append_slice(key, check->ranges);
	return (struct command){.op = COMMAND_CHECK,
	    .flags = COMMAND_IF_ABSENT,
	    .database = SYSTEM_DATABASE,
	    .key = buffer_slice(key)};
}

bool
range_check_decode(const struct command *command, struct range_check *out)
{
	const struct slice prefix = slice_of_string(RANGE_CHECK_KEY_PREFIX);

	if (command->op != COMMAND_CHECK ||
	    command->flags != COMMAND_IF_ABSENT ||
	    command->database != SYSTEM_DATABASE ||
	    !slice_starts_with(command->key, prefix))
		return false;
	out->ranges = slice_of(
	    command->key.data + prefix.size, command->key.size - prefix.size);
	return u64_take(&out->ranges, &out->snapshot.sequence) &&
	    u64_take(&out->ranges, &out->snapshot.index);
}

/* The flags follow the head. The key never exists. */
void
range_check_fail(uint8_t *command)
{
	u16_store(command + 1, COMMAND_IF_PRESENT >> COMMAND_FLAGS_SHIFT);
}
