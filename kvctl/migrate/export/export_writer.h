/*
 * export_writer - encodes the items of an export in the chosen format, and
 * writes them to its target. It holds only one reply's items in memory.
 *
 * Failure  `is_unwritable` is set if the target failed, and not the data.
 */
#ifndef KVCTL_MIGRATE_EXPORT_EXPORT_WRITER_H
#define KVCTL_MIGRATE_EXPORT_EXPORT_WRITER_H

#include "kvctl/cli/progress.h"
#include "kvctl/migrate/export/export_json.h"
#include "common/protocols/rdb/export_rdb.h"
#include "kvctl/migrate/export/export_target.h"
#include "common/protocols/binary/frame_export.h"

struct function_libraries;
struct index_list;

/* Zeroed, except for `is_rdb` and the dialect. */
struct export_writer {
	struct export_target target;
	bool is_rdb;
	struct export_rdb rdb;
	struct export_json json;
	struct buffer output; /* not written yet */
	struct progress progress;
	bool is_whole_store; /* set before export_writer_finish() */
	bool is_unwritable;
	bool has_documents;
	bool has_indexes;
	/* The last LARGE item, whose key is a copy. */
	struct frame_export_item large;
	struct buffer large_key;
	unsigned pass; /* over its parts, from 0 */
	bool has_elements;
};

void export_writer_deinit(struct export_writer *writer);

/* Discards all but the first `size_bytes` of the target. */
enum status export_writer_rewind(struct export_writer *writer,
    uint64_t size_bytes, struct error *err) MUST_CHECK;

/* Encodes all that precedes the keys. `store_id` may be empty. */
enum status
export_writer_begin(struct export_writer *writer, struct slice store_id,
    const struct function_libraries *libraries, struct error *err) MUST_CHECK;

/* Follows export_writer_begin(). */
void export_writer_add_indexes(
    struct export_writer *writer, const struct index_list *indexes);

/* Encodes a VALUE, LARGE, PART or PASS_END, and ignores other kinds. */
enum status export_writer_add(struct export_writer *writer,
    const struct frame_export_item *item, struct error *err) MUST_CHECK;

/* Writes what has been encoded. */
enum status
export_writer_flush(struct export_writer *writer, struct error *err) MUST_CHECK;

/* Writes the end of the format, and completes the target. */
enum status export_writer_finish(
    struct export_writer *writer, struct error *err) MUST_CHECK;

#endif
