/*
 * backup_options - the options that kvctl backup follow shares with create and
 * prune.
 *
 * Failure  STATUS_INVALID, with the option's name.
 */
#ifndef KVCTL_BACKUP_BACKUP_OPTIONS_H
#define KVCTL_BACKUP_BACKUP_OPTIONS_H

#include <stdint.h>

#include "common/base/status.h"
#include "storaged/backup/backup_retention.h"

struct arguments;

/* Parses --keep and --keep-for. Without them, both fields are 0. */
enum status backup_options_retention(const struct arguments *arguments,
    struct backup_retention *out, struct error *err) MUST_CHECK;

/* Parses --part-size. Without it, *out is 0. */
enum status backup_options_part_size(const struct arguments *arguments,
    uint64_t *out, struct error *err) MUST_CHECK;

#endif
