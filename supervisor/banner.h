/*
 * banner - what a server prints to stdout when it is ready: its addresses, and
 * commands to try.
 */
#ifndef SUPERVISOR_BANNER_H
#define SUPERVISOR_BANNER_H

#include "common/base/buffer.h"

struct supervisor;

void banner_append(const struct supervisor *supervisor, struct buffer *out);

#endif
