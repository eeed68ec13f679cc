/*
 * directives - reads redis-server's arguments and configuration files.
 *
 * Failure  STATUS_INVALID, with the file and line. No message contains a value,
 *          because it may be a password.
 * Limits   DIRECTIVES_MAX directives in DIRECTIVE_FILES_MAX files.
 */
#ifndef PACKAGING_REDIS_DIRECTIVES_H
#define PACKAGING_REDIS_DIRECTIVES_H

#include <stddef.h>
#include <stdio.h>
#include <sys/queue.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

#define DIRECTIVES_MAX 4096
#define DIRECTIVE_FILES_MAX 64

struct directive {
	TAILQ_ENTRY(directive) link;
	char name[64]; /* in lower case */
	char place[128]; /* "redis.conf:12", or "arguments" */
	struct buffer value; /* its words, joined by spaces, and a NUL */
	size_t word_count;
};

/* In the order in which Redis applies them. */
struct directives {
	TAILQ_HEAD(, directive) list;
	size_t count;
	size_t file_count;
};

void directives_init(struct directives *directives);
void directives_deinit(struct directives *directives);

/* Appends the lines of a file. An `include` is appended like any directive. */
enum status directives_parse(struct directives *directives, FILE *file,
    const char *path, struct error *err) MUST_CHECK;

/*
 * Reads "[FILE] [--NAME VALUE...]... [-]" from a list that ends with NULL, and
 * replaces each `include` with the files that it names.
 */
enum status directives_load(struct directives *directives,
    char *const *arguments, struct error *err) MUST_CHECK;

static inline const char *
directive_value(const struct directive *directive)
{
	return (const char *)directive->value.data;
}

#endif
