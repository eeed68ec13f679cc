/*
 * import_input - the bytes of an import file or a pipe, which an import may
 * need more than once: to detect the format, and to check all of it first.
 */
#ifndef KVCTL_MIGRATE_FORMATS_IMPORT_INPUT_H
#define KVCTL_MIGRATE_FORMATS_IMPORT_INPUT_H

#include <stdbool.h>
#include <sys/types.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

struct import_input {
	int fd;
	bool is_file; /* it can be read any number of times */
	off_t start; /* of the input in that file */
	struct file *copy; /* owns `fd` after import_input_save() */
	struct buffer head; /* of a pipe, for the second reading */
	bool is_rewound;
	bool has_ended; /* the pipe */
};

/* "-" is standard input. */
enum status import_input_open(
    struct import_input *input, const char *path, struct error *err) MUST_CHECK;

void import_input_close(struct import_input *input);

/* Reads up to `size` bytes. *got is 0 only at the end. */
enum status import_input_read(struct import_input *input, uint8_t *bytes,
    size_t size, size_t *got, struct error *err) MUST_CHECK;

/* Returns true if a pipe has had no bytes to read for a moment. */
bool import_input_is_idle(const struct import_input *input);

/*
 * Returns to the start. A pipe can do so once, and keeps all that was read
 * before that in memory.
 */
void import_input_rewind(struct import_input *input);

/* Copies a pipe that was just rewound to a temporary file, and reads that. */
enum status
import_input_save(struct import_input *input, struct error *err) MUST_CHECK;

#endif
