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

struct import_command;
struct import_contents;
struct import_dump;
struct import_input;
struct import_reader;

#define IMPORT_FORM_WORDS "json, csv, commands, aof, etcd or consul"

/* Takes one of IMPORT_FORM_WORDS; false for any other. */
bool import_form_parse(const char *word, enum import_form *out);

struct import_reader_options {
	enum import_form form;
	struct import_csv_options csv;
	struct import_rdb_options rdb; /* its time is that of every form */
	const char *encoding; /* a name for iconv, borrowed; may be NULL */
	const char *skipped; /* the value of --skip; may be NULL */
	bool is_partial; /* an export or a dump may lack keys */
	struct import_input *input; /* borrowed; NULL: the path is opened */
};

/* "-" is standard input. */
enum status import_reader_open(const char *path,
    const struct import_reader_options *options, struct import_reader **out,
    struct error *err) MUST_CHECK;

/* NULL is allowed. */
void import_reader_close(struct import_reader *reader);

/* Reads just enough to know the format. An empty file has none: UNKNOWN. */
enum status import_reader_detect(struct import_reader *reader,
    enum import_form *out, struct error *err) MUST_CHECK;

/*
 * The next write: ITEM, WRONG or BROKEN, each of which can have been the last;
 * NOTHING: the file has ended.
 */
enum import_found import_reader_next(
    struct import_reader *reader, struct frame_request *out, struct error *err);

/* The same for a file of commands, which has no writes of that kind. */
enum import_found import_reader_next_command(struct import_reader *reader,
    struct import_command *out, struct error *err);

/* Returns the summary of an RDB file so far; NULL for other formats. */
const struct import_contents *
import_reader_contents(const struct import_reader *reader);

/* Returns the state of a dump of etcd or Consul; zeroed for other formats. */
const struct import_dump *
import_reader_dump(const struct import_reader *reader);

/* Returns true if the file, once read, has proved to hold a whole store. */
bool import_reader_has_whole_store(const struct import_reader *reader);

/* Returns the line of a CSV table's closing total, or 0. */
uint64_t import_reader_total_line(const struct import_reader *reader);

/* Returns the number of rows above a CSV table's header. */
unsigned import_reader_title_rows(const struct import_reader *reader);

/* Returns true if the next item has to wait for a slow pipe. */
bool import_reader_would_wait(const struct import_reader *reader);

/* Where it is. */
struct import_offset import_reader_place(const struct import_reader *reader);

#endif
