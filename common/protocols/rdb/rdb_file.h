/*
 * rdb_file - reads an RDB file key by key: versions 1 to 17 of Redis, 80 and 81
 * of Valkey, and the extensions of KeyDB and Dragonfly to version 9.
 *
 * After each key, its value is read or skipped with rdb_value.h.
 *
 * Failure    Nothing after a corrupt part can be parsed. rdb_file_offset()
 *            returns where it was found. Data read before it is verified only
 *            by the checksum at the end.
 */
#ifndef COMMON_PROTOCOLS_RDB_RDB_FILE_H
#define COMMON_PROTOCOLS_RDB_RDB_FILE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/protocols/rdb/rdb.h"
#include "common/protocols/rdb/rdb_input.h"
#include "common/protocols/rdb/rdb_module.h"
#include "common/protocols/rdb/rdb_value.h"

#define RDB_MAGIC_BYTES 9
#define RDB_TYPE_NAME_BYTES 24 /* with the NUL */
#define RDB_FIELD_NAME_BYTES 64

/*
 * Zeroed except for the source of input.read and the limits: `key_bytes_max`,
 * and those of the value.
 */
struct rdb_file {
	size_t key_bytes_max;
	/* Optional. Gets what rdb_file_append_index() has written. */
	void (*on_index)(void *context, uint8_t database, struct slice script);
	/* Optional. Returns true if it reads this data outside of keys. */
	bool (*on_module_data)(void *context, struct rdb_module_reader *parts);
	void *context;
	struct rdb_input input;
	struct rdb rdb;
	unsigned version; /* 0: the beginning was not read */
	struct buffer writer; /* "redis-ver 7.0.15", if the file says so */
	int64_t created_s; /* when Redis began to write it; 0: unknown */
	struct buffer store_id; /* of the store that exported it, if any */
	bool is_part; /* of that store; known at the end of the file */
	/* Selected in the replication stream after the file. */
	int64_t stream_database;
	bool is_dragonfly_shard; /* which cannot be read */

	/* The current key. */
	uint64_t offset; /* where it begins */
	uint64_t database;
	struct buffer key;
	uint64_t key_bytes; /* of one that is too large, and left out */
	uint64_t deadline_ms; /* 0: none */
	/* The type of a value that we cannot store, and have skipped; or "". */
	char skipped_type[RDB_TYPE_NAME_BYTES];
	bool is_module; /* that type is a module's */
	bool has_flags; /* against eviction, or of Memcached's protocol */
	uint64_t key_data; /* items of metadata that modules keep with it */
	struct rdb_value value;

	/* The current item is a function library, and not a key. */
	bool is_library;
	struct buffer library; /* its code; empty if over value.bytes_max */

	/* Contents other than keys, which are not supported. */
	uint64_t module_data; /* that belongs to no key */
	uint64_t cached_scripts;
	char unknown_field[RDB_FIELD_NAME_BYTES]; /* the first auxiliary one */
};

/* Whether a file is meant to be one, by its first RDB_MAGIC_BYTES. */
bool rdb_file_is(struct slice magic);

void rdb_file_init(struct rdb_file *file);
void rdb_file_deinit(struct rdb_file *file);

/*
 * Skips the rest of the previous value. Returns ITEM for the next key or
 * library; END if the whole file was read, of which any further bytes are not
 * part; or WRONG, with the reason in `err`.
 */
enum rdb_found rdb_file_next(struct rdb_file *file, struct error *err);

/*
 * KeyDB saves the deadlines of a key's members after its value. Once that is
 * read, the first function says whether another follows. The second replaces
 * *member, and returns false on malformed input.
 */
bool rdb_file_has_member_deadline(struct rdb_file *file);
bool rdb_file_take_member_deadline(
    struct rdb_file *file, struct buffer *member, uint64_t *deadline_ms);

/* Sets `err` to the reason why the current value could not be read. */
enum status rdb_file_fail(const struct rdb_file *file, struct error *err);

/* How many bytes of the file were taken. */
uint64_t rdb_file_offset(const struct rdb_file *file);

/* -- Writing: the parts that follow the magic and the version -- */

/* Names the store whose data follows. Redis and Valkey ignore this field. */
void rdb_file_append_store_id(struct buffer *out, struct slice id);

/*
 * Appends the script of a search index as an auxiliary field. Redis and Valkey
 * ignore it, whereas the data of a module that they lack would stop them.
 */
void rdb_file_append_index(
    struct buffer *out, unsigned database, struct slice script);

/* Records that the file has only a part of its store. */
void rdb_file_append_part(struct buffer *out);

/* Records that the file lacks a search index, which counts as module data. */
void rdb_file_append_omitted_index(struct buffer *out, struct slice name);

/* Says that the values are Dragonfly's, whatever the version of the file. */
void rdb_file_append_dragonfly(struct buffer *out, struct slice version);

/* Appends the field ctime. */
void rdb_file_append_time(struct buffer *out, int64_t created_s);

void rdb_file_append_database(struct buffer *out, unsigned database);

/* `value` is a DUMP payload without its footer. A deadline of 0 is none. */
void rdb_file_append_key(struct buffer *out, struct slice key,
    uint64_t deadline_ms, struct slice value);

/*
 * The same for another server's payload. If that cannot be read, a placeholder
 * (rdb_module.h) is appended, so that the keys after it can.
 */
void rdb_file_append_foreign_key(struct buffer *out, struct slice key,
    uint64_t deadline_ms, struct slice value, enum rdb_product product);

/* Appends the last opcode. The checksum must follow, or 0 for none. */
void rdb_file_append_end(struct buffer *out);

#endif
