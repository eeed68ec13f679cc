/*
 * store_dump - encodes a snapshot of all databases and function libraries as an
 * RDB file.
 *
 * The file is that of `kvctl export`, with the field ctime. Collections are
 * read in chunks, so their size does not add to the memory that a save needs.
 */
#ifndef WORKERS_SAVER_STORE_DUMP_H
#define WORKERS_SAVER_STORE_DUMP_H

#include "common/base/status.h"

struct dump_file;
struct view_reader;

/* Begins the file and fills it. The caller commits or discards it. */
enum status store_dump_write(struct view_reader *snapshot,
    struct dump_file *file, struct error *err) MUST_CHECK;

#endif
