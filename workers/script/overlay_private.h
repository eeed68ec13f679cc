/*
 * overlay_private - the state of an overlay. overlay.c has its rounds and keys,
 * overlay_values.c their values, overlay_reads.c reads, overlay_write.c writes,
 * and overlay_log.c logs the commands. overlay_commit.c encodes a commit, with
 * net_change.c for merged commands, and overlay_measure.c measures it. Together
 * they exceed the limit of a file.
 */
#ifndef WORKERS_SCRIPT_OVERLAY_PRIVATE_H
#define WORKERS_SCRIPT_OVERLAY_PRIVATE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/command.h"
#include "common/engine/command/key_space.h"
#include "common/protocols/workers/script_message.h"
#include "common/engine/types/value_type.h"
#include "workers/script/overlay.h"
#include "workers/script/value_pool.h"
#include "common/engine/apply/held_value.h"

#define NO_INDEX UINT32_MAX

/*
 * The cost of replaying a command is its size, the bytes that it rewrites, and
 * this much. So a replay of limited cost has a limited number of commands.
 */
#define COMMAND_COST_BYTES 64u

/*
 * Sequence numbers in the overlay begin here, above all those of the store. So
 * the version of a large collection shows whether a script has created it.
 */
#define OVERLAY_SEQUENCE_MIN ((uint64_t)1 << 60)

/* Each run of the index is over twice as long as the next. */
#define INDEX_RUNS_MAX 32

/* A key that was read or written, or a written part of a large collection. */
struct overlay_key {
	struct slice name;
	union {
		uint8_t *value; /* owned; if is_present */
		struct cell *cell; /* if is_held */
	};
	union {
		uint64_t
		    sequence; /* in the snapshot, if is_checked; 0: absent */
		uint32_t writer; /* if is_carried: script_set_id() */
	};
	uint64_t deadline_ms;
	uint32_t value_size; /* 0 if is_held */
	uint32_t commit_bytes; /* its part of overlay.commit_bytes */
	uint32_t hash;
	uint32_t next; /* in its hash bucket */
	uint32_t next_in_set; /* set by overlay_end() */
	uint32_t script; /* one that has used the key, or NO_INDEX */
	/* Of the logged groups that write the key, all saturating: */
	uint32_t replay_bytes; /* their cost */
	uint32_t rewritten_bytes; /* the part of it that the store limits */
	uint8_t group_count;
	uint8_t type; /* enum value_type */
	uint16_t database;
	bool is_checked : 1; /* read from the snapshot */
	bool is_carried : 1; /* written by a round that this one continues */
	bool may_expire : 1; /* it was carried over with a future deadline */
	bool was_large : 1; /* in the snapshot */
	bool is_written : 1; /* the overlay hides the snapshot's entry */
	bool is_present : 1; /* written, and not deleted */
	bool is_dirty : 1; /* written in this round */
	bool is_held : 1; /* the write set has the value: overlay_values.c */
	bool is_pooled : 1; /* `value` is in overlay.pool */
	bool was_held : 1; /* it is in overlay.held_keys */
	bool is_large : 1; /* a large collection or chunked string, or a part */
	bool is_indexed : 1;
	bool is_linked : 1; /* a command passed data to or from another key */
	bool is_copied : 1; /* the source or target of a COPY or RENAME */
	bool has_middle_edit : 1; /* such as XDEL or XSETID */
	bool has_new_deadline : 1; /* one that the snapshot does not have */
	bool reuses_deadline : 1; /* a later write depends on that deadline */
	bool has_held_expiry : 1; /* a write may have found an expired field */
	bool uses_field_deadlines : 1; /* copied or compared, and may be held */
	bool is_merged : 1; /* committed as its net change */
};

/* A key that the group in evaluation has looked up or written. */
struct group_key {
	uint32_t index; /* in overlay.keys */
	bool is_written;
};

/* The written keys in sorted runs. */
struct overlay_index {
	uint32_t *keys; /* indexes of overlay.keys */
	uint32_t count;
	uint32_t capacity;
	uint32_t run_ends[INDEX_RUNS_MAX]; /* later keys are not sorted yet */
	uint32_t run_count;
};

/* The ranges that a round has scanned. */
struct overlay_ranges {
	struct snapshot_position snapshot;
	struct buffer list; /* range_list_add() */
	/* Of the listed key that expires first; 0: there is no such key. */
	uint64_t first_deadline_ms;
	uint8_t expiring_database;
	struct buffer expiring_key;
};

struct overlay {
	size_t budget_bytes; /* OVERLAY_BYTES_MAX, or less by memory.limit */
	size_t bytes_max; /* the budget, unless the round spills */
	struct tcp_store snapshot;
	uint64_t now_ms; /* by which expiry is judged */
	uint64_t shown_ms; /* the current time: see overlay_write.c */
	uint64_t sequence; /* of the next group */
	bool is_disk_short;
	bool has_additions; /* more than removals; known on a short disk */
	bool has_events;
	bool reads_directly; /* overlay_read_directly() */
	bool is_kept; /* for overlay_continue() */
	uint32_t place; /* the number of rounds that this one continues */
	uint64_t taken_bytes; /* overlay_taken_bytes() */
	/* Keys */
	struct arena names;
	struct overlay_key *keys;
	uint32_t count;
	uint32_t capacity;
	uint32_t *buckets;
	uint32_t bucket_count; /* a power of two, at least `count` */
	struct overlay_index index;
	struct buffer held_keys; /* indexes of `keys`, uint32_t each */
	size_t value_bytes; /* without held values */
	size_t pooled_bytes; /* the part of them that is in the pool */
	struct value_pool pool;
	size_t commit_bytes; /* of the values that a commit must carry whole */
	bool has_field_deadlines; /* a write has met or made such a hash */
	bool has_large; /* a large collection was written */
	bool has_long_string; /* overlay_can_edit() may succeed */
	struct command ranges[BATCH_RANGES_MAX]; /* FLUSHDB and FLUSHALL */
	uint32_t range_count;
	struct overlay_ranges ranges_read;
	/* Scripts */
	uint32_t sets[SCRIPTS_MAX]; /* union-find: the parent of each */
	uint32_t clients[SCRIPTS_MAX];
	uint32_t first_keys[SCRIPTS_MAX]; /* of each set, by overlay_end() */
	bool keeps_commands[SCRIPTS_MAX];
	uint32_t script_count;
	/* The groups that have changed something: overlay_log.c. */
	struct buffer log;
	bool is_log_dropped;
	/* The group that is being evaluated */
	struct write_set *writes;
	struct group_key *group_keys;
	uint32_t group_key_capacity;
	struct batch_builder timed_group; /* overlay_fix_times() */
	struct buffer reply;
};

/* Held metadata is empty before overlay_encode() or overlay_end(). */
static inline struct slice
overlay_key_value(const struct overlay_key *key)
{
	return key->is_held ? held_value_bytes(key->cell)
			    : slice_of(key->value, key->value_size);
}

/* Returns the time to live of a key that has not expired; at least 1. */
static inline uint64_t
overlay_ttl_ms(const struct overlay *overlay, uint64_t deadline_ms)
{
	return deadline_ms > overlay->shown_ms ? deadline_ms - overlay->shown_ms
					       : 1;
}

/* Returns true for a part of a large collection, which commands cannot name. */
static inline bool
overlay_key_is_part(const struct overlay_key *key)
{
	return key->database == ELEMENTS_DATABASE;
}

/* These two iterate over the keys of a set, after overlay_end(). */
static inline struct overlay_key *
overlay_first_key(const struct overlay *overlay, uint32_t set)
{
	uint32_t index = overlay->first_keys[set];

	return index == NO_INDEX ? NULL : &overlay->keys[index];
}

static inline struct overlay_key *
overlay_next_key(const struct overlay *overlay, const struct overlay_key *key)
{
	return key->next_in_set == NO_INDEX ? NULL
					    : &overlay->keys[key->next_in_set];
}

/* overlay.c */

/*
 * Returns true if a commit of final values writes the key. A key that was and
 * is absent needs no write, so taking and releasing a lock costs no sync.
 */
bool overlay_key_is_changed(const struct overlay_key *key);

/* Returns NULL if no script has used the key. */
struct overlay_key *overlay_find(
    const struct overlay *overlay, unsigned database, struct slice name);

/*
 * Finds or adds a key for the current script, which joins the set of the key.
 * Pointers to other keys become invalid.
 */
struct overlay_key *
overlay_use(struct overlay *overlay, unsigned database, struct slice name);

/*
 * Raises bytes_max from the budget to OVERLAY_BYTES_MAX, if the disk has room
 * for the excess. Returns true if the limit has changed.
 */
bool overlay_raise_limit(struct overlay *overlay);

/* Fails if the keys, with `more_bytes` of new values, exceed a limit. */
enum status overlay_check_size(
    struct overlay *overlay, size_t more_bytes, struct error *err) MUST_CHECK;

/* Returns true if a FLUSHDB or FLUSHALL of this round covers the key. */
bool overlay_is_flushed(
    const struct overlay *overlay, unsigned database, struct slice name);

/* Deletes the keys that a DELETE_RANGE covers. */
void overlay_flush(struct overlay *overlay, struct command range);

/* overlay_values.c */

/* Replaces the key's value with a copy of `value`. */
void overlay_set_value(struct overlay *overlay, struct overlay_key *key,
    enum value_type type, struct slice value);

/* Pads the key's own copy of its value with zeroes to `size` bytes. */
void overlay_extend_value(
    struct overlay *overlay, struct overlay_key *key, size_t size);

/* Replaces the key's value with a reference to the write set. */
void overlay_hold_value(struct overlay *overlay, struct overlay_key *key,
    enum value_type type, struct cell *cell);

/* Prepares overlay_key_value(). Must not be called during an evaluation. */
static inline void
overlay_encode(const struct overlay *overlay, const struct overlay_key *key)
{
	if (key->is_held)
		held_value_encode(overlay->writes, key->cell);
}

/* Copies all held values, and empties the write set. */
void overlay_copy_held(struct overlay *overlay);

/* overlay_reads.c */

/* Reads a key for the current script, and records the read. */
enum status
overlay_get(struct overlay *overlay, unsigned database, struct slice name,
    struct tcp_entry *out, bool *found, struct error *err) MUST_CHECK;

/* Reads a key that overlay_use() has returned. */
enum status overlay_get_used(struct overlay *overlay, struct overlay_key *key,
    struct tcp_entry *out, bool *found, struct error *err) MUST_CHECK;

/* overlay.c: scanned ranges */

/* Records that the current script depends on which keys the range has. */
void overlay_ranges_add(
    struct overlay *overlay, unsigned database, const struct key_range *range);

/* Records a key of the snapshot that a scan has returned. */
void overlay_ranges_note_key(
    struct overlay *overlay, unsigned database, const struct tcp_entry *entry);

/* Adds the set's checks of ranges. Returns false if the batch has no room. */
bool overlay_ranges_add_checks(const struct overlay *overlay, uint32_t set,
    struct batch_builder *out) MUST_CHECK;

/* overlay.c: the index of written keys */

/* Adds a written key, unless the index has it. */
void overlay_index_add(struct overlay *overlay, struct overlay_key *key);

/*
 * Calls visit() for each written or deleted key of a database in `range`. The
 * order is unspecified. visit() may read keys, but must not write any.
 */
void overlay_index_visit(struct overlay *overlay, unsigned database,
    const struct key_range *range,
    void (*visit)(void *context, const struct overlay_key *key), void *context);

/* overlay_log.c */

/* The round then commits the net change of every key. */
void overlay_log_drop(struct overlay *overlay);

/* Logs a group of the current script. Drops the log if it gets too large. */
void overlay_log_add(
    struct overlay *overlay, enum event_label label, struct slice commands);

/*
 * Adds the logged commands of a set, except those of merged keys. Returns false
 * if the batch has no room.
 */
bool overlay_log_replay(struct overlay *overlay, uint32_t set,
    bool has_merged_keys, struct batch_builder *out) MUST_CHECK;

#endif
