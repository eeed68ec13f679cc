/*
 * A scan alternates between two steps. A probe reads a few keys without their
 * values, and finds the nearest common prefix. An ordinary scan then returns
 * the keys before it. So no value below a common prefix is read, and the order
 * in which a transaction's store returns its keys does not matter.
 */
#include "common/engine/reader/key_level.h"

#include "common/base/arithmetic.h"
#include "common/base/limits.h"

/* A seek takes about as long as inspecting this many entries. */
#define SEEK_STEPS 16U
/* A probe wastes the keys after a common prefix, so it starts small. */
#define PROBE_KEYS_MIN 4U

struct level_scan {
	const struct key_level *level;
	const struct tcp_store *store;
	const struct key_level_visitor *visitor;
	struct tcp_range rest; /* the keys and the limits that are left */
	struct buffer position; /* the bound of `rest` that moves */
	size_t probe_keys;
	bool is_end;
	bool is_stuck; /* the next entry is on the disk */
};

/* The nearest names that a probe has seen; each is empty if there is none. */
struct probe {
	const struct level_scan *scan;
	struct buffer key;
	struct buffer prefix;
	struct buffer resume;
	bool is_end;
};

struct slice
key_level_common_prefix(const struct key_level *level, struct slice name)
{
	struct slice delimiter = level->delimiter;
	const uint8_t *found;

	if (delimiter.size == 0 || name.size <= level->prefix_size)
		return SLICE_EMPTY;
	found = memmem(name.data + level->prefix_size,
	    name.size - level->prefix_size, delimiter.data, delimiter.size);
	return found == NULL
	    ? SLICE_EMPTY
	    : slice_of(name.data, (size_t)(found - name.data) + delimiter.size);
}

void
key_level_resume(const struct key_level *level, struct slice name,
    bool is_reverse, bool includes_name, struct buffer *bound)
{
	struct slice prefix = key_level_common_prefix(level, name);

	/* A start is inclusive, and an end exclusive. */
	if (includes_name != is_reverse) {
		buffer_replace(bound, name);
	} else if (prefix.size == 0) {
		buffer_replace(bound, name);
		buffer_append_byte(bound, 0);
	} else {
		buffer_clear(bound, SIZE_MAX);
		buffer_append_prefix_end(bound, prefix);
	}
	/* A prefix of 0xff bytes has no end, but this is after every key. */
	if (prefix.size > 0 && buffer_size(bound) == 0) {
		memset(buffer_reserve(bound, KEY_BYTES_MAX + 1), 0xff,
		    KEY_BYTES_MAX + 1);
		buffer_commit(bound, KEY_BYTES_MAX + 1);
	}
}

/* Returns true if the listing has `name` before `other`, or that is empty. */
static bool
precedes(const struct level_scan *scan, struct slice name, struct slice other)
{
	int order = slice_compare(name, other);

	return other.size == 0 ||
	    (scan->rest.is_reverse ? order > 0 : order < 0);
}

static void
on_probed_key(void *context, const struct tcp_entry *entry)
{
	struct probe *probe = context;
	struct slice prefix =
	    key_level_common_prefix(probe->scan->level, entry->key);
	struct buffer *nearest = prefix.size > 0 ? &probe->prefix : &probe->key;
	struct slice name = prefix.size > 0 ? prefix : entry->key;

	if (precedes(probe->scan, name, buffer_slice(nearest)))
		buffer_replace(nearest, name);
}

static void
pass_entry(void *context, const struct tcp_entry *entry)
{
	struct level_scan *scan = context;
	struct tcp_range *rest = &scan->rest;

	rest->entries_max = u64_excess(rest->entries_max, 1);
	rest->bytes_max =
	    u64_excess(rest->bytes_max, entry->key.size + entry->value.size);
	scan->visitor->on_entry(scan->visitor->context, entry);
}

static void
move_to(struct level_scan *scan, struct slice bound)
{
	struct tcp_range *rest = &scan->rest;
	struct slice *moving = rest->is_reverse ? &rest->end : &rest->start;

	scan->is_stuck = slice_equal(bound, *moving);
	rest->has_advanced |= !scan->is_stuck;
	buffer_replace(&scan->position, bound);
	*moving = buffer_slice(&scan->position);
	scan->is_end =
	    rest->end.size > 0 && slice_compare(rest->start, rest->end) >= 0;
}

static bool
has_room(const struct level_scan *scan)
{
	return scan->rest.entries_max > 0 && scan->rest.bytes_max > 0;
}

/* Passes the keys up to `bound`, or to the end if that is empty. */
static enum status
pass_keys(struct level_scan *scan, struct slice bound, bool *is_complete,
    struct error *err)
{
	struct tcp_range keys = scan->rest;
	struct buffer resume = {0};
	enum status status;

	if (bound.size > 0)
		*(keys.is_reverse ? &keys.start : &keys.end) = bound;
	/* It has to get past all the entries that the probe has inspected. */
	keys.steps_max = scan->probe_keys + 2 * SEEK_STEPS;
	status = scan->store->scan(scan->store->context, &keys, pass_entry,
	    scan, &resume, is_complete, err);
	if (status == STATUS_OK && !*is_complete)
		move_to(scan, buffer_slice(&resume));
	buffer_deinit(&resume);
	return status;
}

/* Passes the probe's keys, and then its nearest common prefix. */
static enum status
pass_probed(struct level_scan *scan, struct probe *probe, struct error *err)
{
	struct slice prefix = buffer_slice(&probe->prefix);
	struct slice key = buffer_slice(&probe->key);
	bool is_reverse = scan->rest.is_reverse;
	struct buffer *bound = &probe->resume;
	bool is_complete = true;

	if (prefix.size > 0)
		key_level_resume(scan->level, prefix, is_reverse, true, bound);
	if (key.size > 0 && precedes(scan, key, prefix) &&
	    pass_keys(scan, buffer_slice(bound), &is_complete, err) !=
		STATUS_OK)
		return err->code;
	if (!is_complete)
		return STATUS_OK;
	if (prefix.size > 0 && has_room(scan)) {
		pass_entry(scan, &(struct tcp_entry){.key = prefix});
		key_level_resume(scan->level, prefix, is_reverse, false, bound);
	}
	/* No key follows a prefix of 0xff bytes. */
	if (prefix.size == 0 ? probe->is_end
			     : buffer_size(bound) > KEY_BYTES_MAX)
		scan->is_end = true;
	else
		move_to(scan, buffer_slice(bound));
	return STATUS_OK;
}

static enum status
scan_step(struct level_scan *scan, struct probe *probe, struct error *err)
{
	struct tcp_range keys = scan->rest;

	keys.keys_only = true;
	keys.entries_max = u64_min(scan->probe_keys, keys.entries_max);
	keys.steps_max = scan->probe_keys + SEEK_STEPS;
	scan->rest.steps_max = u64_excess(scan->rest.steps_max, keys.steps_max);
	buffer_clear(&probe->key, SIZE_MAX);
	buffer_clear(&probe->prefix, SIZE_MAX);
	buffer_clear(&probe->resume, SIZE_MAX);
	if (scan->store->scan(scan->store->context, &keys, on_probed_key, probe,
		&probe->resume, &probe->is_end, err) != STATUS_OK ||
	    pass_probed(scan, probe, err) != STATUS_OK)
		return err->code;
	scan->probe_keys = buffer_size(&probe->prefix) > 0
	    ? PROBE_KEYS_MIN
	    : u64_min(4 * scan->probe_keys, scan->rest.steps_max);
	return STATUS_OK;
}

enum status
key_level_scan(const struct key_level *level, const struct tcp_store *store,
    const struct tcp_range *range, const struct key_level_visitor *visitor,
    struct error *err)
{
	struct level_scan scan = {.level = level,
	    .store = store,
	    .visitor = visitor,
	    .rest = *range,
	    .probe_keys = PROBE_KEYS_MIN};
	struct probe probe = {.scan = &scan};
	enum status status;

	if (level->delimiter.size == 0)
		return store->scan(store->context, range, visitor->on_entry,
		    visitor->context, visitor->resume, visitor->is_end, err);
	do
		status = scan_step(&scan, &probe, err);
	while (status == STATUS_OK && !scan.is_end && !scan.is_stuck &&
	    has_room(&scan) && scan.rest.steps_max > 0);
	*visitor->is_end = scan.is_end;
	if (!scan.is_end)
		buffer_append_slice(
		    visitor->resume, buffer_slice(&scan.position));
	buffer_deinit(&scan.position);
	buffer_deinit(&probe.key);
	buffer_deinit(&probe.prefix);
	buffer_deinit(&probe.resume);
	return status;
}
