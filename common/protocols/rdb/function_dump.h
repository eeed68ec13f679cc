/*
 * function_dump - the payload of FUNCTION DUMP and FUNCTION RESTORE.
 *
 * It has the code of each library as an RDB file has it, followed by the
 * version and checksum that end every DUMP (resp_dump.h).
 */
#ifndef COMMON_PROTOCOLS_RDB_FUNCTION_DUMP_H
#define COMMON_PROTOCOLS_RDB_FUNCTION_DUMP_H

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

/* Appends a library to a dump or an RDB file. */
void function_dump_add(struct buffer *dump, struct slice code);

/* Appends the version and the checksum of all bytes in the buffer. */
void function_dump_finish(struct buffer *dump);

/* Verifies the checksum, and leaves only the libraries in *dump. */
enum status
function_dump_open(struct slice *dump, struct error *err) MUST_CHECK;

/*
 * Removes the first library from an opened dump, and appends its code. LIMITED:
 * the code has over `bytes_max` bytes. Other errors have the texts of Redis.
 */
enum status function_dump_next(struct slice *dump, size_t bytes_max,
    struct buffer *code, struct error *err) MUST_CHECK;

#endif
