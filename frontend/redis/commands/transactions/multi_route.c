#include "frontend/redis/commands/transactions/multi_route.h"

/* Returns why a batch would give a wrong or a costly result, or NULL. */
static const char *
find_need_for_worker(const struct multi_facts *facts)
{
	/* Otherwise it would overtake those scripts, or cost a second sync. */
	if (facts->is_among_scripts)
		return "among_scripts";
	if (facts->has_worker_command)
		return "worker_command";
	/* A batch cannot record in the mark that a command has failed. */
	if (facts->is_import)
		return "import";
	/* The results of a batch have only the keys that it names. */
	if (facts->scans_keys)
		return "scans_keys";
	/* After the commit, a failure could not undo the writes. */
	if (facts->reply_may_fail)
		return "reply_may_fail";
	/* One group of that size would stall storaged. */
	if (facts->has_bulk_write)
		return "bulk_write";
	/* Its error may depend on any element, and a batch returns none. */
	if (facts->has_invalid_mutation)
		return "invalid_mutation";
	/* Groups that are not joined could be applied in parts. */
	if (facts->lacks_room_to_join)
		return "no_room_to_join";
	/* storaged counts a read of elements as a use of the key. */
	if (facts->reads_without_touch)
		return "no_touch";
	/* Only a worker finds out that the writes free more than they add. */
	if (facts->may_drain_queue)
		return "may_drain_queue";
	/* A batch would return the whole string, even for GETBIT. */
	if (facts->reads_chunks)
		return "reads_chunks";
	/* A worker commits only the net change of its busiest keys. */
	if (facts->rewritten_bytes > MULTI_REWRITTEN_BYTES_MAX)
		return "rewrites_much";
	return NULL;
}

struct multi_route
multi_route_choose(const struct multi_facts *facts)
{
	const char *reason;

	/* A read cannot wait for the commit of its cursor; a worker can. */
	if (facts->stores_cursor)
		return (struct multi_route){ROUTE_TRANSACTION, "stores_cursor"};
	/* The read route would not yield meanwhile. */
	if (facts->is_slow_read)
		return (struct multi_route){ROUTE_TRANSACTION, "slow_read"};
	if (!facts->writes)
		return (struct multi_route){ROUTE_READ, "no_write"};
	if (facts->has_no_valid_write)
		return (struct multi_route){ROUTE_READ, "no_valid_write"};
	reason = find_need_for_worker(facts);
	if (reason != NULL)
		return (struct multi_route){ROUTE_TRANSACTION, reason};
	return (struct multi_route){ROUTE_WRITE, "fits_batch"};
}
