/* The encoding of sets: members without values, in no particular order. */
#include "common/engine/types/elements.h"
#include "common/engine/types/mutation_growth.h"
#include "common/engine/types/type_encoding.h"

/* clang-format off */
const struct type_encoding set_encoding = {
	.ops[ELEMENTS_PUT] = {
	    .growth = mutation_growth_elements,
	    .command = {"sadd", MUTATION_WRITE, "sadd"},
	    .is_splittable = true},
	.ops[ELEMENTS_PUT_NEW] = {
	    .growth = mutation_growth_elements,
	    .command = {"sadd", MUTATION_WRITE, "sadd"}},
	.ops[ELEMENTS_REMOVE] = {
	    .growth = mutation_growth_none,
	    .command = {"srem", MUTATION_WRITE, "srem"},
	    .is_splittable = true, .drains = true},
	.ops[ELEMENTS_TAKE] = {
	    .growth = mutation_growth_none,
	    .command = {"srem", MUTATION_WRITE, "srem"},
	    .drains = true},
	.ops[ELEMENTS_POP] = {
	    .growth = mutation_growth_none,
	    .command = {"spop", MUTATION_READ_WRITE, "spop"},
	    .drains = true},
	.ops[ELEMENTS_READ] = {
	    .growth = mutation_growth_none,
	    .command = {"smembers", MUTATION_READ, MUTATION_NO_EVENT}},
	.ops[ELEMENTS_REPLACE] = {
	    .growth = mutation_growth_elements,
	    .command = {"sadd", MUTATION_OVERWRITE, "sadd"}},
	.ops[ELEMENTS_COLLECT] = {
	    .growth = mutation_growth_none,
	    .command = {"srem", MUTATION_WRITE, MUTATION_NO_EVENT},
	    .is_internal = true},
	.event_class = 's',
};
/* clang-format on */
