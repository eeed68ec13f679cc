/*
 * disk_space - tracks the free disk space, which writes it allows, and when the
 * reserve is released and reacquired. The policy is in space.h.
 *
 * The reserve is a file, DATA/shard-N/reserve, with allocated blocks but no
 * content. It keeps those blocks while others fill the disk, and is shrunk to
 * give them to essential work (flushes, the manifest, compactions). Removing it
 * by hand does no harm.
 *
 * Threads  The engine's thread alone.
 */
#ifndef STORAGED_SCHEDULER_DISK_SPACE_H
#define STORAGED_SCHEDULER_DISK_SPACE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/space_room.h"
#include "common/base/status.h"

/* Idle readers have left the tables that a compaction has replaced by then. */
#define DISK_SPACE_READERS_HOLD_MS 2000

struct batch;
struct disk_space;
struct shard_config;

/* Looks for the first time, and makes room for recovery. Borrows `config`. */
enum status disk_space_open(const struct shard_config *config,
    struct disk_space **out, struct error *err) MUST_CHECK;
/* NULL is allowed. */
void disk_space_close(struct disk_space *space);

/* The disk space that the store is about to use. */
struct disk_demand {
	uint64_t owed_bytes; /* for what memtables hold */
	uint64_t table_bytes; /* that it has already */
	uint64_t needed_bytes; /* free ones, without which jobs would fail */
	bool flushes; /* a memtable is frozen */
	bool compacts; /* a compaction may hold some for a while */
	uint64_t reclaimed_sequence; /* as in struct compactor */
};

/* Looks again, if it is time to, and sees to the reserve; true if it has. */
bool disk_space_check(struct disk_space *space,
    const struct disk_demand *demand, uint64_t now_ms);

/*
 * Counts a batch that is about to be written. True if a limit may be reached
 * with it: then disk_space_check() looks again, whatever the time, and is to
 * be called when all before it has been applied.
 */
bool disk_space_count(struct disk_space *space, const struct batch *batch);

/*
 * Called when something has just failed for want of `bytes`: gives up that
 * much of the reserve. True if there was any.
 */
bool disk_space_give(struct disk_space *space, uint64_t bytes);

/* Whether recovery can write that much and has what it needs to end. */
bool disk_space_is_there(struct disk_space *space, uint64_t bytes);

/* OK if the batch may be written as things are; else says why not. */
enum status
disk_space_admit(struct disk_space *space, const struct batch *batch,
    uint64_t owed_bytes, uint64_t now_ms, struct error *err) MUST_CHECK;

/* Slows writers below this lasting headroom (write_throttle.h). 0: never. */
void disk_space_throttle_below(
    struct disk_space *space, uint64_t headroom_bytes, uint64_t now_ms);
uint64_t disk_space_throttle_level(const struct disk_space *space);

/* BUSY if the next write must wait for that reason. */
enum status disk_space_check_throttle(
    const struct disk_space *space, struct error *err) MUST_CHECK;

/*
 * Counts what a batch is about to put into the memtable, which can be far more
 * than it carries. Refuses only a batch that disk_space_admit() has just taken
 * for draining, and so never a committed entry.
 */
enum status disk_space_spend(
    struct disk_space *space, uint64_t bytes, struct error *err) MUST_CHECK;

enum space_state disk_space_state(const struct disk_space *space);
uint64_t disk_space_free_bytes(const struct disk_space *space);
uint64_t disk_space_held_bytes(const struct disk_space *space);

struct space_room disk_space_room(const struct disk_space *space);

/* Returns about how many bytes may be written before the soft limit. */
int64_t disk_space_headroom(const struct disk_space *space);

/* Returns the headroom once compaction has given back what it was lent. */
int64_t disk_space_lasting_headroom(const struct disk_space *space);

/*
 * Returns the borrowed bytes that compaction is sure to give back. They do not
 * count against the soft limit.
 */
uint64_t disk_space_lent_bytes(const struct disk_space *space);

/* Returns the room between the soft and the hard limit. */
uint64_t disk_space_lendable_bytes(const struct disk_space *space);

/* Returns the demand at the last look, which that headroom is based on. */
const struct disk_demand *disk_space_demand(const struct disk_space *space);

/* Call when a compaction starts. A gathering of small tables is not a merge. */
void
disk_space_note_start(struct disk_space *space, bool is_merge, uint64_t now_ms);

/* Call when a compaction fails. */
void disk_space_note_failure(struct disk_space *space);

/* Call when tables of that size leave the catalog. */
void disk_space_note_replacement(struct disk_space *space, uint64_t bytes);

/*
 * Returns the space that the last compaction takes for its output, or for the
 * input tables that readers still have open.
 */
uint64_t disk_space_borrowed_bytes(const struct disk_space *space);

/* Returns true if deletes are refused, or are about to be. */
bool disk_space_is_full(const struct disk_space *space);

/* Returns true if all compactions had returned their space at the last look. */
bool disk_space_is_settled(const struct disk_space *space);

/* How compaction behaves while the disk is not short. Zeroed: as usual. */
struct disk_care {
	uint64_t kept_bytes; /* of headroom, which it must leave */
	bool reclaims_early; /* it frees space as on a short disk */
	bool pauses_compaction; /* none starts, so that the disk settles */
};

void disk_space_set_care(struct disk_space *space, struct disk_care care);

/* Returns true if no compaction may start now. */
bool disk_space_pauses_compaction(const struct disk_space *space);

/* Returns true if the disk is short, or space is reclaimed early. */
bool disk_space_is_tight(const struct disk_space *space);

/* Returns the free bytes that are needed for all writes to be accepted. */
uint64_t disk_space_floor(const struct disk_space *space, uint64_t owed_bytes);

/* Returns the bytes that a compaction must leave free. */
uint64_t disk_space_compaction_floor(const struct disk_space *space);

/*
 * Returns a second floor, which keeps the headroom of `struct disk_care`. It
 * changes with the writes, and a running compaction may read it on any thread.
 */
const _Atomic uint64_t *
disk_space_protected_bytes(const struct disk_space *space);

/* Returns where a merge stores the size of its output, on any thread. */
_Atomic uint64_t *disk_space_output_bytes(struct disk_space *space);

/* Returns the free bytes above both floors. */
uint64_t disk_space_budget(const struct disk_space *space);

#endif
