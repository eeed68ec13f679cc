#include "common/engine/command/command.h"

#include <inttypes.h>
#include <stdbool.h>

#include "common/base/arithmetic.h"
#include "common/codec/extended.h"
#include "common/codec/integer.h"
#include "common/engine/command/batch_format.h"
#include "common/engine/command/bit_field.h"
#include "common/base/limits.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/types/element_limit.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/key_query.h"
#include "common/engine/types/ordered_change.h"

#define CONDITIONS \
	(COMMAND_IF_ABSENT | COMMAND_IF_PRESENT | COMMAND_IF_SEQUENCE)
#define COMMON (CONDITIONS | COMMAND_IF_CHECKED)
#define EXPIRY (COMMAND_EXPIRY_RELATIVE | COMMAND_EXPIRY_ABSOLUTE)
#define DEADLINE_CHOICE (COMMAND_KEEP_DEADLINE | EXPIRY)
#define DEADLINE_CONDITIONS                                \
	(COMMAND_EXPIRE_IF_NONE | COMMAND_EXPIRE_IF_SOME | \
	    COMMAND_EXPIRE_IF_GREATER | COMMAND_EXPIRE_IF_LESS)

#define HAS_VALUE COMMAND_HAS_VALUE
#define HAS_DELTA COMMAND_HAS_DELTA
#define HAS_KEYS COMMAND_HAS_KEYS
#define HAS_SOURCE COMMAND_HAS_SOURCE
#define READS COMMAND_READS
#define COPIES COMMAND_COPIES
#define ADDS COMMAND_ADDS
#define NEWER COMMAND_NEWER
#define TYPED COMMAND_TYPED
#define PUTS COMMAND_PUTS
#define EDITS                                                    \
	(HAS_VALUE | HAS_DELTA | READS | COPIES | ADDS | NEWER | \
	    COMMAND_CHANGES)

const uint16_t command_traits[16] = {
#define OPERATION(name, number, flags, traits, ...) [number] = (traits),
#include "common/engine/command/operations.def"
};

/* The flags that each operation may have. */
static const uint32_t flags_allowed[] = {
#define OPERATION(name, number, flags, ...) [number] = (flags),
#include "common/engine/command/operations.def"
};

static const char *const words[] = {
#define OPERATION(name, number, flags, traits, word, ...) [number] = (word),
#include "common/engine/command/operations.def"
};

const char *
command_word(enum command_op op)
{
	return words[op];
}

static bool flags_fit(enum command_op op, uint32_t flags);
static enum status
check_sizes(const struct command *command, struct error *err);
static enum status check_edit(const struct command *command, struct error *err);

/* The most frequent command, which needs only a few of the checks. */
static inline bool
is_valid_plain_put(const struct command *command)
{
	return command->op == COMMAND_PUT &&
	    (command->flags | command->source_database | command->sequence |
		(uint64_t)(command->expiry_ms | command->delta)) == 0 &&
	    command->key.size - 1 < KEY_BYTES_MAX &&
	    command->value.size <= VALUE_BYTES_MAX;
}

static __attribute__((noinline)) enum status
check_any(const struct command *command, struct error *err)
{
	uint32_t flags = command->flags;

	if ((unsigned)command->op > COMMAND_EXTENSION ||
	    command_traits[command->op] == 0)
		return error_set(err, STATUS_INVALID, "unknown operation %d",
		    (int)command->op);
	if (flags != 0 && !flags_fit(command->op, flags))
		return error_set(err, STATUS_INVALID,
		    "flags 0x%" PRIx32 " are invalid for operation %d", flags,
		    (int)command->op);
	if (((flags & COMMAND_IF_SEQUENCE) == 0 && command->sequence != 0) ||
	    ((flags & EXPIRY) == 0 && command->expiry_ms != 0) ||
	    (!command_is(command->op, COMMAND_HAS_DELTA) &&
		command->delta != 0))
		return error_set(err, STATUS_INVALID,
		    "operation %d has an unexpected numeric argument",
		    (int)command->op);
	if (command->source_database != 0 &&
	    !command_is(command->op, COMMAND_HAS_SOURCE))
		return error_set(err, STATUS_INVALID,
		    "operation %d does not take a source database",
		    (int)command->op);
	if (command->op == COMMAND_EXPIRE && (flags & EXPIRY) == 0)
		return error_set(
		    err, STATUS_INVALID, "EXPIRE without an expiry time");
	return check_sizes(command, err);
}

enum status
command_check(const struct command *command, struct error *err)
{
	return is_valid_plain_put(command) ? STATUS_OK
					   : check_any(command, err);
}

static bool
at_most_one(uint32_t flags)
{
	return (flags & (flags - 1)) == 0;
}

static bool
flags_fit(enum command_op op, uint32_t flags)
{
	uint32_t greater_less =
	    COMMAND_EXPIRE_IF_GREATER | COMMAND_EXPIRE_IF_LESS;

	if ((flags & ~flags_allowed[op]) != 0)
		return false;
	if ((flags & COMMAND_EXPIRE_IF_NONE) != 0 &&
	    (flags & DEADLINE_CONDITIONS) != COMMAND_EXPIRE_IF_NONE)
		return false;
	return at_most_one(flags & CONDITIONS) &&
	    at_most_one(flags & DEADLINE_CHOICE) &&
	    at_most_one(flags & greater_less);
}

/* A foreign key must abort a transaction, whose groups are joined. */
static uint32_t
slots_features(const struct command *command)
{
	struct slice value = command->value;
	uint32_t imported = 0;

	if (command_imports(command))
		(void)u32_take(&value, &imported);
	/* This step is newer than the feature SHARDS. */
	if (command->delta == SLOTS_CLONE)
		imported = FEATURE_APPLY_V3;
	return imported | FEATURE_SPACES | FEATURE_APPLY_V2 | FEATURE_SHARDS;
}

static enum status
check_slots(const struct command *command, struct error *err)
{
	if (command->database != SYSTEM_DATABASE ||
	    !slice_equal(command->key, slice_of_string(SLOTS_KEY)) ||
	    command->delta < SLOTS_ASSIGN || command->delta > SLOTS_CLONE)
		return error_set(err, STATUS_INVALID,
		    "SLOTS has the wrong key, or an unknown step");
	return features_check_listed(slots_features(command), err);
}

static enum status
check_extension(const struct command *command, struct error *err)
{
	if (command->delta != EXTENSION_PUT_SAME_TYPE &&
	    command->delta != EXTENSION_PUT_ANY_TYPE)
		return error_set(err, STATUS_INVALID,
		    "unknown extension %" PRId64, command->delta);
	if (command->value.size == 0 ||
	    features_of_type(command_put_type(command)) == 0)
		return error_set(err, STATUS_INVALID,
		    "the value does not begin with a known opaque type");
	return STATUS_OK;
}

static enum status
check_query(const struct command *command, struct error *err)
{
	struct key_query query;

	if ((command->flags & ~(uint32_t)COMMAND_IF_CHECKED) != 0 ||
	    command->database >= SYSTEM_DATABASE ||
	    !key_query_decode(command->value, &query))
		return error_set(err, STATUS_INVALID, "a malformed query");
	return STATUS_OK;
}

static enum status
check_sizes(const struct command *command, struct error *err)
{
	bool is_range = command->op == COMMAND_DELETE_RANGE;
	bool has_second_key = is_range || command->op == COMMAND_COPY;
	bool changes = command_is(command->op, COMMAND_CHANGES);
	bool is_slots = command->op == COMMAND_SLOTS;
	bool has_value = command_is(command->op, COMMAND_PUTS) || changes;
	size_t value_bytes_max = has_value ? VALUE_BYTES_MAX
	    : is_slots                     ? SLOTS_VALUE_BYTES_MAX
	    : has_second_key               ? KEY_BYTES_MAX
	    : command_is_query(command)    ? KEY_QUERY_BYTES_MAX
					   : 0;

	if (command->key.size > KEY_BYTES_MAX)
		return error_set(err, STATUS_INVALID,
		    "a key of %zu bytes, more than %u", command->key.size,
		    KEY_BYTES_MAX);
	if ((command->key.size == 0 && !is_range) ||
	    (command->value.size == 0 && command->op == COMMAND_COPY))
		return error_set(err, STATUS_INVALID, "an empty key");
	if (command->value.size > value_bytes_max)
		return error_set(err, STATUS_INVALID,
		    "a value of %zu bytes, more than %zu", command->value.size,
		    value_bytes_max);
	if (is_range && command->value.size > 0 &&
	    slice_compare(command->key, command->value) >= 0)
		return error_set(err, STATUS_INVALID, "an empty range");
	if (is_slots)
		return check_slots(command, err);
	if (command->op == COMMAND_EXTENSION)
		return check_extension(command, err);
	if (command_is_query(command))
		return check_query(command, err);
	return changes ? check_edit(command, err) : STATUS_OK;
}

static bool
fields_are_valid(struct slice list)
{
	struct bit_field field;

	while (list.size > 0)
		if (!bit_field_take(&list, &field))
			return false;
	return true;
}

static bool
keys_are_valid(struct slice list, int64_t combination)
{
	struct slice key;
	size_t count = 0;

	for (; list.size > 0; count++)
		if (!command_list_take(&list, &key))
			return false;
	return count > 0 && combination >= COMBINE_AND &&
	    combination <= COMBINE_NOT &&
	    (count == 1 || combination != COMBINE_NOT);
}

bool
command_is_on_functions(const struct command *command)
{
	return command->database == SYSTEM_DATABASE &&
	    !command_is(command->op, COMMAND_HAS_KEYS) &&
	    slice_starts_with(
		command->key, slice_of_string(FUNCTION_CATALOG_KEY));
}

struct command
command_enable_chunks(void)
{
	return (struct command){.op = COMMAND_OVERWRITE,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(CHUNKED_STRINGS_KEY)};
}

struct command
command_enable_apply_v2(void)
{
	return (struct command){.op = COMMAND_OVERWRITE,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(APPLY_V2_KEY)};
}

struct command
command_enable_apply_v3(void)
{
	return (struct command){.op = COMMAND_OVERWRITE,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(APPLY_V3_KEY)};
}

struct command
command_enable_apply_v4(void)
{
	return (struct command){.op = COMMAND_OVERWRITE,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(APPLY_V4_KEY)};
}

struct command
command_enable_apply_v5(void)
{
	return (struct command){.op = COMMAND_OVERWRITE,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(APPLY_V5_KEY)};
}

static bool
is_same_switch(const struct command *command, struct command enable)
{
	return command->op == enable.op &&
	    slice_equal(command->key, enable.key);
}

static uint32_t
catalog_features(const struct command *put)
{
	const size_t kind_offset = strlen(INDEX_KEY_PREFIX) + 1;
	/* The value of an alias is a name, which may begin with any byte. */
	bool is_definition = put->key.size > kind_offset &&
	    put->key.data[kind_offset] == INDEX_KEY_KIND && put->value.size > 0;

	return is_definition && put->value.data[0] == INDEX_DEFINITION_V2
	    ? FEATURE_SEARCH | FEATURE_SEARCH_V2
	    : FEATURE_SEARCH;
}

uint32_t
command_system_features(const struct command *command)
{
	if (command->op == COMMAND_PUT && command_is_on_functions(command))
		return FEATURE_SPACES | FEATURE_FUNCTIONS;
	if (command->op == COMMAND_PUT &&
	    slice_starts_with(command->key, slice_of_string(INDEX_KEY_PREFIX)))
		return FEATURE_SPACES | catalog_features(command);
	/* Chunks are collected like the elements of large collections. */
	if (is_same_switch(command, command_enable_chunks()))
		return FEATURES_NUMBERED | FEATURE_CHUNKED_STRINGS;
	if (is_same_switch(command, command_enable_apply_v2()))
		return FEATURE_SPACES | FEATURE_APPLY_V2;
	if (is_same_switch(command, command_enable_apply_v3()))
		return FEATURE_SPACES | FEATURE_APPLY_V2 | FEATURE_APPLY_V3;
	if (is_same_switch(command, command_enable_apply_v4()))
		return FEATURE_SPACES | FEATURE_APPLY_V2 | FEATURE_APPLY_V3 |
		    FEATURE_APPLY_V4;
	if (is_same_switch(command, command_enable_apply_v5()) ||
	    (command->op == COMMAND_OVERWRITE &&
		slice_starts_with(
		    command->key, slice_of_string(JUMP_KEY_PREFIX))))
		return FEATURES_APPLY_V5;
	if (command->op == COMMAND_SLOTS)
		return slots_features(command);
	return FEATURE_SPACES;
}

_Static_assert(
    ELEMENTS_APPLY_V4 >> ELEMENTS_RULES_BITS << NUMBERED_FEATURE_COUNT ==
	(FEATURE_APPLY_V2 | FEATURE_APPLY_V3 | FEATURE_APPLY_V4),
    "the bits of elements_rules() are those of features.def");

_Static_assert(ELEMENTS_RULES_MAX == 3 &&
	ELEMENTS_GROUPS >> ELEMENTS_RULES_BITS ==
	    FEATURE_GROUPS >> NUMBERED_FEATURE_COUNT &&
	ELEMENTS_FIELD_EXPIRY >> ELEMENTS_RULES_BITS ==
	    FEATURE_FIELD_EXPIRY >> NUMBERED_FEATURE_COUNT,
    "a change to collections needs a feature: features_of_delta()");

/* Whether the list of an ELEMENTS makes sense by the rules that it asks for. */
static bool
list_is_valid(const struct command *command)
{
	struct collection collection;

	return elements_mutation_op(command->value) == ELEMENTS_COLLECT
	    ? command->delta > ELEMENTS_RULES &&
		elements_collection(command->value, &collection)
	    : (elements_check(command->value) ||
		  (elements_are_internal(command->value) &&
		      field_change_is_valid(command->value))) &&
		command->delta >= (int64_t)elements_rules(command->value);
}

/* Whether what changes a value says what. */
static enum status
check_edit(const struct command *command, struct error *err)
{
	struct slice value = command->value;
	struct extended number;
	bool is_valid;

	if (command->op == COMMAND_OVERWRITE)
		is_valid = command->delta >= COMMAND_AT_END &&
		    command->delta <= (int64_t)(VALUE_BYTES_MAX - value.size);
	else if (command->op == COMMAND_COMBINE)
		is_valid = keys_are_valid(value, command->delta);
	else if (command->op == COMMAND_BITS)
		is_valid = value.size > 0 && command->delta == 0 &&
		    fields_are_valid(value);
	else if (command->op == COMMAND_ELEMENTS)
		is_valid = command->delta > 0 &&
		    (command->delta <= ELEMENTS_RULES_MAX ||
			command->delta == elements_rules(value)) &&
		    list_is_valid(command) &&
		    ((command->flags & EXPIRY) == 0 ||
			elements_mutation_op(value) == ELEMENTS_REPLACE);
	else
		is_valid =
		    command->delta == 0 && extended_parse(value, &number);
	return is_valid
	    ? STATUS_OK
	    : error_set(err, STATUS_INVALID,
		  "operation %d has a malformed argument", (int)command->op);
}

bool
command_list_take(struct slice *list, struct slice *key)
{
	uint64_t size;

	return list->size > 0 && varint_take(list, &size) && size > 0 &&
	    size <= KEY_BYTES_MAX && bytes_take(list, (size_t)size, key);
}

size_t
command_result_bytes(const struct command *command, size_t old_bytes)
{
	struct slice list = command->value;
	struct bit_field field;

	switch (command->op) {
	case COMMAND_OVERWRITE:
		return command->delta == COMMAND_AT_END
		    ? old_bytes + list.size
		    : u64_max(old_bytes, (size_t)command->delta + list.size);
	case COMMAND_BITS:
		while (bit_field_take(&list, &field))
			old_bytes = u64_max(old_bytes, bit_field_end(&field));
		return old_bytes;
	case COMMAND_ADD:
		return EXTENDED_BYTES_MAX;
	case COMMAND_COMBINE:
		return old_bytes;
	case COMMAND_ELEMENTS:
		return elements_result_bytes_max(list, old_bytes);
	default:
		return 0;
	}
}

bool
command_adds(const struct command *command, uint64_t now_ms)
{
	bool is_deadline = (command->flags & COMMAND_EXPIRY_ABSOLUTE) != 0;

	if (!command_is(command->op, COMMAND_ADDS))
		return command_imports(command);
	if (command->op == COMMAND_ELEMENTS)
		return elements_add_bytes(command->value);
	/* A deadline that is past deletes. */
	if (command->op == COMMAND_PUT)
		return command->value.size > 0 || !is_deadline ||
		    command->expiry_ms > (int64_t)now_ms;
	return command->op != COMMAND_EXPIRE ||
	    command->expiry_ms > (is_deadline ? (int64_t)now_ms : 0);
}

size_t
command_size(const struct command *command)
{
	size_t size = 1 + varint_size(command->key.size) + command->key.size +
	    command->value.size;

	if (command->flags != 0)
		size += COMMAND_FLAGS_BYTES;
	if (command->database != 0)
		size++;
	if (command_is(command->op, COMMAND_HAS_VALUE))
		size += varint_size(command->value.size);
	if ((command->flags & COMMAND_IF_SEQUENCE) != 0)
		size += varint_size(command->sequence);
	if ((command->flags & EXPIRY) != 0)
		size += varint_size(zigzag_encode(command->expiry_ms));
	if (command_is(command->op, COMMAND_HAS_DELTA))
		size += varint_size(zigzag_encode(command->delta));
	if (command_is(command->op, COMMAND_HAS_SOURCE))
		size++;
	return size;
}
