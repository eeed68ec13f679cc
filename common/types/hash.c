/* The encoding of hashes: fields with values, in no particular order. */
#include "common/types/elements.h"
#include "common/types/field_change.h"
#include "common/types/type_encoding.h"

/* HDEL does not count as draining: producers also delete fields. */
const struct type_encoding hash_encoding = {
    .ops =
	{
	    [ELEMENTS_PUT] = {.command = "hset", .is_splittable = true},
	    [ELEMENTS_PUT_NEW] = {.command = "hsetnx"},
	    [ELEMENTS_REMOVE] = {.command = "hdel", .is_splittable = true},
	    [ELEMENTS_TAKE] = {.command = "hdel"},
	    [ELEMENTS_ADD] = {.command = "hincrby"},
	    [ELEMENTS_ADD_FLOAT] = {.command = "hincrbyfloat"},
	    [ELEMENTS_POP] = {.command = "hdel"},
	    [ELEMENTS_READ] = {.command = "hgetall"},
	    [ELEMENTS_REPLACE] = {.command = "hset"},
	    [ELEMENTS_COLLECT] = {.command = "hdel", .is_internal = true},
	    [ELEMENTS_SET_FIELDS] = {.command = "hsetex",
		.is_splittable = true,
		.features = ELEMENTS_FIELD_EXPIRY},
	    [ELEMENTS_EXPIRE_FIELDS] = {.command = "hexpire",
		.variants = {{FIELD_PERSIST, "hpersist"}},
		.is_splittable = true,
		.features = ELEMENTS_FIELD_EXPIRY},
	    [ELEMENTS_GET_FIELDS] = {.command = "hgetex",
		.is_splittable = true,
		.features = ELEMENTS_FIELD_EXPIRY},
	    [ELEMENTS_REQUIRE_FIELDS] = {.command = "hsetex",
		.is_splittable = true,
		.features = ELEMENTS_FIELD_EXPIRY},
	    [ELEMENTS_RECLAIM] = {.command = "hexpired",
		.is_internal = true,
		.features = ELEMENTS_FIELD_EXPIRY},
	    [ELEMENTS_FIELD_CLOCK] = {.command = "hexpire",
		.is_internal = true,
		.features = ELEMENTS_FIELD_EXPIRY},
	},
};

/* These build a hash from fields that carry their deadlines. */
const struct type_encoding timed_hash_encoding = {
    .ops =
	{
	    [ELEMENTS_PUT] = {.command = "hset",
		.is_splittable = true,
		.features = ELEMENTS_FIELD_EXPIRY},
	    [ELEMENTS_REPLACE] = {.command = "hset",
		.features = ELEMENTS_FIELD_EXPIRY},
	},
};
