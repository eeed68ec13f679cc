/*
 * expiry_index - the deadlines of all keys, in the order of time, as entries of
 * the store; and the next write, which changes them.
 *
 *     in SYSTEM_DATABASE          value
 *     expiry:k DB KEY             its deadline
 *     expiry:t DEADLINE DB KEY    nothing
 *     expiry:place                struct expiry_cursor
 *     expiry:enabled              one bit: EXPIRIES_ENABLED_KEY
 *     expiry:gap                  nothing: CHANGE_EXPIRY_GAP_KEY
 *
 * What a write changes is known here before the store shows it.
 *
 * Ownership  Slices are borrowed until the next call.
 * Limits     One write has up to EXPIRY_PARTS_MAX parts, each of about
 *            EXPIRY_KEYS_MAX keys and EXPIRY_BYTES_MAX at most.
 */
#ifndef FRONTEND_CORE_STORE_EXPIRY_INDEX_H
#define FRONTEND_CORE_STORE_EXPIRY_INDEX_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/codec/hash_table.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "common/engine/reader/key_reader.h"

#define EXPIRY_PARTS_MAX 3u
#define EXPIRY_KEYS_MAX 2048u
#define EXPIRY_BYTES_MAX (1u << 20)

/* Longer keys are in no index. */
#define EXPIRY_KEY_BYTES_MAX 65000u

struct cold_reads;
struct write_client;

/* Stored as its last four fields: three u64 and a byte. */
struct expiry_cursor {
	uint64_t entry_sequence; /* changes with each write; 0: none is saved */
	/* The place in the feed up to which the index is valid. */
	uint64_t history;
	uint64_t sequence;
	uint64_t writer; /* a random number of the worker that has saved it */
	bool is_whole; /* no rebuild is running */
};

#define EXPIRY_CURSOR_BYTES 25

struct expiry_index {
	struct key_reader keys;
	struct cold_reads *cold; /* borrowed */
	struct batch_builder batch; /* the next write */
	struct batch_mark begun;
	struct hash_table indexed; /* the keys whose deadlines it changes */
	unsigned part_keys; /* changed by the current part */
	size_t part_offset; /* of that part in the batch */
	uint64_t earliest_ms; /* of the deadlines added; UINT64_MAX: none */
	bool requires_slots;
	bool has_range; /* nothing may follow in this write */
	struct buffer key;
	struct buffer value;
};

void expiry_index_init(struct expiry_index *index, struct view_reader *view,
    struct cold_reads *cold);
void expiry_index_deinit(struct expiry_index *index);

/* Reads the saved cursor; zeroes if there is none. */
enum status expiry_index_read_cursor(struct expiry_index *index,
    struct expiry_cursor *out, struct error *err) MUST_CHECK;

/* Returns `value`, which it fills. */
struct slice expiry_cursor_encode(
    const struct expiry_cursor *cursor, uint8_t value[EXPIRY_CURSOR_BYTES]);

/* The next write has nothing yet. */
void expiry_index_begin(struct expiry_index *index);
bool expiry_index_is_empty(const struct expiry_index *index);

/* Returns true if the current part has no room for another key. */
bool expiry_index_is_full(const struct expiry_index *index);

/*
 * Adds `place` and all that was gathered to the client's batch, as one group,
 * and commits it. False: there is no room now.
 */
bool expiry_index_send(struct expiry_index *index, struct write_client *client,
    const struct command *place, void *token);

/* The deadline of a key; 0: none. */
enum status expiry_index_find(struct expiry_index *index, unsigned database,
    struct slice key, uint64_t *out, struct error *err) MUST_CHECK;

/* From one deadline to another; 0: none. */
void expiry_index_change(struct expiry_index *index, unsigned database,
    struct slice key, uint64_t old_ms, uint64_t new_ms);

/* Announces that the key has expired. */
void expiry_index_report(
    struct expiry_index *index, unsigned database, struct slice key);

/* Makes the write fail unless the slot table still has this sequence. */
void expiry_index_require_slots(struct expiry_index *index, uint64_t sequence);

/* Lets a short disk admit the write, like one that drains a queue. */
void expiry_index_pass_short_disk(struct expiry_index *index);

/* Announces that some expired keys may go unreported. */
void expiry_index_announce_gap(struct expiry_index *index);

/*
 * Removes the deadlines of these keys of a database. Their entries in time
 * order remain.
 */
void expiry_index_forget(struct expiry_index *index, unsigned database,
    const struct key_range *range);

/* Removes all deadlines. */
void expiry_index_clear(struct expiry_index *index);

/* Returns the range of the entries that are ordered by key. */
struct key_range expiry_index_by_key(void);

/* Returns the key before the entries of this deadline, after earlier ones. */
struct slice
expiry_index_time_bound(struct expiry_index *index, uint64_t deadline_ms);

/* A scan of the index or of a database, of which each write takes a page. */
struct expiry_scan {
	unsigned database;
	struct buffer *resume; /* the first key */
	struct slice end;
	/* If not 0: as of this write, and of the time since_ms. */
	uint64_t sequence;
	uint64_t since_ms;
	/* The entry's key is that of its user. */
	enum status (*on_entry)(
	    void *context, const struct entry *entry, struct error *err);
	void *context;
};

/*
 * Calls on_entry for one page of entries, as the next part of the write. Leaves
 * in `resume` the first key that is not done, also on failure, or nothing at
 * the end. STATUS_COLD: the page is on the disk.
 */
enum status expiry_index_scan(struct expiry_index *index,
    const struct expiry_scan *options, struct error *err) MUST_CHECK;

/* Decoders of index entries. They return false for any other entry. */
struct expiry {
	unsigned database;
	struct slice key;
	uint64_t deadline_ms;
};
bool expiry_take_by_key(const struct entry *entry, struct expiry *out);
bool expiry_take_due(struct slice key, struct expiry *out);

#endif
