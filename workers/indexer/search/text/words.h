/*
 * words - splits text into words, and folds their case.
 *
 * A word ends at any ASCII character but a letter, a digit or `_`, unless a
 * backslash precedes it. All other bytes are letters, even Unicode's blanks:
 * libraries keep names in TEXT fields, and escape only ASCII.
 * In Chinese, each Han character is a word, and all of Unicode's blanks,
 * punctuation and symbols separate words.
 * A change of these rules needs a new SEGMENT_VERSION.
 *
 * Threads  Pure.
 */
#ifndef WORKERS_INDEXER_SEARCH_TEXT_WORDS_H
#define WORKERS_INDEXER_SEARCH_TEXT_WORDS_H

#include "common/base/buffer.h"

/* Consumes one character of a text that is not empty, and returns its code. */
uint32_t words_take_character(struct slice *text);

/* Returns the size of the word at the start of the text, with its escapes. */
size_t words_span(struct slice text);

/* Appends the text in lower case. */
void words_fold(struct slice text, struct buffer *out);

/* Appends the text in upper case. */
void words_raise(struct slice text, struct buffer *out);

/* Removes the backslashes that escape a separator. */
void words_unescape(struct buffer *text);

/* Returns true if the text has escapes, and no backslash besides. */
bool words_is_escaped(struct slice text);

/* Appends the text with a backslash before each ASCII separator. */
void words_escape(struct slice text, struct buffer *out);

/* Consumes the next word, and returns it as written. It is empty at the end. */
struct slice words_take(struct slice *text, bool is_chinese);

/* Appends such a word, folded and without its escapes. */
void words_append(struct slice written, struct buffer *out);

bool words_has_han(struct slice text);

/* Returns the text without ASCII white space at its ends. */
struct slice words_trim(struct slice text);

#endif
