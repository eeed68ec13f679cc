/*
 * source_check - decides whether a live import from a Redis can be complete and
 * leaves that Redis unharmed.
 *
 * Failure  INVALID is a refusal that names the cause and the remedy. Warnings
 *          go to stderr.
 */
#ifndef KVCTL_MIGRATE_LIVE_SOURCE_CHECK_H
#define KVCTL_MIGRATE_LIVE_SOURCE_CHECK_H

#include <stdbool.h>

#include "common/base/status.h"

struct redis_source;
struct source_facts;

/* Surveys the source into *out, and checks it before replication starts. */
enum status source_check_replication(struct redis_source *source,
    struct source_facts *out, struct error *err) MUST_CHECK;

/* Checks that the cutover, with a pause if it `pauses`, stops all writes. */
enum status source_check_cutover(struct redis_source *source,
    const struct source_facts *facts, bool pauses,
    struct error *err) MUST_CHECK;

/* Prints a note for each later step that this source or user would refuse. */
enum status source_check_later_steps(struct redis_source *source,
    const struct source_facts *facts, struct error *err) MUST_CHECK;

#endif
