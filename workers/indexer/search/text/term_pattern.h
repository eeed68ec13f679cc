/*
 * term_pattern - matches words and tags against wildcards and misspellings.
 *
 * Both count characters, not bytes. Each takes up to the product of its two
 * sizes in time.
 *
 * Threads  Pure.
 */
#ifndef WORKERS_INDEXER_SEARCH_TEXT_TERM_PATTERN_H
#define WORKERS_INDEXER_SEARCH_TEXT_TERM_PATTERN_H

#include "common/base/buffer.h"

#define TERM_PATTERN_BYTES_MAX 4096U
/* From the first wildcard on: this is compared at each position of a term. */
#define TERM_PATTERN_TAIL_BYTES_MAX 256U
#define TERM_EDITS_MAX 3U

/* `*` is any text, `?` is one character, and a backslash escapes the next. */
bool term_pattern_matches(struct slice pattern, struct slice term);

/* Appends a pattern that matches only this text. */
void term_pattern_append_literal(struct buffer *pattern, struct slice text);

/* Appends the bytes with which every match begins. Returns the rest. */
struct slice
term_pattern_append_prefix(struct buffer *out, struct slice pattern);

/* Returns true if the Levenshtein distance is at most `edits`. */
bool term_is_within_edits(struct slice a, struct slice b, unsigned edits);

#endif
