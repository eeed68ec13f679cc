/*
 * tuning - the parameters that only tune the internals of Redis.
 *
 * They have no effect here. Their values are checked and remembered, because
 * start-up scripts set them, read them back, and stop at the first error.
 */
#ifndef FRONTEND_REDIS_SERVER_TUNING_H
#define FRONTEND_REDIS_SERVER_TUNING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"

#define TUNING_PARAMETERS_MAX 64

struct state_coder;

enum tuning_type {
	TUNING_FLAG, /* yes is 1, and no is 0 */
	TUNING_INTEGER,
	TUNING_MEMORY, /* an integer that may have a unit */
};

struct tuning_parameter {
	const char *name;
	enum tuning_type type;
	int64_t initial;
	int64_t min;
	int64_t max;
	const char *old_name; /* before Redis 7; may be NULL */
};

/* Zeroed: every parameter has its initial value. */
struct tuning {
	bool is_set[TUNING_PARAMETERS_MAX];
	int64_t values[TUNING_PARAMETERS_MAX];
};

/* Returns NULL after the last parameter. */
const struct tuning_parameter *tuning_at(size_t index);

/* Finds either name, ignoring case. Returns NULL if there is none. */
const struct tuning_parameter *tuning_find(struct slice name);

int64_t tuning_get(
    const struct tuning *tuning, const struct tuning_parameter *parameter);
void tuning_set(struct tuning *tuning, const struct tuning_parameter *parameter,
    int64_t value);

/* Encodes the values for the worker's successor, or decodes them there. */
void tuning_code(struct tuning *tuning, struct state_coder *coder);

#endif
