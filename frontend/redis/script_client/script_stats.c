#include "frontend/redis/script_client/script_stats.h"

#include "common/protocols/workers/script_counts.h"
#include "common/protocols/access/command_set.h"
#include "frontend/core/session/admin_log.h"
#include "frontend/core/session/session.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"

/* Returns -1 for a command that only the leader's release knows. */
static int
find_number(struct slice name)
{
	const struct resp_command *command = resp_command_find(NULL, name);
	/* The quick lookup does not find subcommands. */
	int number = command != NULL ? (int)resp_number(command)
				     : command_set_find(name);

	return (unsigned)number < RESP_ROWS ? number : -1;
}

static struct metrics_row *
find_row(struct resp_stats *stats, struct slice name)
{
	int number = find_number(name);

	return number >= 0 ? resp_stat_row(stats, &stats->rows[number]) : NULL;
}

static void
add_command(struct resp_stats *stats, const struct script_count *count)
{
	struct metrics_row *row = find_row(stats, count->name);

	if (row == NULL)
		return;
	if (count->kind == SCRIPT_COUNT_REJECTIONS) {
		row->numbers[ROW_REJECTED] += count->count;
		return;
	}
	metrics_row_observe(row, count->elapsed_ns, count->count);
	row->numbers[ROW_FAILED] += count->failed;
}

static void
add_cross_slot(const struct resp_stats *stats, const struct script_count *count)
{
	int number = find_number(count->name);

	if (number >= 0)
		resp_stat_add_cross_slot(&stats->rows[number], count->count);
}

void
script_stats_add(struct resp *resp, struct slice notes)
{
	struct tcp_shared *tcp = resp->tcp;
	struct resp_stats *stats = &tcp->resp->stats;
	struct script_count count;

	while (script_count_next(&notes, &count)) {
		switch (count.kind) {
		case SCRIPT_COUNT_CALLS:
		case SCRIPT_COUNT_REJECTIONS:
			add_command(stats, &count);
			break;
		case SCRIPT_COUNT_RANGE_DELETIONS:
			admin_log_script(&resp->session->identity, count.name);
			break;
		case SCRIPT_COUNT_ERRORS:
			resp_stats_add_errors(stats, count.name, count.count);
			break;
		case SCRIPT_COUNT_READ_FORMS:
			break;
		case SCRIPT_COUNT_CROSS_SLOT:
			add_cross_slot(stats, &count);
			break;
		case SCRIPT_COUNT_LOOKUPS:
			lookups_add_totals(&tcp->front->tally.lookups,
			    (struct lookup_counts){
				count.count - count.failed, count.failed});
			break;
		}
	}
}

bool
script_stats_has_write(struct slice notes)
{
	struct script_count count;
	uint64_t read_forms = 0;
	uint64_t writes = 0;

	while (script_count_next(&notes, &count)) {
		int number;

		if (count.kind == SCRIPT_COUNT_READ_FORMS)
			read_forms += count.count;
		if (count.kind != SCRIPT_COUNT_CALLS)
			continue;
		number = find_number(count.name);
		if (number < 0 ||
		    (resp_commands[number].flags & CMD_WRITE) != 0)
			writes += count.count;
	}
	return writes > read_forms;
}
