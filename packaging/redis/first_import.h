/*
 * first_import - creates the store from the files that Redis has left.
 *
 * Durability  The import fills a temporary store, which gets its final name
 *             when it is complete and synced. So an interrupted import leaves
 *             no store, and the next start repeats it. Redis's files are only
 *             read.
 * Failure     STATUS_CORRUPT: the files cannot be imported without a loss.
 *             STATUS_SHUTDOWN: SIGTERM or SIGINT has arrived.
 */
#ifndef PACKAGING_REDIS_FIRST_IMPORT_H
#define PACKAGING_REDIS_FIRST_IMPORT_H

#include "packaging/redis/translation.h"

/*
 * Does nothing if `store` exists, or if the working directory has no RDB file
 * and no AOF.
 */
enum status first_import_run(const struct translation *translation,
    const char *store, struct error *err) MUST_CHECK;

#endif
