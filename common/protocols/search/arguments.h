/*
 * arguments - reads the arguments of an FT.* command in order.
 *
 * Failure    The first error stays in *err. No argument is left afterwards, so
 *            a parser may check once, at its end.
 * Ownership  Results are borrowed from the arguments.
 */
#ifndef COMMON_PROTOCOLS_SEARCH_ARGUMENTS_H
#define COMMON_PROTOCOLS_SEARCH_ARGUMENTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"

/* An error message quotes at most this much of a client's text. */
#define ARGUMENT_SHOWN_BYTES 80

struct arguments {
	const struct slice *next;
	size_t count; /* that are left */
	struct error *err;
};

/* Clears *err. */
struct arguments
arguments_of(const struct slice *words, size_t count, struct error *err);

static inline bool
arguments_remain(const struct arguments *args)
{
	return args->count > 0 && args->err->code == STATUS_OK;
}

/* Records STATUS_INVALID, unless there is an error already. */
void arguments_fail(struct arguments *args, const char *format, ...)
    PRINTF_LIKE(2, 3);

/* Refuses the next argument: as not supported if it is in the list. */
void arguments_refuse(struct arguments *args, const char *const *unsupported);

/* Returns the position of a word in a list that ends with NULL, or -1. */
int arguments_find_word(struct slice word, const char *const *list);

/* Consumes the next argument if it is this word, in any case. */
bool arguments_accept(struct arguments *args, const char *word);

/* The same for any word of a list. Returns its position, or -1. */
int arguments_accept_any(struct arguments *args, const char *const *list);

/* These consume the value of `option`, which errors name. */
struct slice arguments_take(struct arguments *args, const char *option);
uint64_t arguments_take_count(
    struct arguments *args, const char *option, uint64_t least, uint64_t most);
double arguments_take_number(struct arguments *args, const char *option);
unsigned arguments_take_choice(
    struct arguments *args, const char *option, const char *const *list);

/* Consumes a count, and then that many arguments. */
struct arguments
arguments_take_list(struct arguments *args, const char *option);

#endif
