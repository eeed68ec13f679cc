#include "frontend/redis/commands/hashes/resp_field_options.h"

#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/os/clock.h"
#include "frontend/redis/commands/resp_handlers.h"

/* The latest deadline that Redis accepts for a field. */
#define DEADLINE_MS_MAX (((int64_t)1 << 46) - 1)

#define ERROR_UNKNOWN "ERR unknown argument: %.*s"
#define ERROR_REPEATED "ERR FIELDS keyword specified multiple times"
#define SHOWN_BYTES_MAX 128u

/* The ways to give a time: a command, and an option of HGETEX and HSETEX. */
static const struct time_form {
	const char *command;
	const char *option;
	int64_t unit_ms;
	uint8_t flag;
} time_forms[] = {
    {"hexpire", "ex", 1000, FIELD_RELATIVE},
    {"hpexpire", "px", 1, FIELD_RELATIVE},
    {"hexpireat", "exat", 1000, FIELD_ABSOLUTE},
    {"hpexpireat", "pxat", 1, FIELD_ABSOLUTE},
};

#define TIME_FORM_COUNT (sizeof(time_forms) / sizeof(time_forms[0]))

static bool
parse_time(struct resp_call *call, uint32_t index, const struct time_form *form,
    struct field_change *out)
{
	int64_t limit_ms = DEADLINE_MS_MAX;
	int64_t time;

	if (!resp_take_integer(call, index, &time))
		return false;
	if (time < 0)
		return resp_reject(
		    call, "ERR invalid expire time, must be >= 0");
	if (form->flag == FIELD_RELATIVE)
		limit_ms -= (int64_t)clock_wall_ms(&clock_system);
	if (time > limit_ms / form->unit_ms)
		return resp_reject(call,
		    "ERR invalid expire time in '%s' command",
		    call->command->name);
	out->flags |= form->flag;
	out->time_ms = (uint64_t)(time * form->unit_ms);
	return true;
}

static bool
reject_unknown(struct resp_call *call, struct slice word)
{
	return resp_reject(
	    call, ERROR_UNKNOWN, TEXT_SHOWN(word, SHOWN_BYTES_MAX));
}

/*
 * Parses the count that follows FIELDS at *index, and moves *index to the last
 * argument of the fields, each of which has `step` arguments.
 */
static bool
parse_fields(struct resp_call *call, uint32_t *index, uint32_t step,
    const char *count_error, struct field_options *out)
{
	int64_t count;

	out->first = *index + 2;
	if (out->first > call->count)
		return resp_refuse_count(call) != ANSWER_REPLIED;
	if (!decimal_parse(call->arguments[*index + 1], &count) || count < 1)
		return resp_reject(call, "%s", count_error);
	if (count > (call->count - out->first) / step)
		return resp_reject(call, "ERR wrong number of arguments");
	out->count = (uint32_t)count;
	*index = out->first + out->count * step - 1;
	return true;
}

bool
resp_parse_field_list(struct resp_call *call, struct field_options *out)
{
	int64_t count;

	if (!resp_is_word(call->arguments[2], "fields"))
		return resp_reject(call,
		    "ERR Mandatory argument FIELDS is missing or not at the "
		    "right position");
	if (!decimal_parse(call->arguments[3], &count) || count < 1)
		return resp_reject(
		    call, "ERR Number of fields must be a positive integer");
	out->first = 4;
	out->count = call->count - out->first;
	return count == out->count ||
	    resp_reject(call,
		"ERR The `numfields` parameter must match the number of "
		"arguments");
}

static uint8_t
condition_of(struct slice word)
{
	if (resp_is_word(word, "nx"))
		return FIELD_IF_NONE;
	if (resp_is_word(word, "xx"))
		return FIELD_IF_SOME;
	if (resp_is_word(word, "gt"))
		return FIELD_IF_GREATER;
	return resp_is_word(word, "lt") ? FIELD_IF_LESS : 0;
}

bool
resp_parse_hexpire(struct resp_call *call, struct field_options *out)
{
	const struct time_form *form = time_forms;
	uint8_t conditions = 0;

	while (!resp_is_called(call, form->command))
		form++;
	if (!parse_time(call, 2, form, &out->change))
		return false;
	for (uint32_t i = 3; i < call->count; i++) {
		struct slice word = call->arguments[i];

		conditions |= condition_of(word);
		if (condition_of(word) != 0)
			continue;
		if (!resp_is_word(word, "fields"))
			return reject_unknown(call, word);
		if (out->first != 0)
			return resp_reject(call, ERROR_REPEATED);
		if (i + 2 >= call->count)
			return resp_reject(call,
			    "ERR FIELDS requires at least numfields and one "
			    "field argument");
		if (!parse_fields(call, &i, 1,
			"ERR Parameter `numFields` should be greater than 0",
			out))
			return false;
	}
	if (out->first == 0)
		return resp_reject(call, "ERR missing FIELDS argument");
	out->change.flags |= conditions;
	return __builtin_popcount(conditions) <= 1 ||
	    resp_reject(call, "ERR Multiple condition flags specified");
}

/* Parses FNX or FXX; *is_known is false for any other word. */
static bool
parse_requirement(struct resp_call *call, struct slice word, bool *is_known,
    struct field_options *out)
{
	bool is_fnx = resp_is_word(word, "fnx");

	*is_known = is_fnx || resp_is_word(word, "fxx");
	if (!*is_known)
		return true;
	if (out->requirement != 0)
		return resp_reject(call,
		    "ERR Only one of FXX or FNX arguments can be specified");
	out->requirement = is_fnx ? FIELD_IF_NONE : FIELD_IF_SOME;
	return true;
}

/* Parses the option at *index that says what becomes of the deadlines. */
static bool
parse_choice(struct resp_call *call, uint32_t *index, bool *has_choice,
    struct field_change *out)
{
	bool sets = out->op == ELEMENTS_SET_FIELDS;
	struct slice word = call->arguments[*index];
	size_t i = 0;

	while (i < TIME_FORM_COUNT && !resp_is_word(word, time_forms[i].option))
		i++;
	if (i == TIME_FORM_COUNT &&
	    !resp_is_word(word, sets ? "keepttl" : "persist"))
		return reject_unknown(call, word);
	if (*has_choice)
		return resp_reject(call,
		    "ERR Only one of EX, PX, EXAT, PXAT or %s arguments can be "
		    "specified",
		    sets ? "KEEPTTL" : "PERSIST");
	*has_choice = true;
	if (i == TIME_FORM_COUNT) {
		out->flags = sets ? 0 : FIELD_PERSIST;
		return true;
	}
	if (++*index == call->count)
		return resp_reject(call, "ERR missing expire time");
	return parse_time(call, *index, &time_forms[i], out);
}

bool
resp_parse_hgetex(struct resp_call *call, struct field_options *out)
{
	bool sets = out->change.op == ELEMENTS_SET_FIELDS;
	bool has_choice = false;

	for (uint32_t i = 2; i < call->count; i++) {
		struct slice word = call->arguments[i];
		bool is_known = resp_is_word(word, "fields");

		if (is_known && out->first != 0)
			return resp_reject(call, ERROR_REPEATED);
		if (is_known &&
		    !parse_fields(call, &i, sets ? 2 : 1,
			"ERR invalid number of fields", out))
			return false;
		if (!is_known && sets &&
		    !parse_requirement(call, word, &is_known, out))
			return false;
		if (!is_known &&
		    !parse_choice(call, &i, &has_choice, &out->change))
			return false;
	}
	/* Without an option, HSETEX removes the deadlines, as HSET does. */
	if (sets && !has_choice)
		out->change.flags = FIELD_PERSIST;
	return out->first != 0 ||
	    resp_reject(call, "ERR missing FIELDS argument");
}
