/*
 * key_report - the number of keys in each database, for the status page.
 *
 * A small database is counted, and a larger one is sampled, so the work for a
 * database is bounded.
 *
 * Failure  A database that cannot be read has an inexact count of 0, as has one
 *          whose keys the samples miss. Only an empty one is omitted.
 */
#ifndef WORKERS_EXPORTER_KEY_REPORT_H
#define WORKERS_EXPORTER_KEY_REPORT_H

#include "common/base/buffer.h"

struct view_reader;

/*
 * Appends a JSON array for the first `database_count` databases. May wait for
 * the disk.
 */
void key_report_append(
    struct buffer *out, struct view_reader *view, unsigned database_count);

#endif
