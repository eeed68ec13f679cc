/*
 * import_reader - the writes that a foreign file says, one after another, with
 * the line of each.
 *
 * Which of the forms a file has is told from its beginning, unless it is named.
 * UTF-16 is read as UTF-8. What is packed is refused, with what unpacks it.
 */
#ifndef FRONTEND_KVCTL_FORMATS_IMPORT_READER_H
#define FRONTEND_KVCTL_FORMATS_IMPORT_READER_H

#include "frontend/kvctl/formats/import_csv.h"
#include "frontend/kvctl/formats/import_item.h"
#include "frontend/kvctl/formats/import_rdb.h"

/* Bytes that an entry may take in a file. */
#define IMPORT_ENTRY_BYTES_MAX (160u << 20)

struct import_contents;

struct import_reader;

enum import_form {
	IMPORT_FORM_UNKNOWN, /* to be told from the beginning */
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

/* What an RDB file has, as far as it was read; NULL: it is none. */
const struct import_contents *
import_reader_contents(const struct import_reader *reader);

/* Where it is. */
struct import_place import_reader_place(const struct import_reader *reader);

#endif
