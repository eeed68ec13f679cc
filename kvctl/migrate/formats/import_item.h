/*
 * import_item - the types shared by the readers of foreign files: their input,
 * their results, and the fields of entries.
 *
 * A result is a write in the form of the binary protocol. Its keys and values
 * are borrowed from the input and from the reader, until the reader's next
 * call.
 */
#ifndef KVCTL_MIGRATE_FORMATS_IMPORT_ITEM_H
#define KVCTL_MIGRATE_FORMATS_IMPORT_ITEM_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

struct frame_request;

/* Of an entry in a file, unless it is a collection that is read in parts. */
#define IMPORT_ENTRY_BYTES_MAX (160u << 20)

/* Follows the subject of a message, such as "the line". */
#define IMPORT_NOT_UTF8                                                      \
	" is not valid UTF-8: name the file's encoding, such as --encoding " \
	"WINDOWS-1252"

enum import_form {
	IMPORT_FORM_UNKNOWN, /* detect from the start of the file */
	IMPORT_FORM_JSON,
	IMPORT_FORM_CSV,
	IMPORT_FORM_COMMANDS,
	IMPORT_FORM_ETCD,
	IMPORT_FORM_CONSUL,
	IMPORT_FORM_RDB, /* is always detected */
};

/* Readers take what they are done with off the front of `rest`. */
struct import_text {
	struct slice rest;
	bool is_whole; /* nothing will follow */
};

enum import_found {
	IMPORT_ITEM, /* *out is to be written */
	IMPORT_NOTHING, /* something was taken that writes nothing */
	IMPORT_MORE, /* more text must come; the item was left where it is */
	IMPORT_WRONG, /* taken, and err says what is wrong with it */
	IMPORT_BROKEN, /* the same, and what follows cannot be understood */
};

/* A reader's position, after its last result. */
struct import_offset {
	/* Where that begins: a line from 1 on, or of an RDB file a byte. */
	uint64_t line;
	uint64_t read_bytes; /* of the file, so far */
	/* A value may take several writes. */
	bool goes_on; /* it is of the same key as that before it */
	bool has_more; /* more of this key will be found */
	/* The item is not a write: its value is a function library's code. */
	bool is_library;
};

/* IMPORT_MORE, or IMPORT_BROKEN if the text ends in the middle of an item. */
enum import_found import_cut(const struct import_text *text, struct error *err);

/* The fields of an entry, named like JSON members and table columns. */
enum import_field {
	IMPORT_KEY,
	IMPORT_KEY_B64,
	IMPORT_VALUE,
	IMPORT_VALUE_B64,
	IMPORT_ELEMENTS, /* any member of elements_json.h */
	IMPORT_TTL, /* "90", "1h30m"; here and below: "never", "-1" and "" */
	IMPORT_TTL_MS,
	IMPORT_DEADLINE, /* "2026-12-21 10:00:05", seconds since 1970 */
	IMPORT_DEADLINE_MS,
	IMPORT_DB,
	IMPORT_IGNORED, /* what a store says of an entry beside */
	IMPORT_KIND, /* of `kvctl db dump --raw` */
	IMPORT_UNKNOWN,
};

/* An entry's bytes that had to be decoded, and from when its times count. */
struct import_entry {
	uint64_t now_ms;
	struct buffer key;
	struct buffer value;
};

/* In any case. */
enum import_field import_field_find(struct slice name);

/* Returns the first name of a known field. */
const char *import_field_name(enum import_field field);

/* Makes the field's text a part of the put; a text without data is null. */
enum status
import_entry_set(struct import_entry *entry, enum import_field field,
    struct slice text, struct frame_request *put, struct error *err) MUST_CHECK;
void import_entry_deinit(struct import_entry *entry);

/* 0: none. */
void import_set_deadline(struct frame_request *request, uint64_t deadline_ms);

/* Takes a database's number. */
enum status import_set_database(struct frame_request *request,
    struct slice text, struct error *err) MUST_CHECK;

/* Both return INVALID for a key or a value whose size no node accepts. */
enum status import_check_key(uint64_t size, struct error *err) MUST_CHECK;
enum status
import_check(const struct frame_request *request, struct error *err) MUST_CHECK;

#endif
