/*
 * fence - the key ranges that are read-only for clients during a migration.
 *
 * All fences of a store are one entry, FENCES_KEY, which applying treats like
 * any other. Frontends enforce them, and the write sink makes sure that they
 * have used the current ones. kvctl/migrate/README.md has the design, and
 * FORMAT.md, "Fences", the bytes.
 *
 * Ownership  A decoded fence borrows its bytes. A set has a copy of them.
 * Threads    A set does not change once it is shared. Any thread may retain it.
 * Limits     FENCES_MAX in a store.
 */
#ifndef COMMON_ENGINE_COMMAND_FENCE_H
#define COMMON_ENGINE_COMMAND_FENCE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"

#define FENCES_MAX 64U

/* An import stores the deadlines of keys about 3,000 years later. */
#define DEADLINE_HOLD_MS UINT64_C(100000000000000)

#define FENCE_OPEN_FOREVER UINT64_MAX

/* These numbers are part of the encoding. */
enum fence_kind {
	FENCE_IMPORT = 1, /* its keys have held deadlines */
	FENCE_EXPORT = 2, /* the clients have gone back to a Redis */
	FENCE_SCAN = 3, /* of import --scan; these may overlap each other */
};

/* These bits are part of the encoding. */
enum fence_flag {
	FENCE_COVERS_LIBRARIES = 0x01,
	/* Clients may have written in the range since the import began. */
	FENCE_HAS_CLIENT_WRITES = 0x02,
};

/* The databases and the keys are its scope, which identifies it. */
struct fence {
	enum fence_kind kind;
	uint8_t flags;
	uint8_t first_database;
	uint8_t last_database;
	struct key_range keys;
	uint64_t open_until_ms; /* clients may write before this time */
	/*
	 * If set, an import's fence is void without this key in first_database.
	 * A scan has the name of its source here, which is part of its scope.
	 */
	struct slice mark_key;
};

void fence_encode(const struct fence *fence, struct buffer *out);

/* Takes the next fence. Returns false at the end, or if it is malformed. */
bool fence_decode(struct slice *bytes, struct fence *out);

bool fence_has_same_scope(const struct fence *fence, const struct fence *other);
bool fence_overlaps(const struct fence *fence, const struct fence *other);
bool
fence_has_key(const struct fence *fence, unsigned database, struct slice key);

/* Returns true if the command may change something that the fence covers. */
bool fence_covers(const struct fence *fence, const struct command *command);

static inline bool
fence_is_open(const struct fence *fence, uint64_t now_ms)
{
	return now_ms < fence->open_until_ms;
}

/* Returns why a write is refused, and the remedy, as a constant. */
const char *fence_refusal(const struct fence *fence);

/* Returns "import", "cutover" or "export", as INFO reports it. */
const char *fence_state(const struct fence *fence, uint64_t now_ms);

/* Appends the system key that exists once a client has written in the scope. */
void fence_written_key(const struct fence *fence, struct buffer *out);

struct fence_set {
	atomic_uint references;
	bool holds_deadlines; /* some fence is a FENCE_IMPORT */
	unsigned count;
	struct fence fences[FENCES_MAX];
	uint8_t bytes[];
};

#define FOR_EACH_FENCE(each, set)                                     \
	for (const struct fence *each = (set) ? (set)->fences : NULL; \
	     each != NULL && each < (set)->fences + (set)->count; each++)

/*
 * Decodes the entry's value up to the first malformed fence, and keeps those
 * for which is_valid() holds. Returns NULL if none is left.
 */
struct fence_set *fence_set_decode(struct slice value,
    bool (*is_valid)(void *context, const struct fence *fence), void *context);

/* Both accept NULL. */
struct fence_set *fence_set_retain(struct fence_set *set);
void fence_set_close(struct fence_set *set);

/* Set in the stamp of a batch that a frontend has checked against fences. */
#define FENCE_STAMP_BIT (UINT64_C(1) << 47)

/* Takes the sequence of their entry, which is 0 if there is none. */
static inline uint64_t
fence_stamp(uint64_t sequence)
{
	return FENCE_STAMP_BIT | (sequence & (FENCE_STAMP_BIT - 1));
}

static inline bool
fence_stamp_is_outdated(uint64_t stamp, uint64_t sequence)
{
	return stamp >= FENCE_STAMP_BIT && stamp != fence_stamp(sequence);
}

/* Adds a group that changes nothing. Returns false if there is no room. */
bool fence_add_empty_group(struct batch_builder *batch) MUST_CHECK;

/*
 * A leader logs empty groups in place of a batch with an outdated stamp. This
 * returns their number, by which the writer recognizes the reply.
 */
static inline uint32_t
fence_substitute_groups(size_t group_count)
{
	return group_count == 1 ? 2 : 1;
}

#endif
