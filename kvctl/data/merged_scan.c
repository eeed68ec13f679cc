#include "kvctl/data/merged_scan.h"

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/shard/shard_selection.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"

struct shard_cursor {
	const struct selected_shard *shard;
	struct node_scan scan;
	struct frame_reply page; /* the entries after `head` */
	struct frame_entry head;
	enum merged_result state; /* of `head` */
	bool is_consumed; /* `head` was returned, or not read yet */
};

struct merged_scan {
	struct shard_cursor *cursors;
	size_t count;
	bool is_reverse;
};

struct merged_scan *
merged_scan_create(const struct shard_selection *selection, uint8_t flags)
{
	struct merged_scan *scan = mem_new(sizeof(*scan));

	scan->cursors = mem_new_array(selection->count, sizeof(*scan->cursors));
	scan->count = selection->count;
	scan->is_reverse = (flags & FRAME_REVERSE) != 0;
	for (size_t i = 0; i < scan->count; i++) {
		struct shard_cursor *cursor = &scan->cursors[i];

		cursor->shard = &selection->shards[i];
		cursor->scan.request.flags = flags;
		cursor->scan.request.is_local = cursor->shard->number != 0;
		cursor->page.more = true;
		cursor->is_consumed = true;
		node_scan_init(&cursor->scan, &cursor->shard->kvctl);
	}
	return scan;
}

void
merged_scan_close(struct merged_scan *scan)
{
	for (size_t i = 0; i < scan->count; i++)
		node_scan_deinit(&scan->cursors[i].scan);
	mem_free(scan->cursors);
	mem_free(scan);
}

static enum status
advance_cursor(struct shard_cursor *cursor, uint64_t wanted, struct error *err)
{
	const struct kvctl *kvctl = &cursor->shard->kvctl;

	cursor->is_consumed = false;
	cursor->state = MERGED_ENTRY;
	while (!frame_reply_next_entry(&cursor->page.list, &cursor->head)) {
		if (!cursor->page.more) {
			cursor->state = MERGED_END;
			break;
		}
		cursor->scan.request.count_max =
		    (uint32_t)u64_min(wanted, FRAME_SCAN_COUNT_DEFAULT);
		if (node_scan_next(&cursor->scan, kvctl, &cursor->page, err) ==
		    STATUS_OK)
			continue;
		if (!node_scan_skip(
			&cursor->scan, kvctl, &cursor->page, &cursor->head))
			return selected_shard_wrap(cursor->shard, err);
		cursor->state = MERGED_TOO_LARGE;
		break;
	}
	return STATUS_OK;
}

static bool
comes_first(const struct merged_scan *scan, const struct shard_cursor *cursor,
    const struct shard_cursor *other)
{
	int order = slice_compare(cursor->head.key, other->head.key);

	return scan->is_reverse ? order > 0 : order < 0;
}

enum status
merged_scan_next(struct merged_scan *scan, uint64_t wanted,
    struct frame_entry *entry, enum merged_result *out, struct error *err)
{
	struct shard_cursor *first = NULL;

	*out = MERGED_END;
	for (size_t i = 0; i < scan->count; i++) {
		struct shard_cursor *cursor = &scan->cursors[i];

		if (cursor->is_consumed &&
		    advance_cursor(cursor, wanted, err) != STATUS_OK)
			return err->code;
		if (cursor->state != MERGED_END &&
		    (first == NULL || comes_first(scan, cursor, first)))
			first = cursor;
	}
	if (first == NULL)
		return STATUS_OK;
	/* Several shards can have the same common prefix. */
	for (size_t i = 0; i < scan->count; i++)
		scan->cursors[i].is_consumed =
		    scan->cursors[i].state != MERGED_END &&
		    slice_equal(scan->cursors[i].head.key, first->head.key);
	*entry = first->head;
	*out = first->state;
	return STATUS_OK;
}
