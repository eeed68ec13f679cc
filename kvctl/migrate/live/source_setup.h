/*
 * source_setup - what the applications of a running Redis depend on besides its
 * data: its users and a few settings. Neither a snapshot nor the replication
 * stream has them.
 *
 * Each one is copied to the node, or named. An item that cannot be copied is a
 * loss, unless --skip has ACL or CONFIG, alone or with its name, as in ACL:bob.
 * Items that the source refuses to list are reported as unchecked.
 */
#ifndef KVCTL_MIGRATE_LIVE_SOURCE_SETUP_H
#define KVCTL_MIGRATE_LIVE_SOURCE_SETUP_H

#include "kvctl/cli/kvctl.h"

struct redis_source;
struct source_facts;
struct target_set;

enum setup_step {
	SETUP_PREVIEW, /* names what would be copied, and the losses */
	SETUP_REQUIRE, /* the same, and a loss is INVALID */
	SETUP_COPY, /* copies, unless there is a loss, which is INVALID */
};

/* `targets` may have no node; then only the source's side is checked. */
enum status source_setup_run(const struct kvctl *kvctl,
    struct redis_source *source, struct target_set *targets,
    enum setup_step step, struct error *err) MUST_CHECK;

/*
 * Gives the node the limit and the policy of a source that evicts keys. Call it
 * when a live import has ended. If `facts` is NULL, it asks the source. A
 * failure is a shortfall.
 */
void
source_setup_copy_limit(const struct kvctl *kvctl, struct redis_source *source,
    const struct source_facts *facts, struct target_set *targets);

#endif
