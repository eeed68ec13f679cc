/* The encoding of hashes: fields with values, in no particular order. */
#include "common/engine/types/elements.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/mutation_growth.h"
#include "common/engine/types/type_encoding.h"

/* clang-format off */
/* HDEL does not count as draining: producers also delete fields. */
const struct type_encoding hash_encoding = {
	.ops[ELEMENTS_PUT] = {
	    .growth = mutation_growth_elements,
	    .command = {"hset", MUTATION_WRITE, "hset"},
	    .is_splittable = true},
	.ops[ELEMENTS_PUT_NEW] = {
	    .growth = mutation_growth_elements,
	    .command = {"hsetnx", MUTATION_WRITE, "hset"}},
	.ops[ELEMENTS_REMOVE] = {
	    .growth = mutation_growth_none,
	    .command = {"hdel", MUTATION_WRITE, "hdel"},
	    .is_splittable = true},
	.ops[ELEMENTS_TAKE] = {
	    .growth = mutation_growth_none,
	    .command = {"hdel", MUTATION_WRITE, "hdel"}},
	.ops[ELEMENTS_ADD] = {
	    .growth = mutation_growth_sum,
	    .command = {"hincrby", MUTATION_READ_WRITE, "hincrby"}},
	.ops[ELEMENTS_ADD_FLOAT] = {
	    .growth = mutation_growth_sum,
	    .command = {"hincrbyfloat", MUTATION_READ_WRITE, "hincrbyfloat"}},
	.ops[ELEMENTS_POP] = {
	    .growth = mutation_growth_none,
	    .command = {"hdel", MUTATION_READ_WRITE, "hdel"},
	    .permission = "hgetdel"},
	.ops[ELEMENTS_READ] = {
	    .growth = mutation_growth_none,
	    .command = {"hgetall", MUTATION_READ, MUTATION_NO_EVENT}},
	.ops[ELEMENTS_REPLACE] = {
	    .growth = mutation_growth_elements,
	    .command = {"hset", MUTATION_OVERWRITE, "hset"}},
	.ops[ELEMENTS_COLLECT] = {
	    .growth = mutation_growth_none,
	    .command = {"hdel", MUTATION_WRITE, MUTATION_NO_EVENT},
	    .is_internal = true},
	.ops[ELEMENTS_SET_FIELDS] = {
	    .growth = mutation_growth_timed_fields,
	    .command = {"hsetex", MUTATION_WRITE, "hset"},
	    .is_splittable = true, .features = ELEMENTS_FIELD_EXPIRY},
	.ops[ELEMENTS_EXPIRE_FIELDS] = {
	    .growth = mutation_growth_deadlines,
	    .command = {"hexpire", MUTATION_WRITE, "hexpire"},
	    .variants[0] = {FIELD_PERSIST,
		{"hpersist", MUTATION_WRITE, "hpersist"}},
	    .variants[1] = {FIELD_PAST, {"hexpire", MUTATION_WRITE, "hdel"}},
	    .is_splittable = true, .features = ELEMENTS_FIELD_EXPIRY},
	.ops[ELEMENTS_GET_FIELDS] = {
	    .growth = mutation_growth_deadlines,
	    .command = {"hgetex", MUTATION_READ_WRITE, "hpersist"},
	    .variants[0] = {FIELD_PAST,
		{"hgetex", MUTATION_READ_WRITE, "hdel"}},
	    .variants[1] = {FIELD_HAS_TIME,
		{"hgetex", MUTATION_READ_WRITE, "hexpire"}},
	    .is_splittable = true, .features = ELEMENTS_FIELD_EXPIRY},
	.ops[ELEMENTS_REQUIRE_FIELDS] = {
	    .growth = mutation_growth_none,
	    .command = {"hsetex", MUTATION_WRITE, MUTATION_NO_EVENT},
	    .is_splittable = true, .features = ELEMENTS_FIELD_EXPIRY},
	.ops[ELEMENTS_RECLAIM] = {
	    .growth = mutation_growth_none,
	    .command = {"hexpired", MUTATION_WRITE, "hexpired"},
	    .is_internal = true, .features = ELEMENTS_FIELD_EXPIRY},
	.ops[ELEMENTS_FIELD_CLOCK] = {
	    .growth = mutation_growth_none,
	    .command = {"hexpire", MUTATION_WRITE, MUTATION_NO_EVENT},
	    .is_internal = true, .features = ELEMENTS_FIELD_EXPIRY},
	.event_class = 'h',
};

/* These build a hash from fields that carry their deadlines. */
const struct type_encoding timed_hash_encoding = {
	.ops[ELEMENTS_PUT] = {
	    .growth = mutation_growth_elements,
	    .command = {"hset", MUTATION_WRITE, "hset"},
	    .permission = "hsetex", .is_splittable = true,
	    .features = ELEMENTS_FIELD_EXPIRY},
	.ops[ELEMENTS_REPLACE] = {
	    .growth = mutation_growth_elements,
	    .command = {"hset", MUTATION_OVERWRITE, "hset"},
	    .features = ELEMENTS_FIELD_EXPIRY},
	.event_class = 'h',
};
/* clang-format on */
