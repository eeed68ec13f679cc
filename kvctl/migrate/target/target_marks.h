/*
 * target_marks - the marks of all targets of an import, and the deletion of the
 * keys that they cover.
 *
 * Each target commits independently, so their offsets differ. The import
 * resumes at the lowest one, and each target skips what it already has.
 */
#ifndef KVCTL_MIGRATE_TARGET_TARGET_MARKS_H
#define KVCTL_MIGRATE_TARGET_TARGET_MARKS_H

#include "kvctl/migrate/target/target_set.h"

/*
 * Returns the key of a target's mark for the import of this name. On a shard
 * that key is in one of its slots, and depends on all of them.
 */
void target_marks_key(const struct import_target *target, const char *name,
    char out[IMPORT_MARK_KEY_BYTES]);

/* Names the marks, and calls node_writer_load_mark() for each. */
enum status target_marks_load(
    struct target_set *set, const char *name, struct error *err) MUST_CHECK;

/* Returns the state from which all targets can resume (import_mark_join()). */
struct import_mark target_marks_common(const struct target_set *set);

/* Returns the highest offset of any target. */
uint64_t target_marks_furthest(const struct target_set *set);

/* Returns true for the key of one of these marks, or of its edit record. */
bool target_marks_have(const struct target_set *set, struct slice key);

/* Gives all targets the same mark. */
enum status target_marks_write(struct target_set *set,
    const struct import_mark *mark, struct error *err) MUST_CHECK;

/* Like target_marks_write(), but first deletes all keys of the scope. */
enum status target_marks_restart(struct target_set *set,
    const struct import_mark *mark, struct error *err) MUST_CHECK;

/* Deletes the scope's keys, except marks, in one database or with -1 in all. */
enum status target_marks_clear(const struct target_set *set,
    struct import_target *target, int database, struct error *err) MUST_CHECK;

enum status
target_marks_delete(struct target_set *set, struct error *err) MUST_CHECK;

/* Calls node_writer_discard_evicted() for each target. */
void target_marks_discard_evicted(struct target_set *set);

#endif
