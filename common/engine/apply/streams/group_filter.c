#include "common/engine/apply/streams/group_filter.h"

#include "common/base/arithmetic.h"
#include "common/base/array.h"
#include "common/codec/checksum.h"
#include "common/codec/hash_table.h"

/*
 * The first groups are not filtered. Most streams have no more, and ACKED often
 * ends at one of them.
 */
#define UNFILTERED_GROUPS 16u

/* After this many pending entries of one group, a seek is cheaper. */
#define SEQUENTIAL_RECORDS_MAX 32u

#define NO_IDS ((struct id_range){.first = STREAM_ID_LAST})

static bool
is_less(struct stream_id a, struct stream_id b)
{
	return stream_id_compare(a, b) < 0;
}

static bool
has_id(const struct id_range *range, struct stream_id id)
{
	return !is_less(id, range->first) && !is_less(range->last, id);
}

static void
include_id(struct id_range *range, struct stream_id id)
{
	if (is_less(id, range->first))
		range->first = id;
	if (is_less(range->last, id))
		range->last = id;
}

/* Pending entries */

/* Groups whose names have the same hash share a range, which is only wider. */
struct pending_ids {
	uint64_t hash;
	struct id_range ids;
};

struct pending_scan {
	const struct id_range *wanted;
	struct hash_table *table; /* of pending_ids */
	uint64_t rank; /* of the last record */
	struct group_record record;
	uint64_t hash; /* of its group */
	unsigned run_count; /* consecutive records of that group */
};

static void
add_pending(const struct pending_scan *scan, struct stream_id id)
{
	size_t known_count = scan->table->count;
	struct pending_ids *pending =
	    hash_table_add(scan->table, scan->hash, sizeof(*pending));

	if (scan->table->count > known_count)
		pending->ids = NO_IDS;
	include_id(&pending->ids, id);
}

static bool
visit_pending(void *context, uint64_t rank, const struct element *element)
{
	struct pending_scan *scan = context;
	uint64_t hash;

	if (!group_record_open(element, &scan->record))
		return true;
	if (scan->record.kind != RECORD_PENDING)
		return false;
	hash = hash64(scan->record.group);
	scan->run_count = hash == scan->hash ? scan->run_count + 1 : 1;
	scan->hash = hash;
	scan->rank = rank;
	if (has_id(scan->wanted, scan->record.id))
		add_pending(scan, scan->record.id);
	return scan->run_count < SEQUENTIAL_RECORDS_MAX;
}

/* Skips a long pending list up to the wanted ids, or else to its end. */
static enum status
skip_pending(const struct tree *tree, const struct pending_scan *scan,
    uint64_t *rank, struct error *err)
{
	struct group_record target = scan->record;
	bool is_before = is_less(target.id, scan->wanted->first);
	uint8_t name[GROUP_NAME_BYTES_MAX];
	struct tree_range rest;

	if (has_id(scan->wanted, target.id))
		add_pending(scan, scan->wanted->last);
	target.group.data = memcpy(name, target.group.data, target.group.size);
	target.id = scan->wanted->first;
	if (stream_groups_from(tree, &target, &rest, err) != STATUS_OK)
		return err->code;
	*rank = u64_max(is_before ? rest.from : rest.end, scan->rank + 1);
	return STATUS_OK;
}

/* Finds the groups that have pending entries in the range of the command. */
static enum status
scan_pending(const struct group_filter *filter, struct hash_table *table,
    struct error *err)
{
	const struct group_record first = {.kind = RECORD_PENDING};
	struct tree_range range;

	if (stream_groups_list(filter->tree, &first, &range, err) != STATUS_OK)
		return err->code;
	for (range.end = filter->tree->count; range.from < range.end;) {
		struct pending_scan scan = {
		    .wanted = &filter->ids, .table = table};

		if (tree_visit(filter->tree, &range, visit_pending, &scan,
			err) != STATUS_OK)
			return err->code;
		if (scan.run_count < SEQUENTIAL_RECORDS_MAX)
			break;
		if (skip_pending(filter->tree, &scan, &range.from, err) !=
		    STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/* Groups */

struct group_scan {
	struct group_filter *filter;
	const struct hash_table *pending; /* NULL: every group is a candidate */
	/* An earlier candidate has not delivered the ids after this one. */
	struct stream_id delivered;
};

static struct id_range
referenced_ids(struct group_scan *scan, const struct group_record *group)
{
	const struct pending_ids *pending =
	    hash_table_find(scan->pending, hash64(group->group));
	struct id_range ids = pending != NULL ? pending->ids : NO_IDS;
	struct stream_id next = group->id;

	if (scan->filter->includes_undelivered &&
	    is_less(group->id, scan->delivered) && stream_id_next(&next)) {
		include_id(&ids, next);
		include_id(&ids, scan->delivered);
		scan->delivered = group->id;
	}
	return ids;
}

static bool
visit_group(void *context, uint64_t rank, const struct element *element)
{
	struct group_scan *scan = context;
	struct group_filter *filter = scan->filter;
	struct id_range ids = filter->ids;
	struct group_record group;

	/* A corrupt record stays a candidate, so that its lookup fails. */
	if (group_record_open(element, &group) && scan->pending != NULL)
		ids = referenced_ids(scan, &group);
	filter->charge_bytes += group_filter_charge(&group);
	if (scan->pending != NULL)
		filter->work_bytes += group_filter_charge(&group);
	if (is_less(ids.last, ids.first))
		return true;
	filter->candidates = array_grow(
	    filter->candidates, filter->count, sizeof(*filter->candidates));
	filter->candidates[filter->count++] = (struct group_candidate){
	    .rank = rank, .charge_bytes = filter->charge_bytes, .ids = ids};
	return true;
}

static enum status
scan_groups(struct group_filter *filter, uint64_t end,
    const struct hash_table *pending, struct error *err)
{
	const struct tree_range range = {.from = filter->next_rank, .end = end};
	struct group_scan scan = {.filter = filter,
	    .pending = pending,
	    .delivered = filter->ids.last};

	filter->next_rank = end;
	return tree_visit(filter->tree, &range, visit_group, &scan, err);
}

/* Adds the candidates among the next groups. */
static enum status
read_groups(struct group_filter *filter, struct error *err)
{
	const struct tree_range *all = &filter->groups;
	struct hash_table pending = {0};
	enum status status;

	if (filter->next_rank == all->from)
		return scan_groups(filter,
		    u64_min(all->end, all->from + UNFILTERED_GROUPS), NULL,
		    err);
	status = scan_pending(filter, &pending, err);
	if (status == STATUS_OK)
		status = scan_groups(filter, all->end, &pending, err);
	hash_table_deinit(&pending);
	return status;
}

enum status
group_filter_init(struct group_filter *filter, const struct tree *tree,
    struct slice ids, bool includes_undelivered, struct error *err)
{
	const struct group_record any = {.kind = RECORD_GROUP};
	struct stream_id id;
	struct slice fields;

	*filter = (struct group_filter){.tree = tree,
	    .ids = NO_IDS,
	    .includes_undelivered = includes_undelivered};
	while (stream_entry_take(&ids, &id, &fields))
		include_id(&filter->ids, id);
	if (stream_groups_list(tree, &any, &filter->groups, err) != STATUS_OK)
		return err->code;
	filter->next_rank = filter->groups.from;
	return STATUS_OK;
}

void
group_filter_deinit(struct group_filter *filter)
{
	mem_free(filter->candidates);
}

enum status
group_filter_next(struct group_filter *filter, struct stream_id id,
    size_t *cursor, const struct group_candidate **out, struct error *err)
{
	*out = NULL;
	for (;;) {
		for (; *cursor < filter->count; ++*cursor) {
			if (has_id(&filter->candidates[*cursor].ids, id)) {
				*out = &filter->candidates[(*cursor)++];
				return STATUS_OK;
			}
			filter->work_bytes++;
		}
		if (filter->next_rank >= filter->groups.end)
			return STATUS_OK;
		if (read_groups(filter, err) != STATUS_OK)
			return err->code;
	}
}
