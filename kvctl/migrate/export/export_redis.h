/*
 * export_redis - kvctl export redis://...: copies a node to a Redis, either
 * once, or continuously, or until a cutover.
 */
#ifndef KVCTL_MIGRATE_EXPORT_EXPORT_REDIS_H
#define KVCTL_MIGRATE_EXPORT_EXPORT_REDIS_H

#include <stdbool.h>
#include <stdint.h>

#include "kvctl/cli/kvctl.h"
#include "kvctl/migrate/to_redis/redis_export.h"
#include "common/client/redis/retries.h"

struct redis_address;

/* The first word is the URL. */
enum exit_code export_redis_run(const struct kvctl *kvctl);

/* -- Between export_redis.c and export_switch.c. -- */

struct export_run {
	const struct kvctl *kvctl;
	const struct redis_address *address;
	const struct redis_export_options *options;
	struct redis_export *export;
	bool follows;
	uint64_t started_ms;
	uint64_t shown_ms;
	struct retries retries;
	bool has_begun;
	struct redis_export_stats figures; /* after the last step */
};

/*
 * Runs one step, and shows the progress. Also returns OK while one side is down
 * but can be waited for.
 */
enum status export_run_step(
    struct export_run *run, bool *is_current, struct error *err) MUST_CHECK;

/* Has clients go to the Redis when it has everything. */
enum exit_code export_switch(struct export_run *run);

/* Says that the export has no function libraries, for lack of rights. */
void export_report_hidden_libraries(const struct kvctl *kvctl);

void export_report_hidden_indexes(void);

/*
 * Prints a note if the options leave out the search indexes that the database,
 * or any for -1, has.
 */
void export_note_skipped_indexes(const struct kvctl *kvctl, int database);

#endif
