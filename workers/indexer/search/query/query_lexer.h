/*
 * query_lexer - the tokens of a query's text, for the parts of its parser.
 *
 * After a failure the text seems to have ended.
 */
#ifndef WORKERS_INDEXER_SEARCH_QUERY_QUERY_LEXER_H
#define WORKERS_INDEXER_SEARCH_QUERY_QUERY_LEXER_H

#include "workers/indexer/search/query/query.h"

#define LEXER_END (-1)

struct lexer {
	struct query *query;
	struct slice text;
	struct slice rest;
	unsigned depth;
	struct buffer token; /* which results are borrowed from */
	struct buffer folded;
};

/* Fails with "WHAT at offset N near TEXT". */
void lexer_fail(struct lexer *lexer, const char *what);

/* Skips blanks and punctuation that has no meaning. Returns the next byte. */
int lexer_peek(struct lexer *lexer);

/* These skip only blanks, and then consume the text if it is next. */
bool lexer_accept(struct lexer *lexer, const char *text);
void lexer_expect(struct lexer *lexer, const char *text);

/* The same for a whole word, in any case. */
bool lexer_accept_word(struct lexer *lexer, const char *word);

/* Returns the size of the word or number that begins the text, or 0. */
size_t lexer_term_size(struct slice text);

/* Consumes a word, and unescapes it. */
struct slice lexer_take_name(struct lexer *lexer);

/* Returns the value that PARAMS gives to this name. */
struct slice lexer_find_parameter(struct lexer *lexer, struct slice name);

/* Consumes the name after a `$`, and returns that parameter's value. */
struct slice lexer_take_parameter(struct lexer *lexer);

/* Consumes a word, a number or a parameter, and returns its value. */
struct slice lexer_take_value(struct lexer *lexer);

/* Returns the size of the quoted text that begins `text`, with quotes, or 0. */
size_t lexer_quoted_size(struct slice text);

/* Consumes quoted text, and returns it with its escapes. */
struct slice lexer_take_quoted(struct lexer *lexer);

/* Consumes a number, an infinity, or a parameter that holds one. */
double lexer_take_number(struct lexer *lexer);

/* Consumes the name of an indexed field. Returns NULL after a failure. */
const struct index_field *lexer_take_field(struct lexer *lexer);

/* Fails, and returns false, unless the field has this type and these flags. */
bool lexer_require(struct lexer *lexer, const struct index_field *field,
    enum field_type type, unsigned flag);

#endif
