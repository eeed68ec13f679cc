/*
 * multi_route - chooses the route of a MULTI (frontend/redis/resp_route.h).
 *
 * The facts become known in stages, each of which costs more than the one
 * before. A fact that is not known yet is zero. EXEC asks after each stage, and
 * continues only while the result is the write route.
 */
#ifndef FRONTEND_REDIS_COMMANDS_TRANSACTIONS_MULTI_ROUTE_H
#define FRONTEND_REDIS_COMMANDS_TRANSACTIONS_MULTI_ROUTE_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/limits.h"
#include "frontend/redis/commands/resp_table.h"

/* The quarter that is left is for an estimate that is too low. */
#define MULTI_REWRITTEN_BYTES_MAX (BATCH_EXPANSION_BYTES_MAX / 4 * 3)

#define MULTI_QUERIES_MAX 1024U

struct multi_facts {
	/* From the queued commands: */
	bool writes;
	bool has_queries; /* FT commands, and then no others */
	bool has_worker_command; /* such as EVAL or PFADD */
	bool scans_keys; /* KEYS, SCAN, DBSIZE or RANDOMKEY */
	bool enlarges; /* CMD_ENLARGES */
	bool has_slow_command; /* without CMD_FAST */

	/* From the node and the connection, at EXEC: */
	bool stores_cursor; /* a SCAN in a MULTI without writes */
	bool is_slow_read; /* without writes: a long DBSIZE, or cold data */
	bool is_among_scripts; /* in its client's pipeline */
	bool is_import; /* several commands, under CLIENT IMPORT-SOURCE */

	/* From the arguments and the stored values (resp_preflight.h): */
	bool reply_may_fail;
	bool has_bulk_write;
	bool reads_without_touch; /* of elements, under CLIENT NO-TOUCH */

	/* From the encoded batch: */
	bool has_no_valid_write;
	bool has_invalid_mutation; /* a write of elements, with bad arguments */
	bool lacks_room_to_join;
	bool may_drain_queue; /* on a short disk (resp_drain.h) */
	bool reads_chunks;
	size_t rewritten_bytes; /* an estimate (tcp_copies.h) */
};

struct multi_route {
	enum resp_route route;
	const char *reason; /* one word, for the log */
};

struct multi_route multi_route_choose(const struct multi_facts *facts);

#endif
