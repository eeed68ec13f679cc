/* The encoding of sets: members without values, in no particular order. */
#include "common/types/elements.h"
#include "common/types/type_encoding.h"

const struct type_encoding set_encoding = {
    .ops =
	{
	    [ELEMENTS_PUT] = {.command = "sadd", .is_splittable = true},
	    [ELEMENTS_PUT_NEW] = {.command = "sadd"},
	    [ELEMENTS_REMOVE] = {.command = "srem",
		.is_splittable = true,
		.drains = true},
	    [ELEMENTS_TAKE] = {.command = "srem", .drains = true},
	    [ELEMENTS_POP] = {.command = "spop", .drains = true},
	    [ELEMENTS_READ] = {.command = "smembers"},
	    [ELEMENTS_REPLACE] = {.command = "sadd"},
	    [ELEMENTS_COLLECT] = {.command = "srem", .is_internal = true},
	},
};
