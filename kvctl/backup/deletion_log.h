/*
 * deletion_log - the lines of kvctl backup log: the archived commands that
 * delete a range of keys, an index, a function library, a user or the scripts.
 */
#ifndef KVCTL_BACKUP_DELETION_LOG_H
#define KVCTL_BACKUP_DELETION_LOG_H

#include <stdbool.h>
#include <stdint.h>

struct batch;

/* Prints a line for each such command of the batch. */
void
deletion_log_print(const struct batch *batch, uint64_t time_ms, bool is_json);

#endif
