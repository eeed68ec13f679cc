/*
 * key_level - lists one level of keys that form a tree, as a delimiter does in
 * S3. HTTP, KV.LIST and the binary protocol all use it.
 *
 * A key that has the delimiter after the level's prefix belongs to a common
 * prefix: its bytes up to the end of that delimiter. A listing returns each
 * common prefix once, in place of its keys. A "name" is a listed key or a
 * common prefix. Without a delimiter, every key is listed.
 *
 * Limits  A common prefix costs one seek, however many keys it has. Deleted
 *         keys before its first live key are inspected until a compaction.
 */
#ifndef COMMON_ENGINE_READER_KEY_LEVEL_H
#define COMMON_ENGINE_READER_KEY_LEVEL_H

#include "common/engine/reader/tcp_store.h"

struct key_level {
	size_t prefix_size; /* the bytes of a key that are not searched */
	struct slice delimiter; /* may be empty */
};

/* Returns the common prefix of a key or name; empty for a key of the level. */
struct slice
key_level_common_prefix(const struct key_level *level, struct slice name);

/*
 * Replaces `bound` with the start at which a listing resumes, or with the end
 * if it is reversed. The listing then begins with `name`, or after it.
 */
void key_level_resume(const struct key_level *level, struct slice name,
    bool is_reverse, bool includes_name, struct buffer *bound);

/* The receiver of a scan's entries. */
struct key_level_visitor {
	void (*on_entry)(void *context, const struct tcp_entry *entry);
	void *context;
	struct buffer *resume;
	bool *is_end;
};

/*
 * Like store->scan(), but returns names. The entry of a common prefix has only
 * its `key`.
 */
enum status key_level_scan(const struct key_level *level,
    const struct tcp_store *store, const struct tcp_range *range,
    const struct key_level_visitor *visitor, struct error *err) MUST_CHECK;

#endif
