#include "frontend/redis/admin/resp_config_store.h"

#include <ctype.h>

#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/engine/command/bit_field.h"
#include "common/engine/command/system_keys.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/stored_parameters.h"
#include "common/protocols/resp/resp_writer.h"

/* The new values; those that are not given stay as they are. */
struct parameters {
	bool has_classes;
	bool has_bytes;
	bool has_policy;
	unsigned classes;
	struct size_limit limit;
};

bool
resp_config_parse_memory(struct slice text, uint64_t *out)
{
	static const struct {
		const char *name;
		uint64_t bytes;
	} units[] = {{"", 1}, {"b", 1}, {"k", 1000}, {"kb", 1u << 10},
	    {"m", 1000000}, {"mb", 1u << 20}, {"g", 1000000000},
	    {"gb", 1u << 30}};
	uint64_t number = 0;
	size_t digits = 0;

	for (; digits < text.size && isdigit(text.data[digits]); digits++) {
		number = number * 10 + (uint64_t)(text.data[digits] - '0');
		if (number > SIZE_LIMIT_BYTES_MAX)
			return false;
	}
	for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++) {
		if (!resp_is_word(text_behind(text, digits), units[i].name))
			continue;
		*out = number * units[i].bytes;
		return digits > 0 &&
		    number <= SIZE_LIMIT_BYTES_MAX / units[i].bytes;
	}
	return false;
}

static bool
refuse_value(struct resp_call *call, const char *name, const char *reason)
{
	resp_write_error(call->out,
	    "ERR CONFIG SET failed (possibly related to argument '%s') - %s",
	    name, reason);
	return false;
}

/* Returns false after it has written the error. */
static bool
parse_parameter(struct resp_call *call, uint32_t index, struct parameters *out)
{
	struct slice name = call->arguments[index];
	struct slice value = call->arguments[index + 1];

	if (resp_is_word(name, MAXMEMORY_NAME)) {
		out->has_bytes = true;
		return resp_config_parse_memory(value, &out->limit.bytes) ||
		    refuse_value(call, MAXMEMORY_NAME,
			"argument must be a memory value");
	}
	if (resp_is_word(name, MAXMEMORY_POLICY_NAME)) {
		out->has_policy = true;
		return eviction_policy_find(value, &out->limit.policy) ||
		    refuse_value(call, MAXMEMORY_POLICY_NAME,
			"argument(s) must be one of the "
			"following: " EVICTION_POLICY_NAMES);
	}
	out->has_classes = true;
	return event_classes_parse(value, &out->classes) ||
	    refuse_value(call, EVENT_CLASSES_KEY,
		"Invalid event class character. Use 'Ag$lshzxeKEtmdn'.");
}

static bool
add_write(struct batch_builder *batch, enum command_op op, const char *key,
    struct slice value)
{
	const struct command command = {.op = op,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(key),
	    .value = value};

	return batch_builder_add(batch, &command);
}

/* Writes the parameter, and before it EXPIRIES_ENABLED_KEY. */
static bool
add_classes(struct batch_builder *batch, unsigned classes)
{
	const struct bit_field bit = {
	    .op = BIT_FIELD_SET, .width = 1, .number = 1};
	bool sends_expired = event_classes_send(classes, EVENT_CLASS_EXPIRED);
	char text[EVENT_CLASSES_BYTES];
	struct buffer bits = {0};
	bool has_room;

	/* Setting a bit that is already set keeps the entry's sequence. */
	if (sends_expired)
		bit_field_append(&bits, &bit);
	event_classes_format(classes, text);
	has_room =
	    add_write(batch, sends_expired ? COMMAND_BITS : COMMAND_DELETE,
		EXPIRIES_ENABLED_KEY, buffer_slice(&bits)) &&
	    add_write(
		batch, COMMAND_PUT, EVENT_CLASSES_KEY, slice_of_string(text));
	buffer_deinit(&bits);
	return has_room;
}

static bool
add_parameters(struct batch_builder *batch, const struct parameters *given)
{
	char digits[DECIMAL_BYTES_MAX];
	struct slice bytes = slice_of(
	    digits, decimal_format((int64_t)given->limit.bytes, digits));

	return (!given->has_classes || add_classes(batch, given->classes)) &&
	    (!given->has_bytes ||
		add_write(batch, COMMAND_PUT, LIMIT_KEY_PREFIX MAXMEMORY_NAME,
		    bytes)) &&
	    (!given->has_policy ||
		add_write(batch, COMMAND_PUT,
		    LIMIT_KEY_PREFIX MAXMEMORY_POLICY_NAME,
		    eviction_policy_name(given->limit.policy)));
}

enum answer
resp_config_store(struct resp_call *call)
{
	struct parameters parameters = {0};

	for (uint32_t i = 2; i < call->count; i += 2)
		if (!parse_parameter(call, i, &parameters))
			return ANSWER_REPLIED;
	if (call->batch == NULL)
		return ANSWER_WRITES;
	return resp_queued(call, add_parameters(call->batch, &parameters));
}
