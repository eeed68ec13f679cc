/*
 * recipe_steps - turns a recipe into a sequence of small mutations.
 *
 * Applied in order to an absent key, the mutations build the collection that
 * the recipe describes. A step reads one chunk of the inputs, so its time and
 * memory do not depend on their size.
 *
 * Failure    That of value_view.h. A failed step changes nothing.
 * Ownership  The recipe is borrowed.
 */
#ifndef FRONTEND_REDIS_BULK_RECIPE_STEPS_H
#define FRONTEND_REDIS_BULK_RECIPE_STEPS_H

#include <stdbool.h>

#include "frontend/redis/bulk/recipe.h"

struct recipe_steps;

struct recipe_step {
	struct buffer mutations; /* for sized_take(); there may be none */
	bool is_counted; /* they are parts of the recipe's own mutation */
};

/* `loaded_bytes` is that of set_algebra_create(). */
struct recipe_steps *
recipe_steps_create(const struct recipe *recipe, uint64_t *loaded_bytes);

/* Accepts NULL. */
void recipe_steps_close(struct recipe_steps *steps);

bool recipe_steps_are_done(const struct recipe_steps *steps);

/*
 * Replaces the contents of `step` with the next step. `built` is the result of
 * all earlier steps, in the same snapshot as the inputs.
 */
enum status
recipe_steps_next(struct recipe_steps *steps, const struct value_view *built,
    struct recipe_step *step, struct error *err) MUST_CHECK;

#endif
