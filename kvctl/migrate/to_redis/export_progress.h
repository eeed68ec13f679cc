/*
 * export_progress - the position of an export to a Redis: a watch cursor, and
 * that of a scan of the node's keys. That scan runs at the start and after
 * missed changes, and skips the entries that are unchanged by their sequence.
 *
 * Format  "kvctl 1 OWNER FEED STORE DELETES SINCE AGAIN DATABASE KEY" in
 *         the Redis. An absent field is "-", and the key is not escaped.
 *         OWNER is a letter and the fields of struct export_owner, in 5, 4
 *         and 6 hexadecimal digits. The letter is "o" if only DATABASE is
 *         exported, and else "w". Release 0.7.0 writes 16 random digits there.
 */
#ifndef KVCTL_MIGRATE_TO_REDIS_EXPORT_PROGRESS_H
#define KVCTL_MIGRATE_TO_REDIS_EXPORT_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/limits.h"
#include "common/protocols/binary/frame_format.h"

#define EXPORT_OWNER_BYTES 16
#define EXPORT_STORE_BYTES 32

/* Of `since` and `again`: the keys are not gone over. */
#define EXPORT_NOT UINT64_MAX

struct export_progress {
	/* The cursor after the last change; "": from now on. */
	char feed[FRAME_PLACE_BYTES_MAX + 1];
	char store[EXPORT_STORE_BYTES + 1]; /* the id of the node's */
	/* Keys are to be deleted there that are not here: it is "all". */
	bool deletes;
	/*
	 * Entries of greater sequences are sent, from this key on; then, if
	 * changes were missed meanwhile, those greater than `again`.
	 */
	uint64_t since;
	uint64_t again;
	uint8_t database;
	size_t key_size;
	uint8_t key[KEY_BYTES_MAX + 1]; /* a scan continues after a key */
	int only_database; /* the only one that is exported, or -1 */
	bool has_all_databases; /* as decoded; release 0.7.0 does not say */
	uint64_t known_ms; /* when no later change was known; not saved */
};

/* The writer of a position, and the state of the Redis after that write. */
struct export_owner {
	uint32_t process; /* random */
	uint32_t run; /* a hash of the server's run_id */
	uint32_t writes; /* write_count.h */
};

/* Only these bits are stored. */
#define EXPORT_PROCESS_MASK 0xfffffU
#define EXPORT_RUN_MASK 0xffffU
#define EXPORT_WRITES_MASK 0xffffffU

/* Replaces the owner in the result of export_progress_encode(). */
void export_progress_set_owner(struct buffer *text, struct export_owner owner);

/* Returns false if the text is no position, or one of release 0.7.0. */
bool export_progress_find_owner(struct slice text, struct export_owner *out);

/* Sends only the changes from now on. */
#define EXPORT_PROGRESS_NOW        \
	((struct export_progress){ \
	    .since = EXPORT_NOT, .again = EXPORT_NOT, .only_database = -1})

/* Returns false if the key is too long. */
bool export_progress_set_key(struct export_progress *place, struct slice key);

void
export_progress_encode(const struct export_progress *place, struct buffer *out);

/* Returns false if the text is not a position. */
bool export_progress_decode(struct slice text, struct export_progress *place);

/* Returns the sequence of the last change received, or 0 if it is unknown. */
uint64_t export_progress_sequence(const struct export_progress *place);

/* Sets the watch cursor. A cursor that is too long is truncated. */
void export_progress_move(struct export_progress *place, struct slice feed);

/*
 * Returns false if the position is of another store than a node with this
 * cursor and id. Members share the history of their cursors. A single node
 * changes it at a restart, but keeps its id.
 */
bool export_progress_is_of(
    const struct export_progress *place, struct slice feed, const char *store);

/*
 * Changes are missing before `feed`, by a node with this store: the keys have
 * to be gone over for what came since the last place, or for all if that was
 * of another store, or of this one before it was restored.
 */
void export_progress_miss(
    struct export_progress *place, struct slice feed, const char *store);

/* All keys have been gone over. */
void export_progress_end_round(struct export_progress *place);

#endif
