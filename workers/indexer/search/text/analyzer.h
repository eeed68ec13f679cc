/*
 * analyzer - the stop words and the stems of an index.
 *
 * Threads  The analyzers that share `struct languages` belong to one thread.
 */
#ifndef WORKERS_INDEXER_SEARCH_TEXT_ANALYZER_H
#define WORKERS_INDEXER_SEARCH_TEXT_ANALYZER_H

#include "common/codec/name_table.h"
#include "common/protocols/search/definition.h"

/* The stemmers and the default stop words, which all indexes share. */
struct languages;

struct analyzer {
	struct languages *languages; /* borrowed */
	struct name_table own_stop_words;
	bool has_own_stop_words;
	bool is_chinese; /* has its own rules for words: words.h */
};

struct languages *languages_create(void);
void languages_close(struct languages *languages);

/* Changes with the libraries whose results are stored in segments. */
uint64_t languages_fingerprint(void);

void analyzer_init(struct analyzer *analyzer, struct languages *languages,
    const struct index_definition *definition);
void analyzer_deinit(struct analyzer *analyzer);

/* These take a folded word. A stem is borrowed until the next one is made. */
bool analyzer_is_stop_word(const struct analyzer *analyzer, struct slice word);
struct slice analyzer_stem(
    const struct analyzer *analyzer, unsigned language, struct slice word);

#endif
