#include "kvctl/migrate/target/deadline.h"

#include "common/base/word.h"
#include "common/protocols/rdb/resp_dump.h"

/* How a number says when something ends. */
struct unit {
	const char *word;
	uint64_t ms;
	bool is_moment; /* else a time to live */
};

static const struct unit seconds = {"EX", 1000, false};
static const struct unit milliseconds = {"PX", 1, false};
static const struct unit unix_seconds = {"EXAT", 1000, true};
static const struct unit unix_milliseconds = {"PXAT", 1, true};

static const struct unit *
find_option(struct slice word)
{
	static const struct unit *const units[] = {
	    &seconds, &milliseconds, &unix_seconds, &unix_milliseconds};

	for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++)
		if (slice_is_word(word, units[i]->word))
			return units[i];
	return NULL;
}

/* Replaces a time with the held deadline, unless it is not a number. */
static void
hold_time(struct timed_command *command, size_t at, const struct unit *unit,
    bool is_field)
{
	int64_t number;
	uint64_t ms;

	if (!decimal_parse(command->words[at], &number))
		return;
	/* One in the past ends the key at the source, too. */
	if (number < 0)
		number = 0;
	ms = (uint64_t)number > DEADLINE_HOLD_MS / unit->ms
	    ? DEADLINE_HOLD_MS
	    : (uint64_t)number * unit->ms;
	if (!unit->is_moment)
		ms += command->received_ms;
	if (is_field)
		ms = (ms < FIELD_HOLD_MS ? ms : FIELD_HOLD_MS - 1) +
		    FIELD_HOLD_MS;
	else
		ms = deadline_of(ms, command->horizon_ms);
	command->holds_fields |= is_field;
	command->words[at] = slice_of(
	    command->number, decimal_format((int64_t)ms, command->number));
}

/* Returns the last word of a list whose count is at `at`. */
static size_t
end_of_list(const struct timed_command *command, size_t at, size_t step)
{
	int64_t count;

	return decimal_parse(command->words[at], &count) && count >= 0 &&
		(uint64_t)count < command->count
	    ? at + (size_t)count * step
	    : command->count;
}

/*
 * Holds the time of an option such as EX, which is at `first` or later. FIELDS
 * may precede it, with `field_step` words for each field. That is 0 for the
 * time of a key.
 */
static void
hold_option(struct timed_command *command, size_t first, size_t field_step)
{
	for (size_t i = first; i + 1 < command->count; i++) {
		const struct unit *unit = find_option(command->words[i]);

		if (unit != NULL) {
			command->words[i] = slice_of_string("PXAT");
			hold_time(command, i + 1, unit, field_step > 0);
			return;
		}
		if (slice_is_word(command->words[i], "FIELDS"))
			i = end_of_list(command, i + 1, field_step);
	}
}

static void
hold_hexpire(struct timed_command *command, const struct unit *unit)
{
	command->words[0] = slice_of_string("HPEXPIREAT");
	hold_time(command, 2, unit, true);
}

static void
hold_expire(struct timed_command *command, const struct unit *unit)
{
	command->words[0] = slice_of_string("PEXPIREAT");
	/* A condition held at the source, and may not for the held. */
	command->count = 3;
	hold_time(command, 2, unit, false);
}

static void
hold_setex(struct timed_command *command, const struct unit *unit)
{
	struct slice *words = command->words;

	if (command->count != 4)
		return;
	words[0] = slice_of_string("SET");
	words[4] = words[2];
	words[2] = words[3];
	words[3] = slice_of_string("PXAT");
	command->count = 5;
	hold_time(command, 4, unit, false);
}

static void
hold_restore(struct timed_command *command, const struct unit *unit)
{
	struct slice *words = command->words;

	if (command->count < 4)
		return;
	words[0] = slice_of_string("RESTORE");
	buffer_clear(&command->dump, 0);
	if (resp_dump_hold_fields(words[3], FIELD_HOLD_MS, &command->dump)) {
		words[3] = buffer_slice(&command->dump);
		command->holds_fields = true;
	}
	if (slice_equal(words[2], slice_of_string("0")))
		return;
	for (size_t i = 4; i < command->count; i++)
		if (slice_is_word(words[i], "ABSTTL"))
			unit = &unix_milliseconds;
	if (!unit->is_moment)
		words[command->count++] = slice_of_string("ABSTTL");
	hold_time(command, 2, unit, false);
}

static const struct timed_form {
	const char *name;
	void (*hold)(struct timed_command *command, const struct unit *unit);
	const struct unit *unit;
	/* Without those two, an option has the time; see hold_option(). */
	size_t first; /* 0: after the keys and values of MSETEX */
	size_t field_step;
} forms[] = {
    {"SET", NULL, NULL, 3, 0},
    {"GETEX", NULL, NULL, 2, 0},
    {"MSETEX", NULL, NULL, 0, 0},
    {"SETEX", hold_setex, &seconds, 0, 0},
    {"PSETEX", hold_setex, &milliseconds, 0, 0},
    {"EXPIRE", hold_expire, &seconds, 0, 0},
    {"PEXPIRE", hold_expire, &milliseconds, 0, 0},
    {"EXPIREAT", hold_expire, &unix_seconds, 0, 0},
    {"PEXPIREAT", hold_expire, &unix_milliseconds, 0, 0},
    {"HGETEX", NULL, NULL, 2, 1},
    {"HSETEX", NULL, NULL, 2, 2},
    {"HEXPIRE", hold_hexpire, &seconds, 0, 0},
    {"HPEXPIRE", hold_hexpire, &milliseconds, 0, 0},
    {"HEXPIREAT", hold_hexpire, &unix_seconds, 0, 0},
    {"HPEXPIREAT", hold_hexpire, &unix_milliseconds, 0, 0},
    {"RESTORE", hold_restore, &milliseconds, 0, 0},
    {"RESTORE-ASKING", hold_restore, &milliseconds, 0, 0},
};

void
timed_command_hold(struct timed_command *command)
{
	const struct timed_form *end = forms + sizeof(forms) / sizeof(forms[0]);
	const struct timed_form *form = forms;

	while (form < end && !slice_is_word(command->words[0], form->name))
		form++;
	if (form == end || command->count < 3)
		return;
	if (form->hold != NULL)
		form->hold(command, form->unit);
	else
		hold_option(command,
		    form->first > 0 ? form->first
				    : end_of_list(command, 1, 2) + 1,
		    form->field_step);
}
