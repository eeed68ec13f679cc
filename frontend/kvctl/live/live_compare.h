/*
 * live_compare - whether a node has what the source has, while both change.
 *
 * Keys are read on the source in one MULTI with its replication offset, and on
 * the node when the import has applied the stream up to that offset.
 */
#ifndef FRONTEND_KVCTL_LIVE_LIVE_COMPARE_H
#define FRONTEND_KVCTL_LIVE_LIVE_COMPARE_H

#include "common/base/status.h"
#include "frontend/kvctl/cli/kvctl.h"

struct live_import;

/* Takes "all" or a share of the values, such as "5%". */
enum status live_compare_parse(
    const char *text, unsigned *per_myriad, struct error *err) MUST_CHECK;

/* Says how many there are by type, and which differ: then it is REFUSED. */
enum exit_code live_compare(struct live_import *live);

#endif
