/*
 * stored_rules - the stored form of a user's rules on commands, including the
 * preambles that release 0.7.0 writes. README.md describes the format.
 *
 * Threads  Pure.
 */
#ifndef COMMON_PROTOCOLS_ACCESS_STORED_RULES_H
#define COMMON_PROTOCOLS_ACCESS_STORED_RULES_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

/* Returns true if release 0.7.0 added this command. */
bool stored_rules_is_added_in_0_7(struct slice name);

/*
 * Appends the rules on commands, each followed by a zero byte. In `rules` they
 * are separated by blanks.
 */
void stored_rules_encode(struct slice rules, struct buffer *out);

/*
 * Appends the rules to evaluate, each followed by a zero byte. Returns false if
 * the last stored rule is unterminated.
 */
bool stored_rules_decode(struct slice stored, struct buffer *out);

#endif
