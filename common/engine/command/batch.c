#include "common/engine/command/batch.h"

#include <inttypes.h>

#include "common/base/check.h"
#include "common/codec/integer.h"
#include "common/engine/command/batch_format.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/system_keys.h"

/* Memory that a builder keeps between batches. */
#define BUILDER_KEEP_BYTES_MAX (4u << 20)

/* What a command takes beside its key and value: 5 bytes, and 5 numbers. */
#define COMMAND_MORE_BYTES_MAX (5 + 5 * VARINT_BYTES_MAX)

/* A builder reserves room for the longest header, with a set of features. */
#define FEATURE_SET_BYTES 4u
#define HEADER_ROOM_BYTES (BATCH_HEADER_BYTES_MAX + FEATURE_SET_BYTES)

#define JOIN_FEATURES (FEATURE_SPACES | FEATURE_APPLY_V2)

#define EXPIRY (COMMAND_EXPIRY_RELATIVE | COMMAND_EXPIRY_ABSOLUTE)

_Static_assert(WRITER_ID_BYTES == sizeof(uint64_t), "is_sink() loads it");
_Static_assert(
    BATCHES_IN_FLIGHT_MAX == 8, "three bits of the head say how many");
_Static_assert(BATCH_HEADER_BYTES_MAX == BATCH_OFFSET_NUMBER + VARINT_BYTES_MAX,
    "the longest header");

static enum status
decode_header(struct slice bytes, struct batch *out, struct error *err);
static enum status check_commands(struct batch *batch, struct error *err);

enum status
batch_decode(struct slice bytes, struct batch *out, struct error *err)
{
	enum status status;

	*out = (struct batch){.bytes = bytes};
	status = decode_header(bytes, out, err);
	if (status == STATUS_OK)
		status = check_commands(out, err);
	if (status != STATUS_OK)
		error_wrap(err, "batch");
	return status;
}

static bool
is_sink(const uint8_t writer[WRITER_ID_BYTES])
{
	return u64_load(writer) == 0;
}

/* Takes a number; NULL if it is cut short or too long. */
static inline const uint8_t *
take_number(const uint8_t *next, const uint8_t *end, uint64_t *out)
{
	struct slice input = slice_of(next, (size_t)(end - next));

	return varint_take(&input, out) ? input.data : NULL;
}

/* Takes the writer and its number, which a tick has not; NULL if wrong. */
static inline const uint8_t *
take_origin(
    const uint8_t *next, const uint8_t *end, unsigned before, struct batch *out)
{
	struct batch_origin *origin = &out->origin;

	if (out->kind != BATCH_TICK) {
		if ((size_t)(end - next) < WRITER_ID_BYTES || is_sink(next))
			return NULL;
		memcpy(origin->writer, next, WRITER_ID_BYTES);
		next += WRITER_ID_BYTES;
	}
	if (out->kind != BATCH_WRITES)
		return before == 0 ? next : NULL;
	next = take_number(next, end, &origin->number);
	if (next == NULL || origin->number <= before)
		return NULL;
	origin->answered = origin->number - 1 - before;
	return next;
}

/* Decodes the set of features that precedes the commands in version 6. */
static enum status
decode_features(struct batch *out, struct error *err)
{
	if (!u32_take(&out->commands, &out->features))
		return error_set(err, STATUS_INVALID, "malformed header");
	return features_check_listed(out->features, err);
}

static enum status
decode_header(struct slice bytes, struct batch *out, struct error *err)
{
	const uint8_t *end = bytes.data + bytes.size;
	const uint8_t *next = NULL;
	unsigned version;
	uint8_t head;

	if (bytes.size < BATCH_HEADER_BYTES_MIN)
		return error_set(
		    err, STATUS_INVALID, "only %zu bytes", bytes.size);
	head = bytes.data[BATCH_OFFSET_HEAD];
	version = head & BATCH_HEAD_VERSION;
	if (version < BATCH_VERSION_MIN || version > FEATURE_SET_VERSION)
		return error_set(err, STATUS_VERSION,
		    "version %u, this program supports %u", version,
		    FEATURE_SET_VERSION);
	if (bytes.size > BATCH_BYTES_MAX)
		return error_set(err, STATUS_INVALID, "%zu bytes, more than %u",
		    bytes.size, BATCH_BYTES_MAX);
	out->kind = (enum batch_kind)(
	    (head & BATCH_HEAD_KIND) >> BATCH_HEAD_KIND_SHIFT);
	out->stamp_ms = u48_load(bytes.data + BATCH_OFFSET_STAMP);
	if (out->kind <= BATCH_WRITES)
		next = take_origin(bytes.data + BATCH_OFFSET_WRITER, end,
		    head >> BATCH_HEAD_BEFORE_SHIFT, out);
	if (next == NULL)
		return error_set(err, STATUS_INVALID, "malformed header");
	out->commands = slice_of(next, (size_t)(end - next));
	if (UNLIKELY(version == FEATURE_SET_VERSION))
		return decode_features(out, err);
	out->features = features_of_version(version);
	return STATUS_OK;
}

static enum batch_kind
kind_of(const struct batch_origin *origin)
{
	if (is_sink(origin->writer))
		return BATCH_TICK;
	return origin->number == 0 ? BATCH_REGISTRATION : BATCH_WRITES;
}

/* Whether the numbers in `origin` make sense for its kind. */
static bool
origin_is_valid(const struct batch_origin *origin)
{
	if (kind_of(origin) != BATCH_WRITES)
		return origin->number == 0 && origin->answered == 0;
	return origin->answered < origin->number &&
	    origin->number - origin->answered <= BATCHES_IN_FLIGHT_MAX;
}

/* Takes the flags, of which there are some; NULL if cut short or wrong. */
static const uint8_t *
take_flags(const uint8_t *next, const uint8_t *end, struct command *out)
{
	uint16_t flags;

	if ((size_t)(end - next) < COMMAND_FLAGS_BYTES)
		return NULL;
	flags = u16_load(next);
	if (flags == 0 || flags > COMMAND_FLAGS_MAX)
		return NULL;
	out->flags = (uint32_t)flags << COMMAND_FLAGS_SHIFT;
	return next + COMMAND_FLAGS_BYTES;
}

/* Takes the numbers that stand behind the value. */
static const uint8_t *
take_numbers(const uint8_t *next, const uint8_t *end, struct command *out)
{
	uint64_t number;

	if ((out->flags & COMMAND_IF_SEQUENCE) != 0) {
		next = take_number(next, end, &out->sequence);
		if (next == NULL)
			return NULL;
	}
	if ((out->flags & EXPIRY) != 0) {
		next = take_number(next, end, &number);
		if (next == NULL)
			return NULL;
		out->expiry_ms = zigzag_decode(number);
	}
	if (command_is(out->op, COMMAND_HAS_DELTA)) {
		next = take_number(next, end, &number);
		if (next == NULL)
			return NULL;
		out->delta = zigzag_decode(number);
	}
	if (command_is(out->op, COMMAND_HAS_SOURCE)) {
		if (next == end)
			return NULL;
		out->source_database = *next++;
	}
	return next;
}

/* Takes what the head says to follow it. */
static const uint8_t *
take_options(
    const uint8_t *next, const uint8_t *end, uint8_t head, struct command *out)
{
	if ((head & (COMMAND_HEAD_JOINS | COMMAND_HEAD_GROUP_END)) ==
	    COMMAND_HEAD_JOINS)
		return NULL;
	out->op |= (head & COMMAND_HEAD_OP_HIGH) >> COMMAND_HEAD_OP_HIGH_SHIFT;
	if ((head & COMMAND_HEAD_FLAGS) != 0)
		next = take_flags(next, end, out);
	if (next == NULL || (head & COMMAND_HEAD_DATABASE) == 0)
		return next;
	if (next == end || *next == 0)
		return NULL;
	out->database = *next;
	return next + 1;
}

/* Takes a command; NULL if it is cut short, or of no known form. */
static inline const uint8_t *
take_command(const uint8_t *next, const uint8_t *end, struct command *out,
    bool *group_end)
{
	uint64_t key_size;
	uint64_t value_size = 0;
	uint8_t head = *next++;

	*group_end = (head & COMMAND_HEAD_GROUP_END) != 0;
	out->op = (enum command_op)(head & COMMAND_HEAD_OP);
	out->flags = 0;
	out->database = 0;
	out->source_database = 0;
	out->sequence = 0;
	out->expiry_ms = 0;
	out->delta = 0;
	if (UNLIKELY(head >= COMMAND_HEAD_FLAGS)) {
		next = take_options(next, end, head, out);
		if (next == NULL)
			return NULL;
	}
	next = take_number(next, end, &key_size);
	if (next != NULL && command_is(out->op, COMMAND_HAS_VALUE))
		next = take_number(next, end, &value_size);
	/* One by one: their sum may come round. */
	if (next == NULL || key_size > (size_t)(end - next) ||
	    value_size > (size_t)(end - next) - key_size)
		return NULL;
	out->key = slice_of(next, (size_t)key_size);
	next += key_size;
	out->value = slice_of(next, (size_t)value_size);
	next += value_size;
	if (LIKELY(out->flags == 0 &&
		!command_is(out->op, COMMAND_HAS_DELTA | COMMAND_HAS_SOURCE)))
		return next;
	return take_numbers(next, end, out);
}

static void
count_command(struct batch *batch, const struct command *command)
{
	batch->data_bytes += command->key.size + command->value.size;
	batch->reads |= command_reads(command);
	batch->expires |=
	    (command->flags &
		(COMMAND_EXPIRY_RELATIVE | COMMAND_EXPIRY_ABSOLUTE)) != 0;
	if (UNLIKELY(command->op == COMMAND_DELETE_RANGE)) {
		batch->range_count++;
		batch->prefixed_count += 2;
	} else if (UNLIKELY(!key_is_plain(command->database, command->key))) {
		batch->prefixed_count++;
		/* Whether it has a place must be found out. */
		batch->reads |= command->key.size > DATABASE_KEY_BYTES_MAX;
		batch->has_range_check |=
		    command->database == SYSTEM_DATABASE &&
		    slice_starts_with(
			command->key, slice_of_string(RANGE_CHECK_KEY_PREFIX));
	}
}

static enum status
check_counts(const struct batch *batch, bool group_end, struct error *err)
{
	if (!group_end)
		return error_set(
		    err, STATUS_INVALID, "the last group is not terminated");
	if ((batch->group_count > 0) != (batch->kind == BATCH_WRITES))
		return error_set(err, STATUS_INVALID,
		    "%" PRIu32 " groups, number %" PRIu64, batch->group_count,
		    batch->origin.number);
	if (batch->range_count > BATCH_RANGES_MAX)
		return error_set(err, STATUS_INVALID,
		    "%" PRIu32 " range deletions, more than %u",
		    batch->range_count, BATCH_RANGES_MAX);
	return STATUS_OK;
}

static enum status
check_commands(struct batch *batch, struct error *err)
{
	struct batch_cursor cursor = batch_cursor_at_start(batch);
	uint32_t features = 0;
	bool group_end = true;

	while (cursor.next < cursor.end) {
		bool joins = (*cursor.next & COMMAND_HEAD_JOINS) != 0;
		struct command command;

		if (batch->command_count == BATCH_COMMANDS_MAX)
			return error_set(err, STATUS_INVALID,
			    "more than %u commands", BATCH_COMMANDS_MAX);
		cursor.next =
		    take_command(cursor.next, cursor.end, &command, &group_end);
		if (cursor.next == NULL)
			return error_set(err, STATUS_INVALID,
			    "command %" PRIu32 " is truncated or malformed",
			    batch->command_count);
		if (command_check(&command, err) != STATUS_OK)
			return error_wrap(
			    err, "command %" PRIu32, batch->command_count);
		count_command(batch, &command);
		features |= command_features(&command);
		if (UNLIKELY(joins)) {
			features |= JOIN_FEATURES;
			if (cursor.next == cursor.end)
				return error_set(err, STATUS_INVALID,
				    "the last transaction is not terminated");
		}
		batch->group_count += group_end;
		batch->command_count++;
	}
	if (features != batch->features)
		return error_set(err, STATUS_INVALID,
		    "the batch version does not match its commands");
	return check_counts(batch, group_end, err);
}

enum status
batch_decode_origin(
    struct slice bytes, struct batch_origin *out, struct error *err)
{
	struct batch batch = {0};
	enum status status = decode_header(bytes, &batch, err);

	*out = batch.origin;
	return status;
}

bool
batch_peek(struct slice bytes, struct command *out)
{
	struct batch batch = {0};
	struct error ignored;
	bool group_end;

	return decode_header(bytes, &batch, &ignored) == STATUS_OK &&
	    batch.commands.size > 0 &&
	    take_command(batch.commands.data, bytes.data + bytes.size, out,
		&group_end) != NULL;
}

uint32_t
batch_features(struct slice bytes)
{
	struct batch batch = {0};
	struct error ignored;

	(void)decode_header(bytes, &batch, &ignored);
	return batch.features;
}

void
batch_set_stamp(uint8_t *bytes, uint64_t stamp_ms)
{
	CHECK(stamp_ms <= STAMP_MS_MAX);
	u48_store(bytes + BATCH_OFFSET_STAMP, stamp_ms);
}

struct batch_cursor
batch_cursor_at_start(const struct batch *batch)
{
	return (struct batch_cursor){
	    batch->commands.data,
	    batch->commands.data + batch->commands.size,
	};
}

bool
batch_cursor_next(
    struct batch_cursor *cursor, struct command *out, bool *group_end)
{
	if (cursor->next == cursor->end)
		return false;
	cursor->next = take_command(cursor->next, cursor->end, out, group_end);
	return true;
}

uint32_t
batch_cursor_group_size(struct batch_cursor cursor)
{
	bool group_end = (*cursor.next & COMMAND_HEAD_GROUP_END) != 0;
	struct command command;
	uint32_t count = group_end;

	while (!group_end && batch_cursor_next(&cursor, &command, &group_end))
		count++;
	return count;
}

uint32_t
batch_cursor_transaction_size(struct batch_cursor cursor)
{
	struct command command;
	uint32_t count = 1;
	bool group_end;

	while ((*cursor.next & (COMMAND_HEAD_JOINS | COMMAND_HEAD_GROUP_END)) !=
	    COMMAND_HEAD_GROUP_END) {
		CHECK(batch_cursor_next(&cursor, &command, &group_end));
		count += group_end;
	}
	return count;
}

void
batch_builder_deinit(struct batch_builder *builder)
{
	buffer_deinit(&builder->buffer);
	*builder = (struct batch_builder){0};
}

void
batch_builder_reset(struct batch_builder *builder)
{
	struct buffer buffer = builder->buffer;

	buffer_clear(&buffer, BUILDER_KEEP_BYTES_MAX);
	*builder = (struct batch_builder){.buffer = buffer};
}

static void
count_added(struct batch_mark *end, const struct command *command)
{
	end->command_count++;
	end->range_count += command->op == COMMAND_DELETE_RANGE;
	end->copy_count += command_copies(command);
	end->features |= command_features(command);
	end->read_count += command_reads(command);
}

/* Room for any header is made with the first command, and filled last. */
static void
reserve_header(struct batch_builder *builder)
{
	if (builder->end.size > 0)
		return;
	(void)buffer_reserve(&builder->buffer, HEADER_ROOM_BYTES);
	buffer_commit(&builder->buffer, HEADER_ROOM_BYTES);
	builder->end.size = builder->group.size = HEADER_ROOM_BYTES;
}

static uint8_t *
put_bytes(uint8_t *place, struct slice bytes)
{
	if (bytes.size > 0)
		memcpy(place, bytes.data, bytes.size);
	return place + bytes.size;
}

static uint8_t *
put_number(uint8_t *place, uint64_t number)
{
	return place + varint_store(place, number);
}

static uint8_t *
put_command(uint8_t *place, const struct command *command)
{
	*place++ = (uint8_t)((command->op & COMMAND_HEAD_OP) |
	    (command->op > COMMAND_HEAD_OP ? COMMAND_HEAD_OP_HIGH : 0) |
	    (command->flags != 0 ? COMMAND_HEAD_FLAGS : 0) |
	    (command->database != 0 ? COMMAND_HEAD_DATABASE : 0));
	if (command->flags != 0) {
		u16_store(
		    place, (uint16_t)(command->flags >> COMMAND_FLAGS_SHIFT));
		place += COMMAND_FLAGS_BYTES;
	}
	if (command->database != 0)
		*place++ = command->database;
	place = put_number(place, command->key.size);
	if (command_is(command->op, COMMAND_HAS_VALUE))
		place = put_number(place, command->value.size);
	place = put_bytes(place, command->key);
	place = put_bytes(place, command->value);
	if ((command->flags & COMMAND_IF_SEQUENCE) != 0)
		place = put_number(place, command->sequence);
	if ((command->flags & EXPIRY) != 0)
		place = put_number(place, zigzag_encode(command->expiry_ms));
	if (command_is(command->op, COMMAND_HAS_DELTA))
		place = put_number(place, zigzag_encode(command->delta));
	if (command_is(command->op, COMMAND_HAS_SOURCE))
		*place++ = command->source_database;
	return place;
}

/* The room for a set of features counts only if the batch needs one. */
static bool
exceeds_size_limit(
    const struct batch_mark *end, const struct command *command, size_t size)
{
	return UNLIKELY(end->size + size > BATCH_BYTES_MAX) &&
	    (end->size + size > BATCH_BYTES_MAX + FEATURE_SET_BYTES ||
		features_version(end->features | command_features(command)) ==
		    FEATURE_SET_VERSION);
}

static inline __attribute__((always_inline)) bool
append_command(struct batch_builder *builder, const struct command *command)
{
	struct batch_mark *end = &builder->end;
	uint8_t *place;
	size_t size;

	reserve_header(builder);
	place = buffer_reserve(&builder->buffer,
	    command->key.size + command->value.size + COMMAND_MORE_BYTES_MAX);
	size = (size_t)(put_command(place, command) - place);
	if (exceeds_size_limit(end, command, size) ||
	    end->command_count == BATCH_COMMANDS_MAX ||
	    (command->op == COMMAND_DELETE_RANGE &&
		end->range_count == BATCH_RANGES_MAX))
		return false;
	buffer_commit(&builder->buffer, size);
	builder->last_offset = end->size;
	end->size += size;
	count_added(end, command);
	return true;
}

bool
batch_builder_add(struct batch_builder *builder, const struct command *command)
{
	struct command marked;
	struct error err;

	if (UNLIKELY(builder->flags != 0)) {
		marked = *command;
		marked.flags |= builder->flags;
		command = &marked;
	}
	CHECK(command_check(command, &err) == STATUS_OK);
	return append_command(builder, command);
}

bool
batch_builder_add_valid(
    struct batch_builder *builder, const struct command *command)
{
	return UNLIKELY(builder->flags != 0)
	    ? batch_builder_add(builder, command)
	    : append_command(builder, command);
}

void
batch_builder_end_group(struct batch_builder *builder)
{
	uint8_t *head =
	    builder->buffer.data + builder->buffer.start + builder->last_offset;

	CHECK(builder->end.command_count > builder->group.command_count);
	*head |= COMMAND_HEAD_GROUP_END;
	builder->end.group_count++;
	builder->group = builder->end;
}

/* Drops what is behind the mark. */
static void
cut(struct batch_builder *builder, const struct batch_mark *mark)
{
	builder->end = *mark;
	builder->group = builder->end;
	builder->buffer.end = builder->buffer.start + builder->end.size;
}

void
batch_builder_discard_group(struct batch_builder *builder)
{
	if (builder->end.command_count > builder->group.command_count)
		cut(builder, &builder->group);
}

struct batch_mark
batch_builder_mark(const struct batch_builder *builder)
{
	CHECK(builder->end.command_count == builder->group.command_count);
	return builder->end;
}

void
batch_builder_rewind(
    struct batch_builder *builder, const struct batch_mark *mark)
{
	cut(builder, mark);
}

bool
batch_builder_join(struct batch_builder *builder, const struct batch_mark *mark)
{
	struct batch_cursor cursor = batch_builder_since(builder, mark);
	uint32_t left = builder->end.group_count - mark->group_count;
	struct command command;
	bool group_end;

	if (left < 2)
		return true;
	if (builder->end.size > BATCH_BYTES_MAX)
		return false;
	while (left > 1) {
		size_t head = (size_t)(cursor.next - builder->buffer.data);

		CHECK(batch_cursor_next(&cursor, &command, &group_end));
		if (group_end)
			builder->buffer.data[head] |= COMMAND_HEAD_JOINS;
		left -= group_end;
	}
	builder->end.features |= JOIN_FEATURES;
	builder->group = builder->end;
	return true;
}

struct batch_cursor
batch_builder_since(
    const struct batch_builder *builder, const struct batch_mark *mark)
{
	struct slice bytes = buffer_slice(&builder->buffer);
	size_t start = mark->size > 0 ? mark->size : HEADER_ROOM_BYTES;

	if (bytes.size == 0)
		return (struct batch_cursor){0};
	return (struct batch_cursor){
	    bytes.data + start, bytes.data + builder->group.size};
}

void
batch_builder_add_groups(struct batch_builder *builder,
    const struct batch *batch, uint32_t first, uint32_t end)
{
	struct batch_cursor cursor = batch_cursor_at_start(batch);
	const uint8_t *start = cursor.next;
	struct command command;
	bool group_end;

	CHECK(first < end && end <= batch->group_count);
	reserve_header(builder);
	for (uint32_t group = 0; group < end; group += group_end) {
		const uint8_t *head = cursor.next;

		CHECK(batch_cursor_next(&cursor, &command, &group_end));
		if (group < first) {
			start = cursor.next;
			continue;
		}
		count_added(&builder->end, &command);
		if ((*head & COMMAND_HEAD_JOINS) != 0)
			builder->end.features |= JOIN_FEATURES;
	}
	buffer_append(&builder->buffer, start, (size_t)(cursor.next - start));
	builder->end.size = buffer_size(&builder->buffer);
	builder->end.group_count += end - first;
	builder->group = builder->end;
}

/* Returns its bytes. */
static size_t
put_header(uint8_t header[HEADER_ROOM_BYTES], uint32_t features,
    const struct batch_origin *origin, uint64_t stamp_ms)
{
	unsigned version = features_version(features);
	enum batch_kind kind = kind_of(origin);
	uint8_t *end = header + BATCH_OFFSET_WRITER;
	uint64_t before = 0;

	batch_set_stamp(header, stamp_ms);
	if (kind != BATCH_TICK)
		end = put_bytes(end, slice_of(origin->writer, WRITER_ID_BYTES));
	if (kind == BATCH_WRITES) {
		end = put_number(end, origin->number);
		before = origin->number - 1 - origin->answered;
	}
	if (UNLIKELY(version == FEATURE_SET_VERSION)) {
		u32_store(end, features);
		end += sizeof(features);
	}
	header[BATCH_OFFSET_HEAD] =
	    (uint8_t)(version | (unsigned)kind << BATCH_HEAD_KIND_SHIFT |
		before << BATCH_HEAD_BEFORE_SHIFT);
	return (size_t)(end - header);
}

struct slice
batch_builder_finish(struct batch_builder *builder,
    const struct batch_origin *origin, uint64_t stamp_ms)
{
	uint8_t header[HEADER_ROOM_BYTES];
	size_t size;

	CHECK(builder->end.command_count == builder->group.command_count);
	CHECK(origin_is_valid(origin));
	CHECK((builder->end.group_count > 0) ==
	    (kind_of(origin) == BATCH_WRITES));
	reserve_header(builder);
	/* It ends where the commands begin. */
	size = put_header(header, builder->end.features, origin, stamp_ms);
	builder->start = HEADER_ROOM_BYTES - size;
	memcpy(builder->buffer.data + builder->buffer.start + builder->start,
	    header, size);
	return batch_builder_bytes(builder);
}

struct slice
batch_builder_bytes(const struct batch_builder *builder)
{
	struct slice bytes = buffer_slice(&builder->buffer);

	return slice_of(
	    bytes.data + builder->start, bytes.size - builder->start);
}

size_t
batch_builder_commands_bytes(const struct batch_builder *builder)
{
	return builder->end.size == 0 ? 0
				      : builder->end.size - HEADER_ROOM_BYTES;
}
