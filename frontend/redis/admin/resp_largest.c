/* MEMORY LARGEST: the keys with the largest values, in all databases. */
#include "common/engine/command/key_space.h"
#include "common/engine/lsm/view/view_largest.h"
#include "common/engine/lsm/view/view_reader.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/resp_state.h"

/* Returns false for the store's internal keys. */
static bool
is_users(const struct key_spaces *spaces, const struct large_entry *entry)
{
	int database = key_space_database(spaces, entry->key);

	return database >= 0 && database < (int)SYSTEM_DATABASE;
}

static void
write_found(struct resp_call *call, const struct view_largest *largest)
{
	struct key_spaces spaces =
	    view_reader_spaces(resp_of(call)->tcp->front->reader);
	const struct large_entry *found;
	size_t count = view_largest_found(largest, &found);
	size_t shown = 0;

	for (size_t i = 0; i < count; i++)
		shown += is_users(&spaces, &found[i]);
	resp_write_array(call->out, shown);
	for (size_t i = 0; i < count; i++) {
		unsigned database =
		    (unsigned)key_space_database(&spaces, found[i].key);

		if (!is_users(&spaces, &found[i]))
			continue;
		resp_write_array(call->out, 3);
		resp_write_integer(call->out, database);
		resp_write_bulk(call->out,
		    key_space_strip(&spaces, database, found[i].key));
		resp_write_integer(call->out, (int64_t)found[i].bytes);
	}
}

enum answer
resp_run_memory_largest(struct resp_call *call)
{
	struct view_reader *reader = resp_of(call)->tcp->front->reader;
	struct tcp_task *task = call->task;
	bool is_done = false;
	struct error err;

	if (!resp_may_wait(resp_of(call)))
		return resp_refuse(
		    call, "ERR MEMORY LARGEST isn't allowed in MULTI");
	if ((task->largest == NULL &&
		view_reader_largest(reader, &task->largest, &err) !=
		    STATUS_OK) ||
	    view_largest_run(task->largest, view_reader_misses(reader),
		&is_done, &err) != STATUS_OK)
		return resp_reply_failure(call, &err);
	if (!is_done)
		return ANSWER_AGAIN;
	write_found(call, task->largest);
	return ANSWER_REPLIED;
}
