/*
 * import_failures - the commands of an import that have failed, as its mark
 * records them (import_keys.h).
 *
 * The node appends this record to the mark in the transaction of those
 * commands. So the import learns of them even if it never gets the reply.
 */
#ifndef COMMON_ENGINE_COMMAND_IMPORT_FAILURES_H
#define COMMON_ENGINE_COMMAND_IMPORT_FAILURES_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

/* How the record begins. The count and the first command follow. */
#define IMPORT_FAILURES_HEADER " failed "
#define IMPORT_COMMAND_NAME_BYTES 91

/* Writes the first words of a command, as printable text. */
void import_failures_name_command(const struct slice *words, uint32_t count,
    char out[IMPORT_COMMAND_NAME_BYTES]);

/* Appends the record to the text of a mark, unless `count` is 0. */
void
import_failures_write(uint32_t count, const char *first, struct buffer *mark);

#endif
