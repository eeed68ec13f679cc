/*
 * store_record - the file in which this program remembers the origin of a
 * store, Redis's files, and the configured users. FORMAT.md has the bytes.
 */
#ifndef WORKERS_LAUNCHER_STORE_RECORD_H
#define WORKERS_LAUNCHER_STORE_RECORD_H

#include "common/base/buffer.h"
#include "workers/launcher/redis_files.h"

/* Zeroed: the record of a store that has no such file. */
struct store_record {
	bool is_stored;
	uint64_t store; /* a checksum of the store's id */
	bool may_be_opened; /* this program has created the store */
	/* The last files whose data the store has, or supersedes. */
	struct {
		uint64_t digest;
		uint64_t stamp;
	} sources[SOURCE_KINDS];
	/* When the RDB file was recorded; 0: when this record is written. */
	uint64_t seen_ns;
	struct buffer users; /* their names, each followed by a space */
	uint64_t rules; /* a checksum of their rules; 0: not applied */
	uint64_t birth_ns; /* store_record_find_birth_ns() of the original */
	uint64_t saved_users; /* the ACL file's stamp at ACL SAVE; or 0 */
	bool has_events; /* an option has set notify-keyspace-events */
	/* The rules added to an undeclared "default", each before a space. */
	struct buffer denials;
};

void store_record_deinit(struct store_record *record);

/*
 * These two fill a zeroed record. A missing file, or that of another store,
 * leaves it zeroed.
 */
enum status store_record_decode(
    struct slice text, struct store_record *out, struct error *err) MUST_CHECK;
enum status store_record_read(
    const char *store, struct store_record *out, struct error *err) MUST_CHECK;

void store_record_encode(const struct store_record *record, struct buffer *out);

/*
 * Returns when the store's identity file came into being, which no copy can
 * preserve; 0 if the file system does not tell.
 */
uint64_t store_record_find_birth_ns(const char *store);

/* Replaces the file atomically and durably. Sets `birth_ns` if it is 0. */
enum status store_record_write(const char *store, struct store_record *record,
    struct error *err) MUST_CHECK;

/* Records the sources that exist. Those that are gone may come back. */
void store_record_set_sources(
    struct store_record *record, const struct source sources[SOURCE_KINDS]);

#endif
