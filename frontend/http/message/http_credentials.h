/*
 * http_credentials - the field Authorization: Basic with a name and a secret,
 * or Bearer with a token.
 *
 * Ownership  Slices are borrowed from the field, or from `memory`.
 */
#ifndef FRONTEND_HTTP_MESSAGE_HTTP_CREDENTIALS_H
#define FRONTEND_HTTP_MESSAGE_HTTP_CREDENTIALS_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

struct http_credentials {
	bool has_name; /* else it is a token */
	struct slice name;
	struct slice secret;
	struct buffer memory;
};

/* False if it is neither of them; `memory` is to be forgotten in any case. */
bool http_credentials_take(struct slice field, struct http_credentials *out);

#endif
