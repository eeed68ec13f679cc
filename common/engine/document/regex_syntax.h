/*
 * regex_syntax - checks a pattern of `=~` before PCRE2 compiles it.
 *
 * Redis uses Rust's regex crate. This module refuses the syntax that PCRE2
 * would read differently, and PCRE2's extensions, whose work cannot be counted.
 * Other mistakes are left to PCRE2.
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_DOCUMENT_REGEX_SYNTAX_H
#define COMMON_ENGINE_DOCUMENT_REGEX_SYNTAX_H

#include "common/base/slice.h"

/* The parts of a pattern that make PCRE2 slow. */
struct regex_costs {
	size_t folded_count; /* at least the characters in caseless ranges */
	size_t class_items_max; /* non-ASCII characters and escapes */
	size_t branch_count;
	size_t name_count; /* of groups */
};

/* Returns why the pattern is refused, or NULL. */
const char *regex_syntax_check(struct slice pattern, struct regex_costs *out);

#endif
