/*
 * index_script - an index as the commands that create it, in the Redis
 * protocol: FT.CREATE, any FT.ALTERs, and then any FT.ALIASADDs.
 *
 * Exports and saved files carry a definition in this form.
 *
 * Ownership  A parsed script lives in the arena.
 * Threads    Pure.
 */
#ifndef COMMON_PROTOCOLS_SEARCH_INDEX_SCRIPT_H
#define COMMON_PROTOCOLS_SEARCH_INDEX_SCRIPT_H

#include "common/base/arena.h"
#include "common/base/buffer.h"
#include "common/base/status.h"

struct index_command {
	const struct slice *words;
	size_t count;
};

struct index_script {
	struct slice name;
	const struct index_command *commands;
	size_t count;
	size_t definition_count; /* of the commands before the aliases */
};

/* Returns CORRUPT for any other command, and for one on another index. */
enum status index_script_parse(struct slice bytes, struct arena *memory,
    struct index_script *out, struct error *err) MUST_CHECK;

/* Calls definition_append() for a script's FT.CREATE or FT.ALTER. */
enum status index_command_define(const struct index_command *command,
    struct buffer *stored, struct error *err) MUST_CHECK;

/* Collects the words of one command. Zeroed, it is empty. */
struct command_words {
	struct buffer bytes;
	size_t count;
};

void command_words_add(struct command_words *words, struct slice word);
void command_words_add_string(struct command_words *words, const char *word);
void command_words_add_number(struct command_words *words, double number);

/* Adds the words of an FT.ALTER that precede its fields. */
void command_words_begin_alter(struct command_words *words, struct slice index);

/* Moves all words of `more` to the end, and frees it. */
void
command_words_join(struct command_words *words, struct command_words *more);

/* Appends the command to a script, and frees the words. */
void command_words_finish(struct command_words *words, struct buffer *script);

void index_script_add_alias(
    struct buffer *script, struct slice alias, struct slice index);

#endif
