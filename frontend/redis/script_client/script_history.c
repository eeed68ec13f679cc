#include "frontend/redis/script_client/script_history.h"

/* A queue's consumer that sometimes finds no job still counts as a writer. */
#define STREAK_MIN 4U

/* Logging such a reply takes longer than the retry that it may save. */
#define LARGE_REPLY_BYTES_MIN (64U << 10U)

static uint8_t
extend_streak(uint8_t count, bool continues)
{
	return (uint8_t)(continues ? count + (count < STREAK_MIN) : 0);
}

void
script_history_add_run(struct script_history *history, uint64_t script,
    bool has_written, size_t reply_bytes)
{
	struct script_record *record =
	    &history->records[script % SCRIPT_HISTORY_SLOTS];

	if (record->script != script)
		*record = (struct script_record){.script = script};
	record->read_count = extend_streak(record->read_count, !has_written);
	record->large_count = extend_streak(
	    record->large_count, reply_bytes >= LARGE_REPLY_BYTES_MIN);
}

static struct script_record
find_record(const struct script_history *history, uint64_t script)
{
	const struct script_record *record =
	    &history->records[script % SCRIPT_HISTORY_SLOTS];

	return record->script == script ? *record : (struct script_record){0};
}

bool
script_history_only_reads(const struct script_history *history, uint64_t script)
{
	return find_record(history, script).read_count == STREAK_MIN;
}

bool
script_history_has_large_replies(
    const struct script_history *history, uint64_t script)
{
	return find_record(history, script).large_count == STREAK_MIN;
}
