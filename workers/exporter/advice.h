/*
 * advice - problems that need an operator, and the commands that fix them.
 *
 * Pure. Covers the warnings and failures of /readyz, and conditions that it
 * does not check.
 */
#ifndef WORKERS_EXPORTER_ADVICE_H
#define WORKERS_EXPORTER_ADVICE_H

#include "common/base/buffer.h"

struct node_state;

/*
 * Appends a JSON array of objects with the subject in `about`, `text`,
 * `command`, and `is_severe` if the problem keeps the node from serving.
 */
void advice_append(struct buffer *out, const struct node_state *node);

#endif
