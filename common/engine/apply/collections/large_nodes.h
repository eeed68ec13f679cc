/*
 * large_nodes - the buckets and the tree nodes of large collections, as a batch
 * sees them.
 *
 * Private to common/engine/apply. A part is copied from the store into the
 * write set when a command first needs it. All later commands of the batch find
 * it there by its number, and edit it in place.
 *
 * Ownership  What is read is borrowed until the next lookup or edit.
 */
#ifndef COMMON_ENGINE_APPLY_COLLECTIONS_LARGE_NODES_H
#define COMMON_ENGINE_APPLY_COLLECTIONS_LARGE_NODES_H

#include "common/engine/types/elements.h"
#include "common/engine/types/large.h"
#include "common/engine/types/tree_editor.h"
#include "common/engine/apply/evaluate_private.h"

/* The arguments of large_bucket_key(). */
struct part_id {
	uint64_t version;
	uint32_t number;
};

static inline struct part_id
part_of_node(uint64_t version, uint32_t node)
{
	return (struct part_id){version, 2 * node + 1};
}

/* The value is empty if the part is absent. */
enum status large_part_read(const struct evaluation *evaluation,
    struct part_id part, struct slice *out, struct error *err) MUST_CHECK;

#define PARTS_LOAD_MAX 32u

/*
 * Reads parts ahead of their commands, so that their cache misses overlap. A
 * failure is left for the command that needs the part.
 */
void large_parts_load(const struct evaluation *evaluation,
    const struct part_id *parts, size_t count);

/* Returns a part if it is in the write set, and otherwise nothing. */
struct slice
large_part_peek(const struct evaluation *evaluation, struct part_id part);

/* Returns true if this group has written the part, and may edit it in place. */
bool large_part_is_group_copy(
    const struct evaluation *evaluation, struct part_id part);

/* `edit` is of the row that large_part_read() has returned. */
void large_part_edit(const struct step *step, struct part_id part,
    enum value_type type, struct row_header header,
    const struct row_edit *edit);

void large_part_put(const struct step *step, struct part_id part,
    enum value_type type, struct slice value);
void large_part_delete(const struct step *step, struct part_id part);

/* The nodes of a tree. Must not be copied. */
struct large_nodes {
	struct tree_nodes nodes; /* the context of large_nodes_editor too */
	const struct step *step;
	const struct large *large; /* for its version */
	enum value_type type;
	/* If not NULL, the result of charging each node that is written. */
	enum group_result *result;
	bool counts_once; /* a node that the command has written is not again */
	bool has_written;
	bool has_oversize; /* a node has exceeded an entry, if only briefly */
	bool has_failed; /* the store has failed, not the value */
};

extern const struct tree_editor large_nodes_editor;

void large_nodes_init(struct large_nodes *nodes, const struct step *step,
    const struct large *large, enum value_type type);

/* The slow path of large_nodes_fit(). */
bool large_nodes_measure(const struct large_nodes *nodes);

/*
 * Returns false if the metadata or a node is too large for an entry. Members
 * with a long common prefix give inner nodes bounds of that length.
 */
static inline bool
large_nodes_fit(const struct large_nodes *nodes)
{
	return LIKELY(!nodes->has_oversize &&
		   nodes->large->root.size < ELEMENT_BYTES_MAX) ||
	    large_nodes_measure(nodes);
}

#endif
