/* The encoding of lists: a tree without keys, indexed by rank. */
#include "common/engine/types/mutation_growth.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/type_encoding.h"

/* clang-format off */
/* The last element of a REMOVE or an INSERT is optional: list_hints.h. */
const struct type_encoding list_encoding = {
	.ops[ORDERED_PUT] = {
	    .growth = mutation_growth_elements,
	    .command = {"lpush", MUTATION_WRITE, "lpush"},
	    .variants[0] = {LIST_RIGHT, {"rpush", MUTATION_WRITE, "rpush"}},
	    .is_splittable = true, .elements_max = UINT64_MAX},
	.ops[ORDERED_TAKE] = {
	    .growth = mutation_growth_none,
	    .command = {"lpop", MUTATION_READ_WRITE, "lpop"},
	    .variants[0] = {TAKE_LAST, {"rpop", MUTATION_READ_WRITE, "rpop"}},
	    .drains = true},
	.ops[ORDERED_REMOVE] = {
	    .growth = mutation_growth_none,
	    .command = {"lrem", MUTATION_WRITE, "lrem"},
	    .drains = true, .elements_min = 1, .elements_max = 2,
	    .edits_middle = true},
	.ops[ORDERED_CUT] = {
	    .growth = mutation_growth_none,
	    .command = {"ltrim", MUTATION_WRITE, "ltrim"}},
	.ops[ORDERED_SET] = {
	    .growth = mutation_growth_elements,
	    .command = {"lset", MUTATION_WRITE, "lset"},
	    .elements_min = 1, .elements_max = 1, .edits_middle = true},
	.ops[ORDERED_INSERT] = {
	    .growth = mutation_growth_elements,
	    .command = {"linsert", MUTATION_WRITE, "linsert"},
	    .elements_min = 2, .elements_max = 3, .extra_bytes_max = SIZE_MAX,
	    .edits_middle = true},
	.ops[ORDERED_READ] = {
	    .growth = mutation_growth_none,
	    .command = {"lrange", MUTATION_READ, MUTATION_NO_EVENT}},
	.ops[ORDERED_REPLACE] = {
	    .growth = mutation_growth_elements,
	    .command = {"rpush", MUTATION_OVERWRITE, "rpush"},
	    .elements_max = UINT64_MAX},
	.event_class = 'l',
	.append_flags = LIST_RIGHT,
};
/* clang-format on */
