/*
 * deadline_pass - scans a node's keys, and gives each its true deadline, or the
 * held one if that is before the horizon (deadline.h).
 *
 * Applications may already use the node. So a script reads and changes each
 * deadline atomically. A pass can be interrupted and repeated.
 */
#ifndef KVCTL_MIGRATE_TARGET_DEADLINE_PASS_H
#define KVCTL_MIGRATE_TARGET_DEADLINE_PASS_H

#include "common/base/status.h"
#include "kvctl/migrate/target/key_range.h"

struct node_link;

struct deadline_pass {
	struct node_link *link;
	uint8_t first_database;
	uint8_t last_database;
	struct import_range range;
	uint64_t horizon_ms;
	bool releases_fields; /* also restores the deadlines of hash fields */
	/* Called after each page of keys, unless it is NULL. */
	enum status (*on_page)(void *context, struct error *err);
	void *context;
};

enum status
deadline_pass_run(struct deadline_pass *pass, struct error *err) MUST_CHECK;

#endif
