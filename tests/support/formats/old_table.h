/*
 * old_table - converts a table to format version 1 or 2, which releases before
 * 0.4.0 wrote, so that tests can exercise the readers of those versions.
 *
 * test_table_builder compares the result with the golden files of that time.
 */
#ifndef TESTS_SUPPORT_FORMATS_OLD_TABLE_H
#define TESTS_SUPPORT_FORMATS_OLD_TABLE_H

#include "common/engine/lsm/table/table_builder.h"
#include "common/engine/lsm/table/table_summary.h"

/* Replaces the file that was built with `options`, and updates its summary. */
void old_table_convert(const char *path, const struct table_options *options,
    struct table_summary *summary);

#endif
