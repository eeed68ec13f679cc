/*
 * import_reader - reads the writes in a foreign file one at a time, each with
 * its line number.
 *
 * Unless it is specified, the format is detected from the start of the file.
 * The encoding is that of a byte-order mark, else of the options, else UTF-8.
 * A compressed file is refused, with the command that unpacks it.
 */
#ifndef KVCTL_MIGRATE_FORMATS_IMPORT_READER_H
#define KVCTL_MIGRATE_FORMATS_IMPORT_READER_H

#include "kvctl/migrate/formats/import_csv.h"
#include "kvctl/migrate/formats/import_item.h"
#include "kvctl/migrate/formats/import_rdb.h"

struct import_contents;

struct import_reader;

enum import_form {
	IMPORT_FORM_UNKNOWN, /* detect from the start of the file */
	IMPORT_FORM_JSON,
	IMPORT_FORM_CSV,
	IMPORT_FORM_COMMANDS,
};

#define IMPORT_FORM_WORDS "json, csv, commands or aof"

/* Takes one of IMPORT_FORM_WORDS; false for any other. */
bool import_form_parse(const char *word, enum import_form *out);

struct import_reader_options {
	enum import_form form;
	struct import_csv_options csv;
	struct import_rdb_options rdb; /* its time is that of every form */
	const char *encoding; /* a name for iconv, borrowed; may be NULL */
};

/* "-" is standard input. */
enum status import_reader_open(const char *path,
    const struct import_reader_options *options, struct import_reader **out,
    struct error *err) MUST_CHECK;

/* NULL is allowed. */
void import_reader_close(struct import_reader *reader);

/*
 * The next write: ITEM, WRONG or BROKEN, each of which can have been the last;
 * NOTHING: the file has ended.
 */
enum import_found import_reader_next(
    struct import_reader *reader, struct frame_request *out, struct error *err);

/* Returns the summary of an RDB file so far; NULL for other formats. */
const struct import_contents *
import_reader_contents(const struct import_reader *reader);

/* Returns the line of a CSV table's closing total, or 0. */
uint64_t import_reader_total_line(const struct import_reader *reader);

/* Where it is. */
struct import_offset import_reader_place(const struct import_reader *reader);

#endif
