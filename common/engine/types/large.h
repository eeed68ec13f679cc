/*
 * large - the metadata and the keys of a collection that spans many entries.
 *
 * As in Kvrocks, the key's own entry holds only metadata (the head), including
 * a version. The elements are in entries whose keys begin with that version, so
 * deleting or renaming the key is one write.
 *
 * Hashes, sets and sorted sets use linear hashing. Each bucket is an inline
 * value with the members of one range of hashes. The table grows by splitting
 * one bucket, and shrinks by merging two. A member is found in two lookups, and
 * a scan by hash ranges survives resizing. Lists, streams and also sorted sets
 * have a tree, whose root is in the metadata: tree.h. A long string may have
 * chunks instead of buckets: chunked_string.h.
 *
 * A hash with long values is sparse: its buckets are so narrow that nearly
 * every field has an entry of its own, and a scan finds the next one. While a
 * hash is converted, only the hashes below a boundary are sparse.
 *
 * Bytes and keys: FORMAT.md, "Large values". The entries are stored in
 * ELEMENTS_DATABASE (common/engine/command/key_space.h).
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_TYPES_LARGE_H
#define COMMON_ENGINE_TYPES_LARGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/engine/types/bucket_cuts.h"
#include "common/engine/types/tree.h"
#include "common/engine/types/value_type.h"

/* The average size of a bucket. Part of the format. */
#define BUCKET_BYTES 256u

#define BUCKETS_MAX ((uint32_t)1 << 31)

/* About as many tombstones as a store keeps until it compacts them. */
#define REMOVED_COUNT_MAX ((uint32_t)1 << 19)

/*
 * Counters with which a rank in an older state of a list is translated to the
 * current state.
 */
struct list_past {
	uint64_t pushed_left; /* elements, since it became large */
	uint64_t popped_left;
	uint64_t pushed_right;
	uint64_t middle; /* the last sequence that changed it in another way */
};

/* The field deadlines of a hash (hash_fields.h). Zeroed: it has none. */
struct large_deadlines {
	uint64_t count; /* of fields that have one; these are in the tree */
	uint64_t first_ms;
	uint64_t last_ms;
	/*
	 * Never in the store. If not 0, large.count omits the fields that had
	 * expired at this time, and the tree is not needed.
	 */
	uint64_t counted_ms;
};

struct large {
	enum value_type type;
	bool is_detached; /* a string whose only chunk holds all its bytes */
	uint64_t
	    version; /* unique; the sequence that created it, unless moved */
	uint64_t count; /* of elements, at least 1; or of chunks */
	uint64_t
	    bytes; /* element_size() of all; of a sorted set, in its hash */
	/* Types with buckets: */
	uint64_t seed; /* of the hashes */
	struct slice cuts; /* bucket_cuts.h; borrowed from the value */
	uint32_t buckets; /* from 1 to BUCKETS_MAX */
	uint32_t sparse_buckets; /* of a hash: see large_sparse_end() */
	uint32_t removed_count; /* of a hash: up to REMOVED_COUNT_MAX */
	/* Types with a tree: */
	uint32_t level;
	uint64_t next; /* struct tree */
	uint64_t record_count; /* struct tree */
	bool has_records;
	struct slice root; /* borrowed from the value, as are the ends */
	struct tree_end first; /* of a list */
	struct tree_end last;
	uint64_t due_ms; /* of the first garbage check: large_due_key() */
	union {
		struct list_past past; /* of a list */
		struct large_deadlines deadlines; /* of a hash */
	};
};

static inline bool
large_has_deadlines(const struct large *large)
{
	return (large->deadlines.count | large->deadlines.counted_ms) != 0 &&
	    large->type == VALUE_HASH;
}

/* For a hash with deadlines. */
static inline bool
large_fields_are_expired(const struct large *large, uint64_t now_ms)
{
	return large->deadlines.count == large->count &&
	    large->deadlines.last_ms <= now_ms;
}

/* Whether members are found by their hashes. */
static inline bool
large_has_buckets(enum value_type type)
{
	return value_type_is_collection(type_layout(type)->bucket_type);
}

/* Returns true if the type has both a tree and buckets that index it. */
static inline bool
large_has_index(enum value_type type)
{
	return value_type_is_ordered(type) && large_has_buckets(type);
}

/* Returns the element encoding in which `bytes` is counted. */
static inline enum value_type
large_counted_type(enum value_type type)
{
	return large_has_buckets(type) ? type_layout(type)->bucket_type : type;
}

/* Returns false if the value is not metadata that this release knows. */
bool large_open(struct slice value, struct large *out);

/* Decodes only the version. Returns 0 if the value is not metadata. */
uint64_t large_version(struct slice value);

/* Encodes the metadata. That of a string fits LARGE_HEAD_BYTES_MAX. */
#define LARGE_HEAD_BYTES_MAX 160
size_t large_head_bytes_max(const struct large *large);
struct slice large_head(const struct large *large, uint8_t *bytes);

/* Sets the fields that belong to one store: version, due_ms and past.middle. */
void large_rebase(
    struct large *large, uint64_t version, uint64_t due_ms, uint64_t sequence);

/* The tree of an ordered value. */
struct tree
large_tree(const struct large *large, const struct tree_nodes *nodes);

/* The tree of a hash: a sorted set of fields, with deadlines as scores. */
struct tree
large_deadline_tree(const struct large *large, const struct tree_nodes *nodes);

/* Returns the target number of buckets for a value of this size. */
uint32_t large_buckets(uint64_t count, uint64_t bytes);

uint32_t large_hash(uint64_t seed, struct slice member);

/* Linear hashing alone. A bucket's number is the lowest hash in its range. */
uint32_t large_bucket(uint32_t buckets, uint32_t hash);

/* Returns the number of the next bucket; 2^32 after the last. */
uint64_t large_bucket_end(uint32_t buckets, uint32_t bucket);

/* The hashes in a sparse bucket. Odd numbers are left to tree nodes. */
#define SPARSE_BUCKET_HASHES 2u

/*
 * Returns the hash before which the buckets are sparse, from 0 to 2^32. It is a
 * boundary of linear hashing, which applies from there on.
 */
static inline uint64_t
large_sparse_end(const struct large *large)
{
	return (uint64_t)large->sparse_buckets * SPARSE_BUCKET_HASHES;
}

/* Returns the bucket in which the value stores a hash. */
static inline uint32_t
large_bucket_at(const struct large *large, uint32_t hash)
{
	uint32_t bucket;

	if (hash < large_sparse_end(large))
		return hash - hash % SPARSE_BUCKET_HASHES;
	bucket = large_bucket(large->buckets, hash);
	return LIKELY(large->cuts.size == 0)
	    ? bucket
	    : bucket_cuts_floor(large->cuts, bucket, hash);
}

/* Returns the bucket after one that is not sparse; 2^32 after the last. */
uint64_t large_bucket_after(const struct large *large, uint32_t bucket);

static inline uint32_t
large_bucket_of(const struct large *large, struct slice member)
{
	return large_bucket_at(large, large_hash(large->seed, member));
}

/* The two buckets that the last split produced. `buckets` is at least 2. */
struct halves {
	uint32_t first;
	uint32_t second;
};
struct halves large_halves(uint32_t buckets);

/*
 * Keys in ELEMENTS_DATABASE. Buckets have even numbers and tree nodes odd ones,
 * so all elements of a value form one key range.
 */
#define LARGE_KEY_BYTES_MAX 17
struct large_key {
	uint8_t bytes[LARGE_KEY_BYTES_MAX];
	uint8_t size;
};

static inline struct slice
large_key_slice(const struct large_key *key)
{
	return slice_of(key->bytes, key->size);
}

/* A version's buckets sort after its owner key, and before the next one. */
struct large_key large_bucket_key(uint64_t version, uint32_t bucket);

struct large_key large_node_key(uint64_t version, uint32_t node);

/* Decodes the key of a bucket or a node; false for any other key. */
bool large_bucket_take(struct slice key, uint32_t *bucket);

/* Decodes the version in an owner, bucket or node key; false for others. */
bool large_key_version(struct slice key, uint64_t *version);

/* The key of the entry that holds the stored key of the version's owner. */
struct large_key large_owner_key(uint64_t version);

/*
 * The key of an entry that schedules an ELEMENTS_COLLECT of the version. These
 * keys sort by time.
 */
struct large_key large_due_key(uint64_t due_ms, uint64_t version);

/*
 * Rounds the time of such an entry: even for a recurring check and odd for a
 * single one, so that neither overwrites the other.
 */
static inline uint64_t
large_due_ms(uint64_t due_ms, bool follows)
{
	return follows ? (due_ms + 1) & ~UINT64_C(1) : due_ms | 1;
}

/* Returns the size that the value would have inline. */
size_t large_packed_size(const struct large *large);

/* Decodes a large_due_key(); false for any other key. */
bool large_due_take(struct slice key, uint64_t *due_ms, uint64_t *version);

/*
 * The key of an entry that schedules an ELEMENTS_RECLAIM of a hash of any size.
 * Its value is `stored_key`. These keys sort by time, after all versions.
 */
struct large_key large_field_due_key(uint64_t due_ms, struct slice stored_key);

/* Returns a key before all of those with this time, and after earlier ones. */
struct large_key large_field_due_bound(uint64_t due_ms);

bool large_field_due_decode(struct slice key, uint64_t *due_ms);

/*
 * Such an entry has this deadline, which never comes. So the store knows that
 * it has deadlines when it finds that the clock has leapt (TIME.md).
 */
#define FIELD_DUE_DEADLINE_MS ((uint64_t)1 << 62)

#endif
