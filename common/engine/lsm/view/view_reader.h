/*
 * view_reader - how a process other than `storaged` reads the store.
 *
 * Holds the current view of one shard and moves on to the next when there is
 * one. Between a request and its answer no other process is involved.
 *
 * Why what is read is right. A refresh loads the published sequence S and
 * after it the number of the current view; where that is the view V which
 * the reader has open, V was current at the moment when S was loaded. Then
 *
 *   - nothing up to S is missing in V: the writer publishes a view with a new
 *     memtable before any sequence in it (release stores, acquire loads), so
 *     a view that was current when S was published, or later, has all its
 *     memtables; and it drops a memtable only together with listing the table
 *     that replaces it;
 *   - nothing above S is shown: entries of memtables carry their sequence,
 *     and a view lists a table only when all of it is published. So tables
 *     need no look at their sequences, which is as well: they hold just the
 *     newest version of a key, and one that was overwritten cannot be found;
 *   - so an answer is the state of the store at exactly S, which was the
 *     published one at a moment between the arrival of the request's bytes
 *     and the answer: reads are linearizable, on one node.
 *
 * When the number is another one, the reader opens that view, and loads S
 * only then. Loading S before opening is wrong: while the files are opened
 * the store goes on, and the new view's tables may hold more than S, the
 * older versions being gone. If the view is no longer current after S was
 * loaded, the reader opens the next one. Otherwise it would report a sequence
 * and an applied index whose writes it cannot find.
 *
 * A refresh made before the request's bytes had arrived proves nothing for
 * that request: a write may have been acknowledged in between. So: one
 * refresh for each time that bytes arrive, and none is kept for later.
 *
 * Nobody counts readers. A reader holds the files of its view open, and those
 * that were unlinked meanwhile take up space until it moves on. A busy reader
 * does so with its next request; an idle one by view_reader_idle_refresh(),
 * which its owner calls from a timer, once a second or so. It opens the new
 * view at once, and does not just close the old one: most files are shared
 * by both, and closing them would lose what is known of their blocks.
 *
 * A refresh also pins the active memtable if that recycles versions of parts
 * (memtable_pin.h). The pin stays until its owner advances or releases it.
 * Scans and view_reader_pin() have pins of their own.
 *
 * Failure    A file that is gone means that the view is no longer current:
 *            the control block is loaded again, a bounded number of times.
 *            What cannot be opened is STATUS_UNAVAILABLE with the reason, for
 *            this refresh; no state of the runtime directory ends the
 *            process. After a failed refresh nothing can be read: an old
 *            view would show old data.
 * Ownership  Results are the reader's, until its next call.
 * Threads    None inside: a reader belongs to one thread.
 */
#ifndef COMMON_ENGINE_LSM_VIEW_VIEW_READER_H
#define COMMON_ENGINE_LSM_VIEW_VIEW_READER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/command/key_space.h"
#include "common/engine/lsm/record/entry.h"
#include "common/engine/lsm/record/key_count.h"
#include "common/engine/lsm/view/control.h"

struct buffer;
struct clock;
struct fence_set;
struct range_set;
struct slot_table;
struct string_part;
struct table_misses;
struct view;
struct view_description;
struct view_largest;
struct view_reader;
struct view_sample_visitor;
struct view_scan;

struct view_reader_options {
	const char *runtime_directory; /* with shard-N below it */
	const char *data_directory; /* with shard-N/tables below it */
	unsigned shard;
	const struct clock *clock; /* borrowed while the reader is open */
	/*
	 * Expiry is judged by the store clock alone, on which all replicas
	 * agree, and not by this node's clock where that is later.
	 */
	bool goes_by_store_clock;
	/* It reads for clients, who see the true deadlines: held_entry.h. */
	bool resolves_held;
	size_t cache_bytes; /* for decompressed blocks */
};

/*
 * Creates a reader that has opened nothing yet; paths are copied. It waits
 * for a store that is not there yet: refreshes fail until it is.
 */
struct view_reader *
view_reader_create(const struct view_reader_options *options);

/*
 * Creates a reader that stays at the sequence and the time of the last refresh,
 * which must have succeeded. It shares the view, must not be refreshed, and is
 * closed before `reader`.
 */
struct view_reader *view_reader_pin(struct view_reader *reader);

/* NULL is allowed. Scans are closed before it. */
void view_reader_close(struct view_reader *reader);

/* Changes the option `cache_bytes`. Not for a pinned reader. */
void view_reader_resize_cache(struct view_reader *reader, size_t cache_bytes);

/*
 * Moves on to what is current now. To be called when the bytes of a request
 * have arrived, before anything is read for it.
 */
enum status
view_reader_refresh(struct view_reader *reader, struct error *err) MUST_CHECK;

/* A refresh from a timer, which also finds a control block put anew. */
enum status view_reader_idle_refresh(
    struct view_reader *reader, struct error *err) MUST_CHECK;

/*
 * Releases the pin of the refreshes. Call when the reader may be idle for a
 * while. Until the next refresh, a read of ELEMENTS_DATABASE may fail.
 */
void view_reader_rest(struct view_reader *reader);

/*
 * Moves that pin to the last refresh. If there was none since the previous
 * call, releases it like view_reader_rest(), and returns false.
 */
bool view_reader_advance_pin(struct view_reader *reader);

/* Calls on_pin, unless it is NULL, whenever a refresh takes the pin. */
void view_reader_on_pin(
    struct view_reader *reader, void (*on_pin)(void *context), void *context);

/*
 * Looks up one key. LOOKUP_FOUND is a live entry: neither deleted nor
 * expired; *out is borrowed until the next call.
 */
enum status view_reader_get(struct view_reader *reader, struct slice key,
    struct entry *out, enum lookup *found, struct error *err) MUST_CHECK;

/* The same; one that has expired is found, too, as long as it is there. */
enum status view_reader_find(struct view_reader *reader, struct slice key,
    struct entry *out, enum lookup *found, struct error *err) MUST_CHECK;

/* Tables keep only the newest version of a key, and drop expired entries. */
struct view_horizon {
	uint64_t sequence; /* no table has a later write */
	uint64_t time_ms; /* no entry with a later deadline was dropped */
};

/* Returns the horizon of the open view; zeroes if there is none. */
struct view_horizon view_reader_horizon(const struct view_reader *reader);

/*
 * view_reader_find() as of a write that is not before the horizon. Not for
 * ELEMENTS_DATABASE, whose older versions may be recycled.
 */
enum status view_reader_find_at(struct view_reader *reader, struct slice key,
    uint64_t sequence, struct entry *out, enum lookup *found,
    struct error *err) MUST_CHECK;

/*
 * From now on looking up a key waits for no disk, nor do scans that begin: see
 * view_defer(). NULL: they wait, as at first. Returns what held before.
 */
struct table_misses *
view_reader_defer(struct view_reader *reader, struct table_misses *misses);

/* The list that view_reader_defer() has set. */
struct table_misses *view_reader_misses(const struct view_reader *reader);

/* While this is on, the value of a long string may have only its size. */
void view_reader_skip_strings(struct view_reader *reader, bool skips);

/*
 * Until it is called with NULL, a lookup may copy only this part of a long
 * string. The value then has its whole size, and NULL data; or the part's room
 * as its data, if the part is all of it.
 */
void view_reader_select_part(
    struct view_reader *reader, const struct string_part *part);

/*
 * Tells that these keys (VIEW_PREFETCH_MAX at a time) are about to be looked
 * up: several in one go then take about half the time. Changes nothing else.
 */
void view_reader_prefetch(
    struct view_reader *reader, const struct slice *keys, size_t count);

/*
 * Begins a scan over the keys from `start` up to but not including `end`
 * (empty: no bound), in the state that was refreshed to.
 */
enum status view_reader_scan(struct view_reader *reader, struct slice start,
    struct slice end, struct view_scan **out, struct error *err) MUST_CHECK;

/* Adds the range tombstones of that state to `into`, and seals it. */
enum status view_reader_ranges(struct view_reader *reader,
    struct range_set *into, struct error *err) MUST_CHECK;

/* Begins to look for the largest entries, in the state refreshed to. */
enum status view_reader_largest(struct view_reader *reader,
    struct view_largest **out, struct error *err) MUST_CHECK;

/* The time by which reads judge expiry, since the last refresh. */
uint64_t view_reader_now_ms(struct view_reader *reader);

/*
 * The time by which to tell how long a key lives yet. It goes on between the
 * entries of a replicated log, by which expiry is judged.
 */
uint64_t view_reader_shown_ms(struct view_reader *reader);

/* Up to which entry of a replicated log reads see everything. */
uint64_t view_reader_applied_index(const struct view_reader *reader);

/* By how much this node's clock is ahead of the store clock. */
uint64_t view_reader_lag_ms(const struct view_reader *reader);

/* In which spaces keys stand, at that sequence. */
struct key_spaces view_reader_spaces(const struct view_reader *reader);

/*
 * Returns the slot table at that sequence, or NULL if the store has none. It is
 * borrowed until the next refresh.
 */
static inline struct slot_table *
view_reader_slots(const struct view_reader *reader)
{
	/* It is the first member, because every request asks for it. */
	return *(struct slot_table *const *)reader;
}

/*
 * Returns the fences at that sequence, or NULL if there are none. They are
 * borrowed until the next refresh.
 */
const struct fence_set *view_reader_fences(const struct view_reader *reader);

/* Returns the sequence of their entry, or 0 if there is none. */
uint64_t view_reader_fences_sequence(const struct view_reader *reader);

/*
 * While this is on, reads return held deadlines as they are stored, despite the
 * option `resolves_held`. Returns the previous setting.
 */
bool view_reader_show_held(struct view_reader *reader, bool shows);

/* Returns true if reads return the true values of some held deadlines. */
bool view_reader_resolves_held(const struct view_reader *reader);

/* Returns the time by which reads expire fields: hash_field_time(). */
uint64_t view_reader_field_time(struct view_reader *reader);

/* Returns true if that table makes a key, in its stored form, foreign. */
bool
view_reader_is_foreign(const struct view_reader *reader, struct slice stored);

/* Returns at least the features of the store at that sequence. Not pinned. */
uint32_t view_reader_features(const struct view_reader *reader);

/* Grows whenever the slot table or the map of shards may have changed. */
uint64_t view_reader_shards_version(const struct view_reader *reader);

/* The sequence up to which reads see everything. */
uint64_t view_reader_sequence(const struct view_reader *reader);

/* Returns the files of the open view; NULL if the last refresh failed. */
const struct view_description *
view_reader_describe(const struct view_reader *reader);

/* Returns the size of the memtable at `index` of that description. */
size_t
view_reader_memtable_bytes(const struct view_reader *reader, size_t index);

/* Views that were opened so far. */
uint64_t view_reader_adopted_count(const struct view_reader *reader);

/* As view_take_damaged(), of the view that is open. */
uint64_t view_reader_take_damaged(struct view_reader *reader);

/*
 * About how many keys there are from `start` up to, not including, `end`
 * (empty: no bound). Overwritten, expired and range-deleted ones count until
 * compaction, and those in memtables do not yet.
 */
uint64_t view_reader_key_estimate(
    struct view_reader *reader, struct slice start, struct slice end);

/*
 * Adds `count` samples of that range to the estimate: see view_sample(). A
 * foreign key is no hit.
 */
void view_reader_sample(struct view_reader *reader, struct slice start,
    struct slice end, size_t count, struct key_estimate *estimate,
    const struct view_sample_visitor *visitor);

/*
 * Returns the sequence of the newest range deletion in the memtables, or 0. If
 * they cannot be read, returns the sequence of the newest write.
 */
uint64_t view_reader_newest_range(const struct view_reader *reader);

#endif
