/*
 * control - the one page by which `storaged` tells every reader what is
 * current: the view, the published sequence, the clocks, and how it takes
 * writes.
 *
 * It lies in the runtime directory as `shard-N/control` and stays the same
 * file while incarnations of `storaged` come and go: a new one adopts it, so
 * numbers go on and readers need not notice. Layout: control_format.h. In
 * which order a reader must load its words, and why, stands in view_reader.h.
 *
 * Failure    A block that is of another format, damaged or cut short is
 *            CORRUPT to a reader; control_create() replaces it.
 * Ownership  The caller closes what it created or opened.
 * Threads    One process writes. The loads may be made from any thread.
 */
#ifndef COMMON_ENGINE_LSM_VIEW_CONTROL_H
#define COMMON_ENGINE_LSM_VIEW_CONTROL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/space_room.h"
#include "common/base/status.h"

struct clock;
struct control;
struct file_system;

/* How `storaged` takes writes at the moment. */
enum control_write_state {
	CONTROL_WRITES_OK,
	CONTROL_WRITES_DELAYED, /* each message waits for delay_us */
	CONTROL_WRITES_READ_ONLY, /* refused: disk or memory is short */
	CONTROL_WRITES_DOWN, /* recovering, or stopped in order */
	CONTROL_WRITES_DELETES_ONLY, /* disk is short: the rest is refused */
};

/*
 * Opens the block at `path` to write, as a new incarnation: adopts a valid
 * one of this store and shard, else puts a fresh one in its place. Writes
 * are CONTROL_WRITES_DOWN until somebody says otherwise.
 */
enum status control_create(struct file_system *fs, const char *path,
    unsigned shard, const uint8_t *store_id, struct control **out,
    struct error *err) MUST_CHECK;

/* Opens the block at `path` to read. STATUS_NOT_FOUND where there is none. */
enum status control_open(const char *path, unsigned shard, struct control **out,
    struct error *err) MUST_CHECK;

/* Unmaps and frees; the file stays. NULL is allowed. */
void control_close(struct control *control);

/* False once another file, or none, stands under `path`. */
bool control_is_at(const struct control *control, const char *path);

/*
 * Marks the number of the current view, so that those who have the block
 * mapped look at its path again: nothing more will come here.
 */
#define CONTROL_RETIRED ((uint64_t)1 << 63)
void control_retire(struct control *control);

/* The id of the store, 16 bytes, borrowed until control_close(). */
const uint8_t *control_store_id(const struct control *control);

/* The words of the block, loaded in the order in which they stand here. */
struct control_state {
	uint64_t applied_index; /* all up to there is in that sequence */
	uint64_t store_clock_ms; /* the greatest stamp published */
	uint64_t published_sequence; /* the greatest one that may be read */
	uint64_t spaces; /* common/engine/command/key_space.h, as one word */
	uint64_t shards_sequence; /* control_publish_shards() */
	uint64_t fences_sequence; /* control_publish_fences() */
	uint64_t view_number; /* 0: none yet; may have CONTROL_RETIRED */
	uint64_t incarnation; /* how often the block was created */
	int64_t clock_offset_ms; /* monotonic clock to this node's */
	enum control_write_state write_state;
	uint32_t write_delay_us; /* 0 unless writes are delayed */
};

/* Acquire loads. A reader's belong inside bus_guard_run(). */
void control_load(const struct control *control, struct control_state *out);

/* The greatest sequence that may be read, alone. */
uint64_t control_published_sequence(const struct control *control);

/*
 * The time by which a read judges expiry: the later of the store clock and
 * of this node's clock.
 */
uint64_t
control_now_ms(const struct control_state *state, const struct clock *clock);

/*
 * Where a replicated log sets the store clock, whose own clock says 0 then: how
 * long ago it last did. It does so twice a second, or nobody leads and time
 * stands still.
 */
#define CONTROL_IDLE_MS_MAX 1000u
uint64_t
control_idle_ms(const struct control_state *state, const struct clock *clock);

/* Makes a view current, all of whose files exist. A release store. */
void control_publish_view(struct control *control, uint64_t view_number);

/*
 * Lets readers see everything up to `sequence`, which never falls, with the
 * store clock there. A release store.
 */
void control_publish_sequence(
    struct control *control, uint64_t sequence, uint64_t store_clock_ms);

/*
 * Says that everything up to entry `index` of the replicated log is in the
 * sequence that was published last. It never falls. A release store.
 */
void control_publish_index(struct control *control, uint64_t index);

/*
 * Says which spaces the keys stand in, from a sequence on that is published
 * after this. A release store.
 */
void control_publish_spaces(struct control *control, uint64_t spaces);

/*
 * Makes readers reload the slot table. Neither the table nor the map of
 * shards has changed after the batch that has `sequence`, which is published
 * after this. The word is 0 in a store without FEATURE_SHARDS. A release store.
 */
void control_publish_shards(struct control *control, uint64_t sequence);

/*
 * Announces the sequence of the entry FENCES_KEY, or 0 if there is none, before
 * that change is published. A release store.
 */
void control_publish_fences(struct control *control, uint64_t sequence);

/* Sets what readers add to the monotonic clock to know the time. */
void control_set_clock_offset(struct control *control, int64_t offset_ms);

void control_set_write_state(
    struct control *control, enum control_write_state state, uint32_t delay_us);

/*
 * Which expired entries may be destroyed, since no correction of the clock is
 * to bring them back (common/engine/command/TIME.md). Zeroed: none.
 */
struct control_expiry {
	uint64_t expired_ms; /* those with a deadline up to this time */
	uint64_t held_sequence; /* but those written up to this sequence ... */
	uint64_t held_ms; /* ... only so much later */
};

struct control_status {
	enum control_write_state write_state;
	struct space_room space;
	struct control_expiry expiry; /* of a store that is not replicated */
	uint32_t features; /* that the store has used: features.h */
	uint64_t fences_sequence; /* control_publish_fences() */
};

/* A reader's loads belong inside bus_guard_run(). */
void
control_load_status(const struct control *control, struct control_status *out);

void control_set_space(struct control *control, struct space_room room);
void control_set_expiry(
    struct control *control, const struct control_expiry *expiry);
void control_set_features(struct control *control, uint32_t features);

/*
 * The rest lets a reader see the store as of a recent sequence (README.md,
 * "Earlier states"). It may be called from any thread.
 *
 * A history lock is a lock on the block's file, from the offset that equals a
 * sequence. It outlasts `storaged`, and ends with its owner. If the kernel
 * refuses a lock, it protects nothing.
 */

struct batch_time {
	uint64_t first_sequence;
	uint64_t last_sequence;
	uint64_t clock_ms;
};

/* For storaged */

/* Records a batch in place of its writer's previous one. */
void control_add_time(
    struct control *control, uint64_t writer, const struct batch_time *batch);

/* Call before publishing a view whose tables hold the writes up to there. */
void control_set_flushed(struct control *control, uint64_t sequence);

/* Returns the oldest locked sequence, or `sequence` if that is older. */
uint64_t control_oldest_lock(const struct control *control, uint64_t sequence);

/* For readers, inside bus_guard_run() */

/* Returns the batch with a published sequence; zeroes if it was replaced. */
struct batch_time
control_time_at(const struct control *control, uint64_t sequence);

/* No table of a view that was opened before this call has a later write. */
uint64_t control_flushed(const struct control *control);

/* Takes the history lock, or moves it to a later sequence. */
void control_lock_history(struct control *control, uint64_t sequence);
void control_unlock_history(struct control *control);

#endif
