/*
 * tree_drop - deletes a subtree whose elements a splice removes entirely.
 *
 * A removal may have any size, so this takes nothing from an arena.
 */
#ifndef COMMON_ENGINE_TYPES_TREE_DROP_H
#define COMMON_ENGINE_TYPES_TREE_DROP_H

#include "common/engine/types/tree_splice.h"

/* Passes the elements to splice->on_removed; `level` is that of the child. */
enum status tree_drop(const struct tree *tree, const struct tree_splice *splice,
    uint32_t level, const struct tree_child *child,
    struct error *err) MUST_CHECK;

#endif
