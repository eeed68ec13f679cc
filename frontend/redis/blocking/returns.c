#include "frontend/redis/blocking/returns.h"

#include <sys/queue.h>

#include "common/base/arena.h"
#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/loop/loop.h"
#include "common/metrics/metrics.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/ordered_change.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/session/session.h"
#include "frontend/write_client/write_submit.h"

#define RETRY_MS 20u

/* Approximate size limit of one command: a single thread applies all writes. */
#define LIST_BYTES (ELEMENTS_BYTES_MAX / 4)

/* A group that pushes some of the elements back. */
struct returned {
	struct write_waiter write; /* first */
	struct returns *returns;
	struct arena memory; /* for what follows */
	struct command commands[2];
	unsigned count;
	uint32_t element_count; /* that are in no key until it is applied */
	TAILQ_ENTRY(returned) link;
};

TAILQ_HEAD(returned_list, returned);

struct returns {
	struct front *front;
	struct returned_list due;
	struct returned_list sent;
	struct loop_timer *timer;
};

static void
returned_free(struct returned *returned)
{
	arena_deinit(&returned->memory);
	mem_free(returned);
}

static void
send_due(void *context)
{
	struct returns *returns = context;
	struct returned *returned;
	struct error ignored;

	while ((returned = TAILQ_FIRST(&returns->due)) != NULL) {
		if (write_submit_group(returns->front->write_client,
			returned->commands, returned->count, &returned->write,
			&ignored) != STATUS_OK) {
			loop_timer_start(returns->timer, RETRY_MS);
			return;
		}
		TAILQ_REMOVE(&returns->due, returned, link);
		TAILQ_INSERT_TAIL(&returns->sent, returned, link);
	}
}

static void
on_result(struct write_waiter *waiter, const struct write_result *result)
{
	struct returned *returned = (struct returned *)waiter;
	struct returns *returns = returned->returns;
	bool is_moved = result->outcome == WRITE_NOT_APPLIED &&
	    result->status == STATUS_MOVED;

	TAILQ_REMOVE(&returns->sent, returned, link);
	/* A move has given the key to another shard. */
	if (is_moved)
		metrics_add(
		    METRIC_MOVE_LOST_ELEMENTS, 0, 0, returned->element_count);
	if (result->outcome != WRITE_NOT_APPLIED || is_moved) {
		returned_free(returned);
		return;
	}
	TAILQ_INSERT_TAIL(&returns->due, returned, link);
	if (!loop_timer_is_running(returns->timer))
		loop_timer_start(returns->timer, RETRY_MS);
}

static struct returned *
begin(struct returns *returns)
{
	struct returned *returned = mem_new(sizeof(*returned));

	returned->write.on_result = on_result;
	returned->returns = returns;
	TAILQ_INSERT_TAIL(&returns->due, returned, link);
	return returned;
}

/* Adds an ELEMENTS to the group. */
static struct command *
add_command(struct returned *returned, uint8_t database, struct slice key,
    struct slice list)
{
	struct command *command = &returned->commands[returned->count++];

	*command = (struct command){.op = COMMAND_ELEMENTS,
	    .database = database,
	    .key = arena_dup(&returned->memory, key),
	    .value = arena_dup(&returned->memory, list),
	    .delta = elements_rules(list)};
	return command;
}

/* Begins a list of elements that go back. */
static void
begin_list(struct buffer *list, enum value_type type, bool is_end)
{
	const struct ordered_change put = {.type = type,
	    .op = ORDERED_PUT,
	    /* If the member was added again meanwhile, keep its newer score. */
	    .flags = type == VALUE_SORTED_SET ? ZSET_IF_ABSENT
		: is_end                      ? LIST_RIGHT
					      : 0u};

	buffer_clear(list, SIZE_MAX);
	ordered_begin(list, &put);
}

void
returns_add(struct returns *returns, uint8_t database, struct slice key,
    struct packed taken, bool is_end)
{
	struct element *elements =
	    mem_new_array(taken.count, sizeof(*elements));
	struct buffer list = {0};
	uint32_t listed = 0;
	uint32_t count = 0;
	size_t size = 0;

	while (taken.count > 0 && packed_next(&taken, &elements[count]))
		count++;
	begin_list(&list, taken.type, is_end);
	/* Push in reverse order: the last element popped was the innermost. */
	while (count-- > 0) {
		const struct element *element = &elements[count];
		struct returned *returned;

		listed++;
		size += element_size(taken.type, element);
		ordered_add(&list, taken.type, element->member, element->value);
		if (size < LIST_BYTES && count > 0)
			continue;
		returned = begin(returns);
		returned->element_count = listed;
		(void)add_command(returned, database, key, buffer_slice(&list));
		begin_list(&list, taken.type, is_end);
		size = listed = 0;
	}
	buffer_deinit(&list);
	mem_free(elements);
	send_due(returns);
}

void
returns_move(struct returns *returns, const struct returned_move *move)
{
	const struct ordered_change take = {.type = VALUE_LIST,
	    .op = ORDERED_TAKE,
	    .flags = TAKE_SOME | (move->from_end ? TAKE_LAST : 0u),
	    .first = 1};
	const struct ordered_change put = {.type = VALUE_LIST,
	    .op = ORDERED_PUT,
	    .flags = LIST_TAKEN | (move->to_end ? LIST_RIGHT : 0u)};
	struct returned *returned = begin(returns);
	struct buffer list = {0};
	struct command *command;

	ordered_begin(&list, &take);
	command = add_command(
	    returned, move->database, move->from, buffer_slice(&list));
	command->flags = COMMAND_IF_SEQUENCE;
	command->sequence = move->sequence;
	buffer_clear(&list, SIZE_MAX);
	ordered_begin(&list, &put);
	(void)add_command(
	    returned, move->database, move->to, buffer_slice(&list));
	buffer_deinit(&list);
	send_due(returns);
}

struct returns *
returns_create(struct front *front)
{
	struct returns *returns = mem_new(sizeof(*returns));

	returns->front = front;
	TAILQ_INIT(&returns->due);
	TAILQ_INIT(&returns->sent);
	returns->timer = loop_timer_create(front->loop, send_due, returns);
	return returns;
}

void
returns_close(struct returns *returns)
{
	struct returned *returned;

	if (returns == NULL)
		return;
	TAILQ_CONCAT(&returns->due, &returns->sent, link);
	while ((returned = TAILQ_FIRST(&returns->due)) != NULL) {
		TAILQ_REMOVE(&returns->due, returned, link);
		returned_free(returned);
	}
	loop_timer_close(returns->timer);
	mem_free(returns);
}
