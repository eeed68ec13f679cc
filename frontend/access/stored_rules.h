/*
 * stored_rules - stores a user's rules on commands so that release 0.6.0 reads
 * them. That release locks out a user whose record has a name that it does not
 * know. README.md describes the format.
 *
 * `rules` are the rules on commands, with blanks between. Stored rules each end
 * in a zero byte.
 *
 * Threads  Pure.
 */
#ifndef FRONTEND_ACCESS_STORED_RULES_H
#define FRONTEND_ACCESS_STORED_RULES_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

/* Returns true if release 0.6.0 lacks this command or "@category". */
bool stored_rules_is_new(struct slice name);

/* Appends the start of the stored rules, which is empty for most users. */
void stored_rules_append_preamble(struct slice rules, struct buffer *out);

/* Appends the rules on commands that release 0.6.0 evaluates. */
void stored_rules_append_previous(struct slice rules, struct buffer *out);

/*
 * Appends the rules that this release evaluates, each followed by a zero byte.
 * Returns false if the last stored rule is unterminated. `is_new` is
 * stored_rules_is_new(), except in tests.
 */
bool stored_rules_decode(
    struct slice stored, bool (*is_new)(struct slice name), struct buffer *out);

#endif
