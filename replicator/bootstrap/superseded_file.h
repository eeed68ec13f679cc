/*
 * superseded_file - the clusters that `kvctl cluster recover` has replaced, by
 * their histories (cluster_id_history()). replicator/FORMAT.md has the bytes.
 *
 * Durability  A saved list is on disk.
 * Threads     Any.
 * Limits      Only the latest SUPERSEDED_MAX are kept.
 */
#ifndef REPLICATOR_BOOTSTRAP_SUPERSEDED_FILE_H
#define REPLICATOR_BOOTSTRAP_SUPERSEDED_FILE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "replicator/protocol/server_set.h"

#define SUPERSEDED_MAX 16

struct file_system;

bool superseded_file_decode(struct slice bytes, struct server_set *out);

/* Without the file, and after a failure, the list is empty. */
enum status superseded_file_load(struct file_system *fs, const char *directory,
    struct server_set *out, struct error *err) MUST_CHECK;

/* Adds a history to the list, and saves it. The list grows even on failure. */
enum status superseded_file_add(struct file_system *fs, const char *directory,
    struct server_set *list, uint64_t history, struct error *err) MUST_CHECK;

#endif
