#include "frontend/search/command/search_command.h"

#include "common/base/arithmetic.h"

void
search_command_init(
    struct search_command *command, const struct command_setup *setup)
{
	const struct search_request *request = setup->request;
	struct query_budget *budget = &command->budget;
	struct arguments args;

	*command = (struct search_command){.setup = *setup,
	    .budget = {.clock = setup->clock,
		.begun_ms = setup->begun_ms,

		.shared = setup->memory},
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
	 * Nothing else runs meanwhile, so the queries of a MULTI share that.
	 */
	budget->timeout_ms = clock_monotonic_ms(setup->clock) -
	    setup->begun_ms +
	    u64_excess(QUERY_TIMEOUT_DEFAULT_MS, setup->parsed_ms);
	setup->type->parse(command, &args);
	arguments_refuse(&args, NULL);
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
	return !budget_spend(&command->budget, BUDGET_LOOKUP_STEPS) ||
	    command->setup.type->step(command);
}
