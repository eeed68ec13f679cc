#include "workers/indexer/search/command/search_command.h"

#include "common/base/arithmetic.h"
#include "common/os/fiber.h"

/* About what a paused command has used of its stack. */
#define STACK_BYTES (64U << 10)

static void
pause_command(void *context)
{
	struct search_command *command = context;
	struct query_budget *budget = &command->budget;
	size_t bytes = STACK_BYTES + snapshot_saved_bytes(&command->snapshot);
	bool has_failed = !budget_is_ok(budget);
	uint64_t start_ms = clock_monotonic_ms(budget->clock);

	/* A query that has just failed usually ends without another pause. */
	if (budget_charge_pause(budget, bytes) || has_failed) {
		void *saved = snapshot_save(&command->snapshot);

		fiber_pause(command->setup.turn->fiber);
		snapshot_restore(&command->snapshot, saved);
	}
	budget_refund_pause(budget, bytes);
	if (!command->is_parsed)
		budget->timeout_ms +=
		    clock_monotonic_ms(budget->clock) - start_ms;
}

void
search_command_init(
    struct search_command *command, const struct command_setup *setup)
{
	const struct search_request *request = setup->request;
	struct query_budget *budget = &command->budget;
	uint64_t allowed_ms =
	    u64_excess(QUERY_TIMEOUT_DEFAULT_MS, setup->parsed_ms);
	struct arguments args;

	*command = (struct search_command){.setup = *setup,
	    .budget = {.clock = setup->clock,
		.begun_ms = setup->begun_ms,
		.shared = setup->memory,
		.request_bytes = setup->request_bytes,
		.pacer = {setup->turn != NULL ? &setup->turn->pause_ns : NULL,
		    pause_command, command}},
	    .query = {.budget = budget,
		.definition = setup->definition,
		.analyzer = setup->analyzer,
		.request_timeout_ms = request->request_timeout_ms,
		.timeout_ms = QUERY_TIMEOUT_DEFAULT_MS,
		.dialect = 1,
		.language = setup->definition->language},
	    .snapshot = {.budget = budget,
		.source = setup->source,
		.scratch = setup->scratch},
	    .reply = {.budget = budget, .protocol = request->protocol}};
	args =
	    arguments_of(request->words, request->word_count, &budget->error);
	command->state = budget_new(budget, setup->type->state_bytes);
	/*
	 * Parsing has its own time, since a query may have waited past its end.
	 * The queries of a MULTI share that, and pauses extend it.
	 */
	budget->timeout_ms =
	    clock_monotonic_ms(setup->clock) - setup->begun_ms + allowed_ms;
	setup->type->parse(command, &args);
	arguments_refuse(&args, NULL);
	command->is_parsed = true;
	command->parse_ms = clock_monotonic_ms(setup->clock) - setup->begun_ms +
	    allowed_ms - budget->timeout_ms;
	budget->timeout_ms = command->query.timeout_ms;
}

void
search_command_deinit(struct search_command *command)
{
	if (command->setup.type->deinit != NULL)
		command->setup.type->deinit(command);
	buffer_deinit(&command->reply.bytes);
	snapshot_release(&command->snapshot);
	budget_deinit(&command->budget);
}

bool
search_command_step(struct search_command *command)
{
	/* Another query may have read the store since the last step. */
	command->snapshot.is_open = false;
	command->budget.must_pause = false;
	return !budget_spend(&command->budget, BUDGET_LOOKUP_STEPS) ||
	    command->setup.type->step(command);
}
