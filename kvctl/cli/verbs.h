/*
 * verbs - the table of what kvctl can do, and the help made from it.
 */
#ifndef KVCTL_CLI_VERBS_H
#define KVCTL_CLI_VERBS_H

#include <stddef.h>
#include <stdint.h>

#include "kvctl/cli/arguments.h"
#include "kvctl/cli/kvctl.h"

struct verb {
	const char *task; /* the heading above it */
	const char *words[2]; /* the second one may be NULL */
	enum exit_code (*run)(const struct kvctl *kvctl);
	size_t words_min; /* behind the verb */
	size_t words_max;
	uint64_t options; /* read it with verb_has_option() */
	const char *usage;
	const char *summary;
	const char *details;
	const char *example;
};

/* What help says of all verbs. */
extern const char verb_common_options[];
extern const char verb_exit_codes[];

/* The verb that the words begin with; NULL if there is none. */
const struct verb *verb_find(const char *const *words, size_t count);

/* The verbs in the order of the help; NULL behind the last. */
const struct verb *verb_at(size_t index);

/* Returns true if the verb is the first under its heading. */
bool verb_begins_task(const struct verb *verb);

/* Includes the options that all verbs have. */
bool verb_has_option(const struct verb *verb, enum option option);

/* What the help says behind the name of an option; "" if nothing. Borrowed. */
const char *verb_option_help(const struct verb *verb, enum option option);

/* Says that there is no such verb, and which one may be meant. */
enum exit_code verb_unknown(const char *const *words, size_t count);

/* Lists the everyday verbs, which fit a terminal, where none is named. */
enum exit_code verb_missing(void);

/* How many words the verb has itself. */
size_t verb_word_count(const struct verb *verb);

/* Prints the help of the verb that the words name, or of all that begin so. */
enum exit_code verb_help(const char *const *words, size_t count);

#endif
