/*
 * bundle - the file of `kvctl doctor --bundle`, for a bug report.
 *
 * It has no secret, value or key name: see redaction.h. A part that cannot be
 * read is named in its member "missing".
 */
#ifndef KVCTL_NODE_BUNDLE_H
#define KVCTL_NODE_BUNDLE_H

#include <jansson.h>

#include "common/base/status.h"

struct kvctl;

/*
 * Describes the node on this host, which may be down. `processes` is doctor's
 * table, and is borrowed.
 */
enum status bundle_write(const struct kvctl *kvctl, json_t *processes,
    const char *path, struct error *err) MUST_CHECK;

#endif
