/* small_index - a JSON index with one segment in memory, and its documents. */
#ifndef TESTS_SUPPORT_SEARCH_SMALL_INDEX_H
#define TESTS_SUPPORT_SEARCH_SMALL_INDEX_H

#include "workers/indexer/search/command/cursors.h"

#define SMALL_INDEX_WORDS_MAX 128U

/* Begins as zeroes, and must not move. */
struct small_index {
	struct source source;
	struct name_table documents;
	struct arena memory;
	struct index_definition definition;
	struct analyzer analyzer;
	struct segment_pool pool;
	struct segment *segment;
	struct query_memory query_memory;
	struct match_scratch scratch;
	/* For the next command, unless they are NULL: */
	const struct command_turn *turn;
	const struct clock *clock;
	struct cursors cursors;
	struct search_request request;
	struct slice words[SMALL_INDEX_WORDS_MAX];
};

/*
 * Takes FT.CREATE's arguments after the name. Returns false if they are wrong.
 */
bool
small_index_init(struct small_index *index, struct slice words, char separator);
bool small_index_init_words(
    struct small_index *index, const struct slice *words, size_t count);
void small_index_deinit(struct small_index *index);

/* Adds or replaces a document, whose stored text is borrowed. */
void
small_index_put(struct small_index *index, struct slice key, struct slice json);

/* Parses a command, with an argument on each line, and takes its snapshot. */
void
small_index_begin(struct small_index *index, const struct command_type *type,
    struct slice lines, unsigned protocol, struct search_command *out);

/* As small_index_begin(), for arguments of any bytes, which are borrowed. */
void small_index_begin_words(struct small_index *index,
    const struct command_type *type, const struct slice *words, size_t count,
    unsigned protocol, struct search_command *out);

#endif
