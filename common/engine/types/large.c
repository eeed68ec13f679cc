#include "common/engine/types/large.h"

#include <endian.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/engine/types/chunked_string.h"

/* The first byte of the metadata: the type, and the form in the high bits. */
#define HEAD_TYPE VALUE_HEAD_TYPE
#define HEAD_FORM 0x20u
#define HEAD_FORM_ENDS 0x60u /* a list with its ends in the metadata */
#define HEAD_FORM_RECORDS 0x80u /* a stream that has had consumer groups */
#define HEAD_FORM_REMOVALS 0xa0u /* a hash that counts its removed fields */

/* The first byte of a key. */
#define KEY_DUE 0
#define KEY_VERSION 1
#define KEY_FIELD_DUE 2

#define HASH_BITS 32u

/* One varint of the metadata has both counts of buckets. */
#define SPARSE_SHIFT 32u

/* Decodes the first and the last elements of a list. */
static bool
take_ends(struct slice *value, struct large *out)
{
	struct tree_end *ends[] = {&out->first, &out->last};
	uint64_t sizes[2];

	for (int i = 0; i < 2; i++)
		if (!varint_take(value, &ends[i]->count) ||
		    ends[i]->count > out->count ||
		    !varint_take(value, &sizes[i]))
			return false;
	for (int i = 0; i < 2; i++)
		if (!bytes_take(value, sizes[i], &ends[i]->row))
			return false;
	return out->first.count + out->last.count <= out->count &&
	    (out->level > 0 || out->first.count + out->last.count == 0);
}

static bool
has_ends(uint8_t head)
{
	return (head & ~HEAD_TYPE) == HEAD_FORM_ENDS &&
	    type_layout((enum value_type)(head & HEAD_TYPE))->has_ends;
}

static bool
has_records(uint8_t head)
{
	return (head & ~HEAD_TYPE) == HEAD_FORM_RECORDS &&
	    type_layout((enum value_type)(head & HEAD_TYPE))->has_records;
}

static bool
has_removals(uint8_t head)
{
	return head == (HEAD_FORM_REMOVALS | VALUE_HASH) ||
	    head == (HEAD_FORM_REMOVALS | VALUE_TIMED_HASH);
}

static bool
take_removals(struct slice *value, struct large *out)
{
	uint64_t count;

	if (!varint_take(value, &count))
		return false;
	out->removed_count = (uint32_t)count;
	return count > 0 && count <= REMOVED_COUNT_MAX;
}

/* No count of buckets is 0, so that announces cuts. */
static bool
decode_buckets(struct slice *value, uint64_t *buckets, struct slice *cuts)
{
	return varint_take(value, buckets) &&
	    (LIKELY(*buckets != 0) ||
		(varint_sized_take(value, cuts) &&
		    bucket_cuts_are_valid(*cuts) &&
		    varint_take(value, buckets)));
}

/* Decodes the fields of a tree, which follow the common ones. */
static bool
take_tree(struct slice *value, uint8_t head, struct large *out)
{
	struct list_past *past = &out->past;
	uint64_t level;

	out->has_records = has_records(head);
	if (!varint_take(value, &out->due_ms) ||
	    !varint_take(value, &out->next) || !varint_take(value, &level) ||
	    level > UINT32_MAX)
		return false;
	out->level = (uint32_t)level;
	if ((type_layout(out->type)->has_ends &&
		(!varint_take(value, &past->pushed_left) ||
		    !varint_take(value, &past->popped_left) ||
		    !varint_take(value, &past->pushed_right) ||
		    !varint_take(value, &past->middle))) ||
	    (has_ends(head) && !take_ends(value, out)) ||
	    (out->has_records &&
		(!varint_take(value, &out->record_count) ||
		    out->record_count >= out->count)))
		return false;
	out->root = *value;
	value->size = 0;
	return out->root.size > 0;
}

/* Decodes the rest of the metadata of a hash with field deadlines. */
static bool
take_deadlines(struct slice value, struct large *out)
{
	struct large_deadlines *deadlines = &out->deadlines;
	uint64_t level;

	if (out->type != VALUE_TIMED_HASH ||
	    !varint_take(&value, &deadlines->counted_ms) ||
	    !varint_take(&value, &deadlines->count) ||
	    !varint_take(&value, &deadlines->first_ms) ||
	    !varint_take(&value, &deadlines->last_ms) ||
	    !varint_take(&value, &out->next) || !varint_take(&value, &level))
		return false;
	out->type = VALUE_HASH;
	out->level = (uint32_t)level;
	out->root = value;
	if (deadlines->counted_ms != 0)
		return deadlines->count == 0 && value.size == 0;
	return level <= UINT32_MAX && value.size > 0 && deadlines->count > 0 &&
	    deadlines->count <= out->count && deadlines->first_ms > 0 &&
	    deadlines->first_ms <= deadlines->last_ms;
}

/* The last byte of the metadata of a detached value. */
#define DETACHED_MARK 1u

/* Decodes the metadata of a chunked string, after its first byte. */
static bool
decode_string(struct slice value, struct large *out)
{
	if (!u64_take(&value, &out->version) ||
	    !varint_take(&value, &out->count) ||
	    !varint_take(&value, &out->bytes))
		return false;
	out->is_detached = value.size == 1 && value.data[0] == DETACHED_MARK;
	return (value.size == 0 || out->is_detached) &&
	    out->bytes <= CHUNKED_STRING_BYTES_MAX;
}

static bool
is_head(uint8_t head)
{
	return (head & ~HEAD_TYPE) == HEAD_FORM || has_ends(head) ||
	    has_records(head) || has_removals(head);
}

uint64_t
large_version(struct slice value)
{
	uint64_t version;
	uint8_t head;

	return u8_take(&value, &head) && is_head(head) &&
		u64_take(&value, &version)
	    ? version
	    : 0;
}

static bool
is_sparse_end_valid(const struct large *large)
{
	uint64_t end = large_sparse_end(large);

	return large->type == VALUE_HASH &&
	    (large->sparse_buckets == BUCKETS_MAX ||
		large_bucket(large->buckets, (uint32_t)end) == end);
}

bool
large_open(struct slice value, struct large *out)
{
	uint64_t buckets = 1;
	uint8_t head;

	*out = (struct large){0};
	if (!u8_take(&value, &head) || !is_head(head))
		return false;
	out->type = (enum value_type)(head & HEAD_TYPE);
	if (out->type == VALUE_CHUNKED_STRING)
		return decode_string(value, out);
	if (value_type_is_opaque(out->type))
		return decode_string(value, out) && out->is_detached;
	if (!value_type_is_collection(out->type) ||
	    !u64_take(&value, &out->version) ||
	    (large_has_buckets(out->type) && !u64_take(&value, &out->seed)) ||
	    !varint_take(&value, &out->count) ||
	    !varint_take(&value, &out->bytes) ||
	    (large_has_buckets(out->type) &&
		!decode_buckets(&value, &buckets, &out->cuts)) ||
	    (has_removals(head) && !take_removals(&value, out)) ||
	    (value_type_is_ordered(out->type) &&
		!take_tree(&value, head, out)) ||
	    ((value.size > 0 || out->type == VALUE_TIMED_HASH) &&
		!take_deadlines(value, out)))
		return false;
	out->buckets = (uint32_t)buckets;
	out->sparse_buckets = (uint32_t)(buckets >> SPARSE_SHIFT);
	return out->count > 0 && out->buckets > 0 &&
	    out->buckets <= BUCKETS_MAX &&
	    (LIKELY(out->sparse_buckets == 0) || is_sparse_end_valid(out));
}

static size_t
store_ends(uint8_t *bytes, const struct large *large)
{
	const struct tree_end *ends[] = {&large->first, &large->last};
	size_t size = 0;

	for (int i = 0; i < 2; i++) {
		size += varint_store(bytes + size, ends[i]->count);
		size += varint_store(bytes + size, ends[i]->row.size);
	}
	for (int i = 0; i < 2; i++) {
		if (ends[i]->row.size > 0)
			memcpy(
			    bytes + size, ends[i]->row.data, ends[i]->row.size);
		size += ends[i]->row.size;
	}
	return size;
}

static size_t
store_tree(uint8_t *bytes, const struct large *large)
{
	const struct list_past *past = &large->past;
	size_t size = varint_store(bytes, large->due_ms);

	size += varint_store(bytes + size, large->next);
	size += varint_store(bytes + size, large->level);
	if (type_layout(large->type)->has_ends) {
		size += varint_store(bytes + size, past->pushed_left);
		size += varint_store(bytes + size, past->popped_left);
		size += varint_store(bytes + size, past->pushed_right);
		size += varint_store(bytes + size, past->middle);
		size += store_ends(bytes + size, large);
	}
	if (large->has_records)
		size += varint_store(bytes + size, large->record_count);
	memcpy(bytes + size, large->root.data, large->root.size);
	return size + large->root.size;
}

static size_t
store_deadlines(uint8_t *bytes, const struct large *large)
{
	const struct large_deadlines *deadlines = &large->deadlines;
	const uint64_t numbers[] = {deadlines->counted_ms, deadlines->count,
	    deadlines->first_ms, deadlines->last_ms, large->next, large->level};
	size_t size = 0;

	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
		size += varint_store(bytes + size, numbers[i]);
	if (large->root.size > 0)
		memcpy(bytes + size, large->root.data, large->root.size);
	return size + large->root.size;
}

static size_t
store_cuts(uint8_t *bytes, struct slice cuts)
{
	size_t size = varint_store(bytes, 0);

	size += varint_store(bytes + size, cuts.size);
	memcpy(bytes + size, cuts.data, cuts.size);
	return size + cuts.size;
}

size_t
large_head_bytes_max(const struct large *large)
{
	return LARGE_HEAD_BYTES_MAX + large->first.row.size +
	    large->last.row.size + large->root.size + large->cuts.size;
}

static unsigned
form_of(const struct large *large)
{
	if (type_layout(large->type)->has_ends)
		return HEAD_FORM_ENDS;
	if (large->has_records)
		return HEAD_FORM_RECORDS;
	return large->removed_count > 0 ? HEAD_FORM_REMOVALS : HEAD_FORM;
}

struct slice
large_head(const struct large *large, uint8_t *bytes)
{
	size_t size = 1;

	bytes[0] = (uint8_t)(form_of(large) | large->type);
	u64_store(bytes + size, large->version);
	size += sizeof(uint64_t);
	if (large_has_buckets(large->type)) {
		u64_store(bytes + size, large->seed);
		size += sizeof(uint64_t);
	}
	size += varint_store(bytes + size, large->count);
	size += varint_store(bytes + size, large->bytes);
	if (large->is_detached)
		bytes[size++] = DETACHED_MARK;
	if (UNLIKELY(large->cuts.size > 0))
		size += store_cuts(bytes + size, large->cuts);
	if (large_has_buckets(large->type))
		size += varint_store(bytes + size,
		    (uint64_t)large->sparse_buckets << SPARSE_SHIFT |
			large->buckets);
	if (large->removed_count > 0)
		size += varint_store(bytes + size, large->removed_count);
	if (value_type_is_ordered(large->type))
		return slice_of(bytes, size + store_tree(bytes + size, large));
	if (large_has_deadlines(large)) {
		bytes[0] = (uint8_t)(form_of(large) | VALUE_TIMED_HASH);
		size += store_deadlines(bytes + size, large);
	}
	return slice_of(bytes, size);
}

void
large_rebase(
    struct large *large, uint64_t version, uint64_t due_ms, uint64_t sequence)
{
	large->version = version;
	large->due_ms = due_ms;
	if (type_layout(large->type)->has_ends)
		large->past.middle = sequence;
}

struct tree
large_tree(const struct large *large, const struct tree_nodes *nodes)
{
	return (struct tree){.type = large->type,
	    .level = large->level,
	    .count = large->count,
	    .next = large->next,
	    .root = large->root,
	    .first = large->first,
	    .last = large->last,
	    .record_count = large->record_count,
	    .has_records = large->has_records,
	    .nodes = nodes};
}

struct tree
large_deadline_tree(const struct large *large, const struct tree_nodes *nodes)
{
	return (struct tree){.type = VALUE_SORTED_SET,
	    .level = large->level,
	    .count = large->deadlines.count,
	    .next = large->next,
	    .root = large->root,
	    .nodes = nodes};
}

size_t
large_packed_size(const struct large *large)
{
	size_t size = (size_t)large->bytes;

	if (value_type_is_bytes(large->type))
		return size;
	/* `bytes` counts the buckets, where each score has a size byte. */
	if (large_has_index(large->type))
		size -= (size_t)large->count;
	return 1 + varint_size(large->count) + size;
}

uint32_t
large_buckets(uint64_t count, uint64_t bytes)
{
	uint64_t buckets = bytes / BUCKET_BYTES;

	/* Large elements get about one bucket each. */
	buckets = u64_min(buckets, count);
	buckets = u64_min(buckets, BUCKETS_MAX);
	return buckets == 0 ? 1 : (uint32_t)buckets;
}

uint32_t
large_hash(uint64_t seed, struct slice member)
{
	return checksum32(member, seed);
}

/* Returns the floor of log2. `number` is not 0. */
static unsigned
log2_of(uint32_t number)
{
	return HASH_BITS - 1 - (unsigned)__builtin_clz(number);
}

/*
 * Returns how many bits of the hash select the bucket. With 2^level + n
 * buckets, the first n have been split and use one more bit.
 */
static unsigned
bits_of(uint32_t buckets, uint32_t hash)
{
	unsigned level = log2_of(buckets);
	uint32_t halved = buckets - ((uint32_t)1 << level);
	uint64_t number = (uint64_t)hash >> (HASH_BITS - level);

	return level + (number < halved);
}

uint32_t
large_bucket(uint32_t buckets, uint32_t hash)
{
	unsigned rest = HASH_BITS - bits_of(buckets, hash);

	return (uint32_t)((uint64_t)hash >> rest << rest);
}

uint64_t
large_bucket_end(uint32_t buckets, uint32_t bucket)
{
	return bucket + ((uint64_t)1 << (HASH_BITS - bits_of(buckets, bucket)));
}

uint64_t
large_bucket_after(const struct large *large, uint32_t bucket)
{
	if (LIKELY(large->cuts.size == 0))
		return large_bucket_end(large->buckets, bucket);
	return bucket_cuts_next(large->cuts, bucket,
	    large_bucket_end(
		large->buckets, large_bucket(large->buckets, bucket)));
}

struct halves
large_halves(uint32_t buckets)
{
	unsigned level = log2_of(buckets - 1);
	uint64_t number = buckets - 1 - ((uint32_t)1 << level);
	uint32_t first = (uint32_t)(number << (HASH_BITS - level));

	return (struct halves){
	    first, first + ((uint32_t)1 << (HASH_BITS - 1 - level))};
}

/* Keys */

/* Big-endian, so that keys sort numerically. */
static void
add_u64(struct large_key *key, uint64_t number)
{
	number = htobe64(number);
	memcpy(key->bytes + key->size, &number, sizeof(number));
	key->size += sizeof(number);
}

struct large_key
large_owner_key(uint64_t version)
{
	struct large_key key = {.bytes = {KEY_VERSION}, .size = 1};

	add_u64(&key, version);
	return key;
}

struct large_key
large_bucket_key(uint64_t version, uint32_t bucket)
{
	/* Stores whole words, to avoid a store-forwarding stall in copies. */
	const uint64_t words[] = {
	    htobe64((uint64_t)KEY_VERSION << 56U | version >> 8U),
	    htobe64(version << 56U | (uint64_t)bucket << 24U)};
	struct large_key key;

	memcpy(key.bytes, words, sizeof(words));
	key.bytes[sizeof(words)] = 0;
	key.size = 1 + sizeof(version) + sizeof(bucket);
	return key;
}

struct large_key
large_node_key(uint64_t version, uint32_t node)
{
	return large_bucket_key(version, 2 * node + 1);
}

bool
large_bucket_take(struct slice key, uint32_t *bucket)
{
	if (key.size != 1 + sizeof(uint64_t) + sizeof(*bucket) ||
	    key.data[0] != KEY_VERSION)
		return false;
	memcpy(bucket, key.data + key.size - sizeof(*bucket), sizeof(*bucket));
	*bucket = be32toh(*bucket);
	return true;
}

bool
large_key_version(struct slice key, uint64_t *version)
{
	if (key.size < 1 + sizeof(*version) || key.data[0] != KEY_VERSION)
		return false;
	memcpy(version, key.data + 1, sizeof(*version));
	*version = be64toh(*version);
	return true;
}

struct large_key
large_due_key(uint64_t due_ms, uint64_t version)
{
	struct large_key key = {.bytes = {KEY_DUE}, .size = 1};

	add_u64(&key, due_ms);
	add_u64(&key, version);
	return key;
}

bool
large_due_take(struct slice key, uint64_t *due_ms, uint64_t *version)
{
	if (key.size != 1 + 2 * sizeof(uint64_t) || key.data[0] != KEY_DUE)
		return false;
	memcpy(due_ms, key.data + 1, sizeof(*due_ms));
	memcpy(version, key.data + 1 + sizeof(*due_ms), sizeof(*version));
	*due_ms = be64toh(*due_ms);
	*version = be64toh(*version);
	return true;
}

struct large_key
large_field_due_bound(uint64_t due_ms)
{
	struct large_key key = {.bytes = {KEY_FIELD_DUE}, .size = 1};

	add_u64(&key, due_ms);
	return key;
}

struct large_key
large_field_due_key(uint64_t due_ms, struct slice stored_key)
{
	struct large_key key = large_field_due_bound(due_ms);

	add_u64(&key, hash64(stored_key));
	return key;
}

bool
large_field_due_decode(struct slice key, uint64_t *due_ms)
{
	if (key.size != 1 + 2 * sizeof(uint64_t) ||
	    key.data[0] != KEY_FIELD_DUE)
		return false;
	memcpy(due_ms, key.data + 1, sizeof(*due_ms));
	*due_ms = be64toh(*due_ms);
	return true;
}
