/*
 * arguments - the command line of kvctl: a verb, its words and its options.
 *
 * Options begin with one dash or two, may stand anywhere, and take their value
 * from behind "=" or from the next argument. "--" ends them, and so does the
 * command of kvctl lock.
 *
 * Ownership  Everything is borrowed from argv, in which the words are moved
 *            to the front: there may be as many as a command line has.
 */
#ifndef KVCTL_CLI_ARGUMENTS_H
#define KVCTL_CLI_ARGUMENTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"

enum option {
#define OPTION(symbol, name, has_value) OPTION_##symbol,
#include "kvctl/cli/options.def"
	OPTION_COUNT,
};

struct arguments {
	const char *const *words; /* the verb included */
	size_t word_count;
	const char *options[OPTION_COUNT]; /* NULL: not given; "": no value */
};

/* STATUS_INVALID, and a text that says what is wrong. */
enum status arguments_parse(
    int argc, char **argv, struct arguments *out, struct error *err) MUST_CHECK;

/* The name of an option, with its dashes. */
const char *option_name(enum option option);
bool option_has_value(enum option option);

/* The one that `text`, without its dashes, names up to `size`; else COUNT. */
enum option option_find(const char *text, size_t size);

/*
 * Parses the number that an option has, if it is given: a size of --rate, else
 * a count. The failure names the option.
 */
enum status arguments_number(const struct arguments *arguments,
    enum option option, uint64_t *out, struct error *err) MUST_CHECK;

static inline bool
arguments_has(const struct arguments *arguments, enum option option)
{
	return arguments->options[option] != NULL;
}

#endif
