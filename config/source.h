/*
 * source - a configuration file as a stream of YAML events.
 *
 * The file may be UTF-8, or UTF-16 with a byte-order mark. If it is
 * not valid YAML, the error names causes that are easy to overlook: a tab, a
 * no-break space, another encoding.
 *
 * Failure  STATUS_INVALID with "file:line:column: " before the text, both
 *          counted from 1; STATUS_NOT_FOUND or STATUS_IO if it cannot be read.
 * Limits   CONFIG_FILE_BYTES_MAX.
 */
#ifndef CONFIG_SOURCE_H
#define CONFIG_SOURCE_H

#include <yaml.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

#define CONFIG_FILE_BYTES_MAX (1 << 20)

struct source {
	const char *path; /* borrowed; shortened for messages */
	struct buffer bytes;
	yaml_parser_t parser;
};

/* The caller closes it whatever the status is. */
enum status source_open(
    struct source *source, const char *path, struct error *err) MUST_CHECK;
void source_close(struct source *source);

/* The next event is the caller's to yaml_event_delete(). */
enum status source_next(
    struct source *source, yaml_event_t *event, struct error *err) MUST_CHECK;

/*
 * Explains from errno why this process cannot read the file or directory. Files
 * that root created for a service are often closed to its user; the message
 * then includes the remedy.
 */
enum status source_fail_read(const char *path, int errnum, struct error *err);

/* STATUS_INVALID, with the place that `mark` is before the text. */
enum status source_refuse(const struct source *source, const yaml_mark_t *mark,
    struct error *err, const char *format, ...) PRINTF_LIKE(4, 5);

/*
 * Looks for invisible characters that change the meaning of the lines up to
 * that of `mark`. Returns false if there are none; otherwise `err` has the
 * character and its location.
 */
bool source_find_unseen(
    const struct source *source, const yaml_mark_t *mark, struct error *err);

#endif
