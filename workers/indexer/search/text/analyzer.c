#include "workers/indexer/search/text/analyzer.h"

#include <libstemmer.h>
#include <utf8proc.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/codec/json_text.h"
#include "workers/indexer/search/text/words.h"

#define LANGUAGES_MAX 32
/* A longer word is of no language, and is its own stem. */
#define STEMMED_BYTES_MAX 128
#define DEFAULT_STOP_WORDS                                                   \
	"a an and are as at be but by for if in into is it no not of on or " \
	"such that the their then there these they this to was will with"

struct languages {
	struct sb_stemmer *stemmers[LANGUAGES_MAX]; /* made on first use */
	struct name_table stop_words;
};

static void
add_stop_word(struct name_table *table, struct slice word)
{
	if (name_table_find(table, 0, word) == NULL)
		(void)name_table_add(table, 0, word, sizeof(struct named));
}

struct languages *
languages_create(void)
{
	struct languages *languages = mem_new(sizeof(*languages));
	struct slice text = slice_of_string(DEFAULT_STOP_WORDS);

	while (text.size > 0)
		add_stop_word(&languages->stop_words, words_take(&text, false));
	return languages;
}

void
languages_close(struct languages *languages)
{
	for (size_t i = 0; i < LANGUAGES_MAX; i++)
		sb_stemmer_delete(languages->stemmers[i]);
	name_table_deinit(&languages->stop_words);
	mem_free(languages);
}

uint64_t
languages_fingerprint(void)
{
	uint64_t hash = hash64(slice_of_string(utf8proc_unicode_version()));

	/* libstemmer reports no version, but its releases add languages. */
	for (const char **name = sb_stemmer_list(); *name != NULL; name++)
		hash = checksum64(slice_of_string(*name), hash);
	return hash;
}

void
analyzer_init(struct analyzer *analyzer, struct languages *languages,
    const struct index_definition *definition)
{
	struct buffer word = {0};

	*analyzer = (struct analyzer){.languages = languages,
	    .has_own_stop_words = definition->has_own_stop_words,
	    .is_chinese = definition->language == LANGUAGE_CHINESE};
	for (size_t i = 0; i < definition->stop_word_count; i++) {
		buffer_clear(&word, SIZE_MAX);
		words_fold(definition->stop_words[i], &word);
		add_stop_word(&analyzer->own_stop_words, buffer_slice(&word));
	}
	buffer_deinit(&word);
}

void
analyzer_deinit(struct analyzer *analyzer)
{
	name_table_deinit(&analyzer->own_stop_words);
}

bool
analyzer_is_stop_word(const struct analyzer *analyzer, struct slice word)
{
	const struct name_table *table = analyzer->has_own_stop_words
	    ? &analyzer->own_stop_words
	    : &analyzer->languages->stop_words;

	return name_table_find(table, 0, word) != NULL;
}

struct slice
analyzer_stem(
    const struct analyzer *analyzer, unsigned language, struct slice word)
{
	struct sb_stemmer **stemmer = &analyzer->languages->stemmers[language];
	const sb_symbol *stem;
	size_t ignored;

	CHECK(language < LANGUAGES_MAX);
	/* The last condition rejects invalid UTF-8. */
	if (language == LANGUAGE_CHINESE || word.size == 0 ||
	    word.size > STEMMED_BYTES_MAX || !json_text_measure(word, &ignored))
		return word;
	if (*stemmer == NULL)
		*stemmer = sb_stemmer_new(language_names[language], NULL);
	CHECK(*stemmer != NULL);
	stem = sb_stemmer_stem(*stemmer, word.data, (int)word.size);
	/* The Greek stemmer reduces some words to nothing. */
	if (stem == NULL || sb_stemmer_length(*stemmer) == 0)
		return word;
	return slice_of(stem, (size_t)sb_stemmer_length(*stemmer));
}
