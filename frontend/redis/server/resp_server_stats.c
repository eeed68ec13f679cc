#include "frontend/redis/server/resp_server_stats.h"

#include <string.h>

#include "common/base/mem.h"
#include "common/metrics/metrics.h"
#include "common/protocols/access/command_set.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/transactions/resp_slots.h"

#define NO_INDEX ": no such index"

void
resp_stats_init(struct resp_stats *stats)
{
	*stats = (struct resp_stats){0};
	stats->rows = mem_new_array(RESP_ROWS, sizeof(*stats->rows));
	for (unsigned i = 0; i < RESP_ROWS; i++) {
		const struct resp_command *command = &resp_commands[i];

		stats->rows[i].is_slow = command->class == REQUEST_READ &&
		    (command->flags & CMD_FAST) == 0;
		if (resp_has_one_key(command) && command->kind == KIND_OTHER)
			stats->rows[i].routing_key = command->keys[0].index;
	}
	/*
	 * EXEC has no keys itself: its commands are checked as they are queued.
	 */
	for (unsigned i = METRIC_COMMAND_EXEC + 1; i < METRIC_COMMAND_COUNT;
	     i++) {
		struct slice name =
		    slice_of_string(metric_label_word(METRIC_CROSS_SLOT, 0, i));

		stats->rows[resp_number(resp_command_find(NULL, name))]
		    .command = (uint8_t)(i + 1);
	}
	resp_stats_watch(stats, false);
}

void
resp_stats_watch(struct resp_stats *stats, bool all)
{
	for (unsigned i = 0; i < RESP_ROWS; i++)
		stats->rows[i].is_watched =
		    all || stats->rows[i].is_slow || stats->rows[i].command > 0;
}

void
resp_stats_deinit(struct resp_stats *stats)
{
	mem_free(stats->rows);
	*stats = (struct resp_stats){0};
}

struct metrics_row *
resp_stat_begin(const struct resp_stats *stats, struct resp_stat *stat)
{
	stat->row =
	    metrics_row(command_set_name((unsigned)(stat - stats->rows)));
	return *stat->row;
}

void
resp_stats_turn(struct resp_stats *stats, uint64_t elapsed_ns)
{
	struct resp_stat *stat = stats->in_turn;

	stats->in_turn = NULL;
	for (; stat != NULL; stat = stat->next) {
		metrics_row_observe(
		    resp_stat_row(stats, stat), elapsed_ns, stat->in_turn);
		stat->in_turn = 0;
	}
}

void
resp_stat_add_cross_slot(const struct resp_stat *stat, uint64_t count)
{
	if (stat->command > 0)
		metrics_add(METRIC_CROSS_SLOT, stat->command - 1U, 0, count);
}

void
resp_stats_add_errors(
    struct resp_stats *stats, struct slice code, uint64_t count)
{
	char name[32] = "-ERR";
	size_t size = code.size;
	size_t i = 0;

	/* A longer word is not an error code. */
	if (size > 0 && size < sizeof(name) - 1) {
		memcpy(name + 1, code.data, size);
		name[size + 1] = '\0';
	}
	/* Replace the characters that would end a name, as Redis does. */
	for (char *at = name; (at = strpbrk(at, "#:\r\n")) != NULL;)
		*at = '_';
	while (i + 1 < RESP_ERROR_CODES_MAX && stats->codes[i] != NULL &&
	    strcmp((*stats->codes[i])->name, name) != 0)
		i++;
	if (stats->codes[i] == NULL)
		stats->codes[i] =
		    metrics_row(i + 1 < RESP_ERROR_CODES_MAX ? name : "-OTHER");
	(*stats->codes[i])->numbers[ROW_FAILED] += count;
}

void
resp_stats_error(struct resp_stats *stats, struct resp_stat *stat,
    enum metrics_row_number how, struct slice text)
{
	const uint8_t *blank = memchr(text.data, ' ', text.size);
	size_t size = blank != NULL ? (size_t)(blank - text.data) : 0;

	/* "NAME: no such index" has a client's text in place of a code. */
	if (memmem(text.data, text.size, NO_INDEX, strlen(NO_INDEX)) != NULL)
		size = 0;
	resp_stats_add_errors(stats, slice_of(text.data, size), 1);
	if (stat != NULL)
		resp_stat_row(stats, stat)->numbers[how]++;
}
