/*
 * repair_state - the state of a repair. db_repair.c decides and carries it out,
 * repair_tables.c is about tables, repair_journal.c about the journal,
 * repair_large.c about large values, and repair_shard.c about slots and moves.
 * Together they exceed the limit of a file.
 */
#ifndef STORAGED_INSPECT_REPAIR_STATE_H
#define STORAGED_INSPECT_REPAIR_STATE_H

#include <stdatomic.h>
#include <stdint.h>

#include "common/store/store_files.h"
#include "storaged/inspect/data_folder.h"
#include "storaged/inspect/db_repair.h"
#include "storaged/manifest/catalog.h"

struct command;

struct repair {
	struct data_folder *folder;
	const struct db_repair_options *options;
	struct db_repair_report *report;
	struct catalog catalog; /* as it is to be */
	bool has_manifest; /* an intact one was found */
	bool manifest_changes; /* a new one has to be written */
	uint64_t manifest_number; /* the greatest in use */
	_Atomic uint64_t next_number; /* for new tables */
	struct number_list replaced; /* tables to be moved away */
	char lost_folder[PATH_BYTES_MAX]; /* lost+found-N */
	/* The journal: */
	bool journal_begins; /* it has no segment yet, and is to have one */
	bool journal_is_damaged;
	struct error journal_damage;
	struct records_read kept;
	/* The slot table or the state of a move may be lost, or outdated. */
	bool doubts_slots;
	bool has_moved_instance; /* to lost+found-N */
};

void repair_say(struct repair *repair, enum db_repair_word word,
    const char *format, ...) PRINTF_LIKE(3, 4);

/* Has the table moved away in the end: another is in its place. */
void repair_replace_table(struct repair *repair, uint64_t number);

/*
 * Sets *keep; for a table that is not kept *instead, which is NULL, may be set
 * to one that takes its place.
 */
typedef enum status repair_judge(void *context, const struct table_file *table,
    bool *keep, struct table_file **instead, struct error *err);

/* Has each table of the catalog judged. After a failure some are missing. */
enum status repair_sift_tables(struct repair *repair, repair_judge *judge,
    void *context, struct error *err) MUST_CHECK;

/* Salvages the tables of the catalog that are damaged or missing. */
enum status repair_tables(struct repair *repair, struct error *err) MUST_CHECK;

/* Fills an empty catalog, but for the recovery point, from the files. */
enum status
repair_gather_tables(struct repair *repair, struct error *err) MUST_CHECK;

/*
 * Sets the recovery point of a catalog that was gathered, from the tables and
 * the journal.
 */
enum status
repair_find_point(struct repair *repair, struct error *err) MUST_CHECK;

/* Looks how far the journal can be read from the recovery point. */
enum status
repair_read_journal(struct repair *repair, struct error *err) MUST_CHECK;

/* Makes the first segment of a journal that has none. */
enum status
repair_begin_journal(struct repair *repair, struct error *err) MUST_CHECK;

/* Replaces the journal by its intact beginning. */
enum status
repair_rewrite_journal(struct repair *repair, struct error *err) MUST_CHECK;

/* Appends a group of one command to the repaired journal, and syncs it. */
enum status
repair_append_command(struct repair *repair, const struct command *command,
    uint64_t stamp_ms, struct error *err) MUST_CHECK;

/* Notes that the entries from `first` to `last`, stored keys, may be lost. */
void repair_note_lost_keys(
    struct repair *repair, struct slice first, struct slice last);

/*
 * The next three are for a shard that loses data, in this order: the report of
 * the plan, the step before the first change, and the step after the last.
 */
void repair_plan_shard(struct repair *repair);
enum status
repair_fence_shard(struct repair *repair, struct error *err) MUST_CHECK;
enum status
repair_finish_shard(struct repair *repair, struct error *err) MUST_CHECK;

/*
 * Finds the large values (common/engine/types/large.h) that lack elements in
 * the tables of the catalog, and puts others there in which they do not count
 * them.
 */
enum status
repair_large_values(struct repair *repair, struct error *err) MUST_CHECK;

/* Moves a file below the data directory to the same place in lost+found-N. */
enum status repair_move_away(
    struct repair *repair, const char *path, struct error *err) MUST_CHECK;

#endif
