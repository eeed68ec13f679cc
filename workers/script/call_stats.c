#include "workers/script/call_stats.h"

#include <string.h>

#include "common/base/mem.h"
#include "common/protocols/workers/script_counts.h"
#include "common/os/clock.h"
#include "common/protocols/access/command_set.h"
#include "frontend/redis/commands/keys/resp_prefix.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/transactions/write_intent.h"

/* Commands have fewer error codes, and shorter ones, than this. */
#define CODES_MAX 16u
#define CODE_BYTES_MAX 30u

struct command_count {
	uint64_t calls;
	uint64_t failed;
	uint64_t rejected;
	uint64_t cross_slot;
	uint64_t range_deletions;
};

struct code_count {
	uint8_t code[CODE_BYTES_MAX];
	size_t size;
	uint64_t count;
};

struct call_stats {
	struct command_count commands[COMMAND_SET_MAX];
	uint16_t used[COMMAND_SET_MAX]; /* the commands that have counts */
	unsigned used_count;
	uint64_t call_count;
	uint64_t read_form_count;
	uint64_t first_call_ns;
	struct code_count codes[CODES_MAX];
	unsigned code_count;
	struct code_count *last_error; /* NULL if the last command succeeded */
	const struct lookups *lookups; /* borrowed; or NULL */
	struct lookup_counts earlier; /* its totals before this request */
};

struct call_stats *
call_stats_create(const struct lookups *lookups)
{
	struct call_stats *stats = mem_new(sizeof(*stats));

	stats->lookups = lookups;
	return stats;
}

void
call_stats_close(struct call_stats *stats)
{
	mem_free(stats);
}

static bool
is_error(struct slice reply)
{
	return reply.size > 0 && reply.data[0] == '-';
}

/* Returns the counter of an error reply's code, or NULL if there is no room. */
static struct code_count *
find_code(struct call_stats *stats, struct slice reply)
{
	struct slice code = slice_of(reply.data + 1, 0);
	struct code_count *found;

	while (code.size < CODE_BYTES_MAX && code.size + 1 < reply.size &&
	    code.data[code.size] > ' ')
		code.size++;
	for (unsigned i = 0; i < stats->code_count; i++) {
		found = &stats->codes[i];
		if (slice_equal(slice_of(found->code, found->size), code))
			return found;
	}
	if (stats->code_count == CODES_MAX)
		return NULL;
	found = &stats->codes[stats->code_count++];
	*found = (struct code_count){.size = code.size};
	memcpy(found->code, code.data, code.size);
	return found;
}

/* Returns the counts of a command. The caller must raise one of them. */
static struct command_count *
use_counts(struct call_stats *stats, const struct resp_command *command)
{
	struct command_count *count = &stats->commands[resp_number(command)];

	if (count->calls + count->rejected + count->cross_slot +
		count->range_deletions ==
	    0)
		stats->used[stats->used_count++] =
		    (uint16_t)resp_number(command);
	return count;
}

void
call_stats_add_cross_slot(
    struct call_stats *stats, const struct resp_command *command)
{
	use_counts(stats, command)->cross_slot++;
}

void
call_stats_add(struct call_stats *stats, const struct resp_call *call,
    bool is_rejected, struct slice reply)
{
	const struct resp_command *command = call->command;
	struct command_count *count;

	stats->last_error = is_error(reply) ? find_code(stats, reply) : NULL;
	if (stats->last_error != NULL)
		stats->last_error->count++;
	if (command == NULL)
		return;
	if (command->operation == METRIC_OPERATION_DELETE_RANGE &&
	    !is_error(reply) && !resp_prefix_is_dry_run(call))
		use_counts(stats, command)->range_deletions++;
	if (!call->is_script)
		return;
	count = use_counts(stats, command);
	if (is_rejected) {
		count->rejected++;
		return;
	}
	if (stats->call_count++ == 0)
		stats->first_call_ns = clock_monotonic_ns(&clock_system);
	count->calls++;
	count->failed += is_error(reply);
	stats->read_form_count += write_intent_is_read_form(call);
}

static void
add_note(struct buffer *notes, const struct script_count *count)
{
	if (count->count > 0)
		script_count_add(notes, count);
}

/* Timing each call would slow scripts, so the calls share the time. */
static void
add_commands(const struct call_stats *stats, struct buffer *notes)
{
	uint64_t elapsed_ns = stats->call_count == 0
	    ? 0
	    : (clock_monotonic_ns(&clock_system) - stats->first_call_ns) /
		stats->call_count;

	for (unsigned i = 0; i < stats->used_count; i++) {
		const struct command_count *count =
		    &stats->commands[stats->used[i]];
		struct slice name =
		    slice_of_string(command_set_name(stats->used[i]));

		add_note(notes,
		    &(struct script_count){.kind = SCRIPT_COUNT_CALLS,
			.name = name,
			.count = count->calls,
			.failed = count->failed,
			.elapsed_ns = elapsed_ns});
		add_note(notes,
		    &(struct script_count){.kind = SCRIPT_COUNT_REJECTIONS,
			.name = name,
			.count = count->rejected});
		add_note(notes,
		    &(struct script_count){.kind = SCRIPT_COUNT_CROSS_SLOT,
			.name = name,
			.count = count->cross_slot});
		add_note(notes,
		    &(struct script_count){.kind = SCRIPT_COUNT_RANGE_DELETIONS,
			.name = name,
			.count = count->range_deletions});
	}
}

static void
add_lookups(const struct call_stats *stats, struct buffer *notes)
{
	const struct lookup_counts *totals = &stats->lookups->totals;
	uint64_t misses = totals->misses - stats->earlier.misses;

	add_note(notes,
	    &(struct script_count){.kind = SCRIPT_COUNT_LOOKUPS,
		.count = totals->hits - stats->earlier.hits + misses,
		.failed = misses});
}

static void
add_notes(const struct call_stats *stats, struct buffer *notes)
{
	add_commands(stats, notes);
	add_note(notes,
	    &(struct script_count){.kind = SCRIPT_COUNT_READ_FORMS,
		.count = stats->read_form_count});
	for (unsigned i = 0; i < stats->code_count; i++) {
		const struct code_count *code = &stats->codes[i];

		add_note(notes,
		    &(struct script_count){.kind = SCRIPT_COUNT_ERRORS,
			.name = slice_of(code->code, code->size),
			.count = code->count});
	}
	if (stats->lookups != NULL)
		add_lookups(stats, notes);
}

void
call_stats_finish(
    struct call_stats *stats, struct slice reply, struct buffer *notes)
{
	/* The frontend counts the error with which a script ends. */
	if (stats->last_error != NULL && is_error(reply))
		stats->last_error->count--;
	if (notes != NULL)
		add_notes(stats, notes);
	for (unsigned i = 0; i < stats->used_count; i++)
		stats->commands[stats->used[i]] = (struct command_count){0};
	stats->used_count = 0;
	stats->call_count = 0;
	stats->read_form_count = 0;
	stats->code_count = 0;
	stats->last_error = NULL;
	if (stats->lookups != NULL)
		stats->earlier = stats->lookups->totals;
}
