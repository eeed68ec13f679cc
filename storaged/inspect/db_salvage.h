/*
 * db_salvage - copies a store without the batches that the data folder lists as
 * skipped. The original is not changed.
 *
 * Like a restored backup, the copy is a standalone store: links to the tables,
 * and a journal with the batches of the original's journal or replicated log.
 */
#ifndef STORAGED_INSPECT_DB_SALVAGE_H
#define STORAGED_INSPECT_DB_SALVAGE_H

#include "common/base/status.h"

struct affected_writes;
struct data_folder;

/* Reports the cost. STATUS_INVALID: a skipped batch does not exist. */
enum status db_salvage_list(const struct data_folder *folder,
    struct affected_writes *affected, struct error *err) MUST_CHECK;

/*
 * Fills `target`, an empty directory on the same file system. On STATUS_OK its
 * content is on disk. A failure leaves a partial copy.
 */
enum status db_salvage_copy(const struct data_folder *folder,
    const char *target, struct error *err) MUST_CHECK;

#endif
