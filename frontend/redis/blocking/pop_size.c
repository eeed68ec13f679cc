#include "frontend/redis/blocking/pop_size.h"

#include <string.h>

#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/ordered_change.h"
#include "frontend/core/call/tcp_shared.h"
#include "common/engine/reader/value_view.h"
#include "frontend/core/worker/front.h"
#include "frontend/redis/server/resp_server.h"

/* A pop that returns no more never waits for reply memory. */
#define POPPED_BYTES_SMALL 4096u

/* Returns how many elements the command pops at most. */
static uint64_t
count_popped(const struct command *command)
{
	struct slice mutation = command->value;
	struct ordered_change change;
	uint64_t random;

	if (command->op != COMMAND_ELEMENTS)
		return 0;
	if (!value_type_is_ordered(elements_list_type(mutation)))
		return elements_mutation_op(mutation) == ELEMENTS_POP
		    ? elements_popped(mutation, &random)
		    : 0;
	return ordered_open(mutation, &change) && change.op == ORDERED_TAKE
	    ? (uint64_t)change.first
	    : 0;
}

/* Clears *is_complete if a key cannot be read, as while it is on the disk. */
static size_t
estimate(
    struct tcp_shared *tcp, struct batch_cursor commands, bool *is_complete)
{
	struct command command;
	struct error ignored;
	uint64_t most = 0;
	bool is_end;

	/* Of several keys only one is popped from. */
	while (batch_cursor_next(&commands, &command, &is_end)) {
		uint64_t count = count_popped(&command);
		struct tcp_entry entry;
		struct value_view view;
		uint64_t bytes;
		bool found;

		if (count == 0)
			continue;
		if (tcp->store.ask(&tcp->reader, command.database, command.key,
			&entry, &found, &ignored) != STATUS_OK) {
			*is_complete = false;
			continue;
		}
		if (!found || !value_type_is_collection(entry.type))
			continue;
		(void)value_view_open(&tcp->store, &entry, &view);
		if (!view.is_large)
			bytes = entry.value.size;
		else
			bytes = count >= view.count
			    ? view.bytes
			    : view.bytes / view.count * count;
		most = bytes > most ? bytes : most;
	}
	if (most <= POPPED_BYTES_SMALL)
		return 0;
	return most < REPLY_BYTES_MAX ? most : REPLY_BYTES_MAX;
}

size_t
pop_size_estimate(struct tcp_shared *tcp, struct batch_cursor commands)
{
	struct pop_size_cache *cache = &tcp->resp->pop_size_cache;
	size_t size = (size_t)(commands.end - commands.next);
	bool is_complete = true;
	struct error ignored;
	uint64_t sequence;

	if (size == 0 || front_refresh(tcp->front, &ignored) != STATUS_OK)
		return 0;
	sequence = view_reader_sequence(tcp->front->reader);
	if (cache->sequence == sequence && cache->size == size &&
	    memcmp(cache->commands, commands.next, size) == 0)
		return cache->estimate;
	cache->estimate = estimate(tcp, commands, &is_complete);
	cache->sequence = sequence;
	cache->size = is_complete && size <= sizeof(cache->commands) ? size : 0;
	memcpy(cache->commands, commands.next, cache->size);
	return cache->estimate;
}
