/*
 * group_filter - finds the consumer groups that may refer to the ids of an
 * XDELEX or XACKDEL, with one pass over the groups for all ids.
 *
 * Private to common/engine/apply. The filter may return a group that does not
 * refer to an id, but omits none that does. Pending entries may be deleted
 * between calls; the stream must not change in any other way.
 *
 * With FEATURE_APPLY_V2 the command is charged for the filter's work, so the
 * choice of candidates is part of the format.
 */
#ifndef COMMON_ENGINE_APPLY_STREAMS_GROUP_FILTER_H
#define COMMON_ENGINE_APPLY_STREAMS_GROUP_FILTER_H

#include "common/engine/types/stream_groups.h"

/* The ids from `first` to `last`, both included. */
struct id_range {
	struct stream_id first;
	struct stream_id last;
};

struct group_candidate {
	uint64_t rank; /* of the group's record */
	uint64_t charge_bytes; /* of all groups up to and including this one */
	struct id_range ids; /* that the group may refer to */
};

struct group_filter {
	const struct tree *tree;
	struct id_range ids; /* of the command */
	/* ACKED: a group also refers to entries that it has not delivered. */
	bool includes_undelivered;
	struct tree_range groups; /* the ranks of all */
	uint64_t next_rank; /* of the first group that has not been read */
	uint64_t charge_bytes; /* of the groups before that one */
	uint64_t
	    work_bytes; /* for filtering; the caller charges and clears it */
	struct group_candidate *candidates;
	size_t count;
};

/* Returns what a group counts towards the expansion limit, for each id. */
static inline size_t
group_filter_charge(const struct group_record *group)
{
	return STREAM_ID_BYTES + group->group.size;
}

/* `ids` are encoded as entries. Deinitialize the filter even after an error. */
enum status
group_filter_init(struct group_filter *filter, const struct tree *tree,
    struct slice ids, bool includes_undelivered, struct error *err) MUST_CHECK;

/* Accepts a zeroed filter. */
void group_filter_deinit(struct group_filter *filter);

/*
 * Finds the next group for an id, in the order of the groups. *cursor starts at
 * 0. *out is NULL after the last group, and is borrowed until the next call.
 * After a group that has not delivered the id, others may be omitted.
 */
enum status group_filter_next(struct group_filter *filter, struct stream_id id,
    size_t *cursor, const struct group_candidate **out,
    struct error *err) MUST_CHECK;

#endif
