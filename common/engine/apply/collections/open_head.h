/*
 * open_head - the metadata of a large collection that a batch has written.
 *
 * Private to common/engine/apply. It stays decoded in the write set, where the
 * next command finds it, and its root and its ends are edited in place. It is
 * encoded when the batch ends, or earlier if a command needs its bytes.
 *
 * Ownership  The write set's. A command that has edited a row must write the
 *            key, or fail.
 */
#ifndef COMMON_ENGINE_APPLY_COLLECTIONS_OPEN_HEAD_H
#define COMMON_ENGINE_APPLY_COLLECTIONS_OPEN_HEAD_H

#include "common/engine/types/large.h"
#include "common/engine/types/tree_editor.h"
#include "common/engine/apply/evaluate_private.h"
#include "common/engine/apply/node_pool.h"

struct cell;

struct open_head {
	struct large large; /* its rows are those below */
	struct node_buffer rows[TREE_ROWS];
	struct node_buffer cuts;
	struct cell *cell;
	uint32_t epoch;
};

/*
 * Gets the metadata of the step's key, which is present. Returns false if the
 * value is not large. Either way the value then outlasts further lookups.
 */
static inline bool
open_head_read(struct step *step, struct large *out)
{
	if (step->head != NULL) {
		*out = step->head->large;
		return true;
	}
	if (!step->lasts)
		step->entry.value = arena_dup(step->memory, step->entry.value);
	step->lasts = true;
	return large_open(step->entry.value, out);
}

/* Returns true if the root is in the write set, and so outlasts the command. */
static inline bool
open_head_has_root(const struct step *step, struct slice root)
{
	return step->head != NULL &&
	    root.data == step->head->rows[TREE_ROW_ROOT].data;
}

/* Edits a row of step.head, and returns it. */
struct slice open_head_edit(
    const struct step *step, enum tree_row row, const struct row_edit *edit);

/* Writes the step's key. */
void open_head_write(
    const struct step *step, const struct large *large, uint64_t deadline_ms);

#endif
