#include "frontend/core/auth/digest_set.h"

#include <string.h>

#include "common/codec/checksum.h"
#include "common/protocols/access/secret.h"

/* The digits of a text's hash, and the row where they belong. */
static size_t
take_digest(struct slice text, char digits[DIGEST_DIGITS])
{
	char hash[SECRET_TEXT_BYTES_MAX];

	secret_keep_token(text, 0, hash);
	memcpy(digits, hash + 1, DIGEST_DIGITS);
	return hash64(slice_of(digits, DIGEST_DIGITS)) % DIGEST_ROWS;
}

bool
digest_set_has(const struct digest_set *set, struct slice text)
{
	char digits[DIGEST_DIGITS];
	const struct digest_row *row = &set->rows[take_digest(text, digits)];

	for (size_t i = 0; i < DIGEST_ROW_MAX; i++)
		if (memcmp(row->digests[i], digits, DIGEST_DIGITS) == 0)
			return true;
	return false;
}

void
digest_set_add(struct digest_set *set, struct slice text)
{
	char digits[DIGEST_DIGITS];
	struct digest_row *row = &set->rows[take_digest(text, digits)];

	memcpy(
	    row->digests[row->added++ % DIGEST_ROW_MAX], digits, DIGEST_DIGITS);
}
