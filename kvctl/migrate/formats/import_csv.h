/*
 * import_csv - reads entries from tables saved by spreadsheets or by hand.
 *
 * A header names the columns: key and value, and optionally ttl, deadline,
 * deadline_ms and db. Columns are separated by commas, semicolons, tabs or
 * bars, and fields may be quoted. Lines above the header are skipped. Options
 * can name other columns, or those of a file without a header.
 */
#ifndef KVCTL_MIGRATE_FORMATS_IMPORT_CSV_H
#define KVCTL_MIGRATE_FORMATS_IMPORT_CSV_H

#include "common/base/buffer.h"
#include "kvctl/migrate/formats/import_item.h"

#define IMPORT_COLUMNS_MAX 1024u

/*
 * All may be zero; the strings are borrowed. With one of the last three, ttl is
 * the only other column that has a meaning.
 */
struct import_csv_options {
	const char *columns; /* "key,value,,ttl": the file has no header */
	const char *key_column;
	const char *value_column;
	bool is_hash; /* the other columns are the fields of a hash */
};

/* Zeroed but for the time and the options: at the beginning. */
struct import_csv {
	struct import_entry entry;
	struct import_csv_options options;
	struct buffer names; /* of the columns, by sized_append() */
	char delimiter; /* 0: the header is still to come */
	bool trims; /* blanks around a delimiter are not part of a field */
	unsigned rows_above; /* the header */
	enum import_field columns[IMPORT_COLUMNS_MAX];
	unsigned column_count;
	struct buffer bytes; /* the fields of the row, without their quotes */
	struct slice fields[IMPORT_COLUMNS_MAX];
	unsigned count;
};

enum import_found import_csv_next(struct import_csv *csv,
    struct import_text *text, struct frame_request *out, struct error *err);

enum import_csv_role {
	IMPORT_CSV_DATA,
	IMPORT_CSV_TOTAL, /* a label such as "Total", and otherwise numbers */
	IMPORT_CSV_FOOTER, /* may follow a total: an average, or a note */
};

/* Returns what the row of the last ITEM looks like. */
enum import_csv_role import_csv_row_role(const struct import_csv *csv);

/* The text has ended: NOTHING, or BROKEN if there was no header. */
enum import_found
import_csv_end(const struct import_csv *csv, struct error *err);

void import_csv_deinit(struct import_csv *csv);

#endif
