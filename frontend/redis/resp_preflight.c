#include "frontend/redis/resp_preflight.h"

#include "common/base/arena.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/members.h"
#include "frontend/redis/commands/message_size.h"
#include "frontend/redis/commands/resp_query.h"
#include "frontend/redis/commands/transactions/multi_route.h"
#include "frontend/redis/commands/collections/resp_bulk.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"

/* The most that the length of a name takes in a mutation. */
#define NAME_LENGTH_BYTES_MAX 4u

static bool
is_keyed_read(const struct resp_command *command)
{
	return command->class == REQUEST_READ && resp_names_keys(command) &&
	    (command->flags & CMD_PUBSUB) == 0;
}

/* Whether a stored value can make the reply too large to build. */
static bool
depends_on_size(const struct resp_call *call)
{
	uint64_t flags = call->command->flags;

	return (flags & CMD_SIZE_LIMITED) != 0 ||
	    ((flags & CMD_POPS) != 0 && call->count > 2);
}

static size_t
argument_bytes(const struct resp_call *call)
{
	size_t bytes = 0;

	for (uint32_t i = 1; i < call->count; i++)
		bytes += call->arguments[i].size;
	return bytes;
}

/* The store returns a field once, however often the reply to HMGET has it. */
static bool
repeats_field(const struct resp_call *call)
{
	struct arena memory = {0};
	struct members named;
	bool is_new = true;

	if (resp_value_type(call->command) != VALUE_HASH || call->count <= 3)
		return false;
	members_init(&named, &memory, call->count - 2);
	for (uint32_t i = 2; i < call->count && is_new; i++)
		(void)members_add(&named, call->arguments[i], &is_new);
	arena_deinit(&memory);
	return !is_new;
}

/* Returns true if the names of a lookup fit into one command of a batch. */
static bool
names_fit(const struct resp_call *call)
{
	return argument_bytes(call) +
	    (size_t)NAME_LENGTH_BYTES_MAX * call->count <=
	    ELEMENTS_BYTES_MAX;
}

static bool
read_may_fail(const struct resp_call *call)
{
	return !resp_transaction_has_result(call) ||
	    ((call->command->flags & CMD_MEMBERS) != 0 &&
		(!names_fit(call) || repeats_field(call)));
}

static void
inspect_command(void *context, const struct resp_call *call)
{
	const struct resp_command *command = call->command;
	struct multi_facts *facts = context;

	if (depends_on_size(call)) {
		facts->reply_may_fail = true;
	} else if (command->kind == KIND_PUBLISH) {
		facts->reply_may_fail |= !message_size_is_allowed(
		    call->arguments[1], call->arguments[2]);
	} else if (is_keyed_read(command) && !resp_query_suits_multi(call)) {
		facts->reply_may_fail |= read_may_fail(call);
		facts->reads_without_touch |= call->session->is_no_touch &&
		    value_type_is_collection(resp_value_type(command));
	} else if (command->class == REQUEST_WRITE && resp_may_be_bulk(call)) {
		facts->has_bulk_write |=
		    resp_bulk_estimate(call, (struct bulk_conditions){0})
			.is_bulk;
	}
}

void
resp_preflight_inspect(struct resp_transaction *transaction,
    const struct resp_call *exec, struct multi_facts *facts)
{
	resp_transaction_show(transaction, exec, inspect_command, facts);
}
