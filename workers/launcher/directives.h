/*
 * directives - reads redis-server's arguments and configuration files.
 *
 * Failure  STATUS_INVALID, with the file and line. No message contains a value,
 *          because it may be a password.
 * Limits   DIRECTIVES_MAX directives in DIRECTIVE_FILES_MAX files of up to
 *          DIRECTIVE_FILE_BYTES_MAX.
 */
#ifndef WORKERS_LAUNCHER_DIRECTIVES_H
#define WORKERS_LAUNCHER_DIRECTIVES_H

#include <stddef.h>
#include <stdio.h>
#include <sys/queue.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

#define DIRECTIVES_ARGUMENTS "arguments"
#define DIRECTIVES_MAX 4096
#define DIRECTIVE_FILES_MAX 64
#define DIRECTIVE_FILE_BYTES_MAX (16u << 20)

struct directive {
	TAILQ_ENTRY(directive) link;
	char name[64]; /* in lower case */
	char place[128]; /* "redis.conf:12", or "arguments" */
	struct buffer value; /* its words, joined by spaces, and a NUL */
	struct buffer words; /* each followed by a NUL */
	size_t word_count;
};

/* In the order in which Redis applies them. */
struct directives {
	TAILQ_HEAD(, directive) list;
	size_t count;
	size_t file_count;
	const char *origin; /* names the next arguments in messages */
};

void directives_init(struct directives *directives);
void directives_deinit(struct directives *directives);

/* Appends a directive with one word. */
enum status directives_add(struct directives *directives, const char *place,
    const char *name, const char *value, struct error *err) MUST_CHECK;

/*
 * Appends the lines of a file, which may end in LF, CRLF or CR, and be in UTF-8
 * or UTF-16. An `include` is appended like any directive.
 */
enum status directives_parse(struct directives *directives, FILE *file,
    const char *path, struct error *err) MUST_CHECK;

/*
 * Reads "[FILE] [--NAME VALUE...]... [-]" from a list that ends with NULL, and
 * replaces each `include` with the files that it names.
 */
enum status directives_load(struct directives *directives,
    char *const *arguments, struct error *err) MUST_CHECK;

/* Appends the `user` lines of an ACL file, in which quotes are not special. */
enum status directives_load_acl(struct directives *directives, const char *path,
    struct error *err) MUST_CHECK;

static inline const char *
directive_value(const struct directive *directive)
{
	return (const char *)directive->value.data;
}

#endif
