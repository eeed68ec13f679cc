/*
 * field - what stands in the JSON that a node answers; "" and 0 where it does
 * not, as in the answer of an older version.
 */
#ifndef KVCTL_CLI_FIELD_H
#define KVCTL_CLI_FIELD_H

#include <stdbool.h>

#include <jansson.h>
#include <string.h>

#include "common/base/slice.h"
#include "common/codec/json_field.h"

/* The object that `text` is, for the caller to release; NULL: it is none. */
static inline json_t *
field_parse(struct slice text)
{
	json_t *object =
	    json_loadb((const char *)text.data, text.size, 0, NULL);

	if (json_is_object(object))
		return object;
	json_decref(object);
	return NULL;
}

#endif
