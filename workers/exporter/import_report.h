/*
 * import_report - the progress of imports from a running Redis or an AOF, for
 * the status page.
 *
 * `kvctl import` stores its progress in keys with a known prefix
 * (kvctl/migrate/target/import_mark.h). Their names are not reported.
 *
 * Failure  A database that cannot be read has no imports.
 * Limits   IMPORT_REPORT_MAX imports in each database.
 */
#ifndef WORKERS_EXPORTER_IMPORT_REPORT_H
#define WORKERS_EXPORTER_IMPORT_REPORT_H

#include "common/base/buffer.h"

#define IMPORT_REPORT_MAX 64u

struct view_reader;

/*
 * Appends a JSON array of the imports that have not finished, in the first
 * `database_count` databases. May wait for the disk.
 */
void import_report_append(
    struct buffer *out, struct view_reader *view, unsigned database_count);

#endif
