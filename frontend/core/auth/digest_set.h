/*
 * digest_set - a bounded set of strings, of which only hashes are kept. When
 * there is no room, a new string replaces an older one.
 *
 * An attacker that does not know the stored strings cannot cause a false match.
 */
#ifndef FRONTEND_CORE_AUTH_DIGEST_SET_H
#define FRONTEND_CORE_AUTH_DIGEST_SET_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"

#define DIGEST_DIGITS 32u
#define DIGEST_ROWS 1024u
#define DIGEST_ROW_MAX 4u

/* Zeroed: empty. */
struct digest_set {
	struct digest_row {
		char digests[DIGEST_ROW_MAX][DIGEST_DIGITS];
		uint32_t added;
	} rows[DIGEST_ROWS];
};

bool digest_set_has(const struct digest_set *set, struct slice text);
void digest_set_add(struct digest_set *set, struct slice text);

#endif
