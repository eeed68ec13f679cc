/*
 * tree_ends - fast pushes and pops at the ends of a large list.
 *
 * The first and the last elements of a large list are stored in its head (the
 * metadata entry), beside the root. So a push or a pop writes only the head.
 * Elements move to or from the nodes in chunks of half a leaf or more. All
 * other changes are done by tree_splice(), whose rules apply to these too.
 */
#ifndef COMMON_ENGINE_TYPES_TREE_ENDS_H
#define COMMON_ENGINE_TYPES_TREE_ENDS_H

#include "common/engine/types/tree_splice.h"

enum status
tree_ends_splice(struct tree *tree, const struct tree_splice *splice,
    struct arena *memory, struct error *err) MUST_CHECK;

#endif
