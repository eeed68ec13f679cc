/*
 * Compares the written keys with the snapshot, for the admission of writes that
 * drain a queue (common/protocols/workers/script_change.h).
 */
#include "common/base/arithmetic.h"
#include "common/protocols/workers/script_change.h"
#include "common/engine/quota/key_parts.h"
#include "common/engine/reader/value_view.h"
#include "workers/script/overlay_private.h"

/* Kinds of keys, as bits. */
enum key_kind {
	KEY_LIST = 1,
	KEY_SET = 2,
	KEY_SORTED_SET = 4,
	KEY_HASH = 8,
	KEY_EXPIRING_HASH = 16,
	KEY_EXPIRING_STRING = 32,
	KEY_LOCK = 64, /* such a string, which was read and found absent */
	KEY_OTHER = 128,
};

#define QUEUE_KINDS (KEY_LIST | KEY_SET | KEY_SORTED_SET)
#define HEARTBEAT_KINDS \
	(KEY_EXPIRING_HASH | KEY_HASH | KEY_SET | KEY_SORTED_SET)

/* Zeroed: the key is absent. */
struct key_extent {
	unsigned kind;
	uint64_t bytes;
	uint64_t expired_bytes; /* the part of them in expired fields */
	uint64_t element_count; /* if it is one of QUEUE_KINDS */
};

struct measure {
	struct script_change change;
	unsigned key_count;
	unsigned written_kinds;
	unsigned grown_kinds;
	uint64_t added_count; /* of elements */
};

static unsigned
kind_of(const struct value_view *view)
{
	bool expires = view->deadline_ms != 0;

	if (view->type == VALUE_LIST)
		return KEY_LIST;
	if (view->type == VALUE_SET)
		return KEY_SET;
	if (view->type == VALUE_SORTED_SET)
		return KEY_SORTED_SET;
	if (view->type == VALUE_HASH)
		return expires ? KEY_EXPIRING_HASH : KEY_HASH;
	return value_type_is_string(view->type) && expires ? KEY_EXPIRING_STRING
							   : KEY_OTHER;
}

static bool
read_extent(const struct overlay *overlay, const struct overlay_key *key,
    const struct tcp_entry *entry, struct key_extent *out)
{
	struct value_view view;

	if (!value_view_open(&overlay->snapshot, entry, &view))
		return false;
	out->kind = kind_of(&view);
	out->bytes = key->name.size + view.bytes;
	out->expired_bytes = u64_min(view.bytes,
	    key_parts_expired_bytes(
		entry->type, entry->value, overlay->shown_ms));
	out->element_count = (out->kind & QUEUE_KINDS) != 0 ? view.count : 0;
	return true;
}

/* A key that was not read may change before the commit, so it frees nothing. */
static bool
read_before(const struct overlay *overlay, const struct overlay_key *key,
    struct key_extent *out)
{
	const struct tcp_store *snapshot = &overlay->snapshot;
	struct tcp_entry entry;
	struct error ignored;
	bool found;

	if (!key->is_checked || key->sequence == 0)
		return true;
	return snapshot->get(snapshot->context, key->database, key->name,
		   &entry, &found, &ignored) == STATUS_OK &&
	    (!found || read_extent(overlay, key, &entry, out));
}

static bool
read_after(
    struct overlay *overlay, struct overlay_key *key, struct key_extent *out)
{
	struct tcp_entry entry;
	struct error ignored;
	bool found;

	overlay_encode(overlay, key);
	return overlay_get_used(overlay, key, &entry, &found, &ignored) ==
	    STATUS_OK &&
	    (!found || read_extent(overlay, key, &entry, out));
}

/* Returns false if the key cannot be read, or is in a second database. */
static bool
add_key(struct overlay *overlay, struct overlay_key *key, struct measure *sum)
{
	struct script_change *change = &sum->change;
	struct key_extent before = {0};
	struct key_extent after = {0};

	if (key->database >= SYSTEM_DATABASE ||
	    (sum->key_count++ > 0 && key->database != change->database) ||
	    !read_before(overlay, key, &before) ||
	    !read_after(overlay, key, &after))
		return false;
	if (after.kind == KEY_EXPIRING_STRING && key->is_checked &&
	    before.kind == 0)
		after.kind = KEY_LOCK;
	/* Expired fields free nothing. In a large hash they are an estimate. */
	before.bytes -= before.expired_bytes;
	after.bytes -= u64_min(after.expired_bytes, before.expired_bytes);
	change->database = key->database;
	change->grown_bytes += u64_excess(after.bytes, before.bytes);
	change->freed_bytes += u64_excess(before.bytes, after.bytes);
	change->removed_count +=
	    u64_excess(before.element_count, after.element_count);
	sum->added_count +=
	    u64_excess(after.element_count, before.element_count);
	sum->written_kinds |= after.kind;
	if (after.bytes > before.bytes)
		sum->grown_kinds |= after.kind;
	return true;
}

static enum change_shape
find_shape(const struct measure *sum, bool is_multi, bool publishes)
{
	unsigned written = sum->written_kinds;

	/* After a blocking move, Bull locks the job and records its start. */
	if (publishes && (written & KEY_HASH) != 0 &&
	    (sum->grown_kinds & ~(unsigned)KEY_HASH) == KEY_EXPIRING_STRING)
		return SHAPE_RECORD;
	/* A script can remove a job and record it in one step. */
	if (!is_multi)
		return SHAPE_OTHER;
	if (sum->grown_kinds == KEY_LIST)
		return SHAPE_PUSH;
	/* RQ's workers keep their state, and that of their job, in this way. */
	if ((written & KEY_EXPIRING_HASH) != 0 &&
	    (written & ~(unsigned)HEARTBEAT_KINDS) == 0)
		return SHAPE_RECORD;
	/* Celery binds its queues by SADD, and publishes each result. */
	if (sum->key_count == 1 &&
	    (written == KEY_LOCK ||
		(written == KEY_SET && sum->added_count == 1) ||
		(written == KEY_EXPIRING_STRING && publishes)))
		return SHAPE_RECORD;
	if (sum->key_count == 1 && written == KEY_SORTED_SET &&
	    sum->added_count == 1)
		return SHAPE_MEMBER;
	return sum->grown_kinds == (KEY_HASH | KEY_SORTED_SET) ? SHAPE_CLAIM
							       : SHAPE_OTHER;
}

bool
overlay_measure(struct overlay *overlay, bool is_multi, bool publishes,
    struct script_change *out)
{
	struct measure sum = {0};

	for (uint32_t i = 0; i < overlay->count; i++) {
		struct overlay_key *key = &overlay->keys[i];

		if (key->is_dirty && !overlay_key_is_part(key) &&
		    !add_key(overlay, key, &sum))
			return false;
	}
	*out = sum.change;
	out->shape = find_shape(&sum, is_multi, publishes);
	return sum.key_count > 0;
}

size_t
overlay_commit_bytes(const struct overlay *overlay)
{
	return overlay->commit_bytes;
}
