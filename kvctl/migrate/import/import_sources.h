/*
 * import_sources - the kinds of sources of kvctl import, and the options that
 * have an effect on each.
 */
#ifndef KVCTL_MIGRATE_IMPORT_IMPORT_SOURCES_H
#define KVCTL_MIGRATE_IMPORT_IMPORT_SOURCES_H

#include "kvctl/cli/kvctl.h"

enum import_source {
	FROM_JSON = 1 << 0,
	FROM_CSV = 1 << 1,
	FROM_COMMANDS = 1 << 2,
	FROM_ETCD = 1 << 3,
	FROM_CONSUL = 1 << 4,
	FROM_RDB = 1 << 5,
	FROM_AOF = 1 << 6,
	FROM_SCAN = 1 << 7,
	FROM_LIVE = 1 << 8,
	FROM_LOST = 1 << 9, /* --finish with a URL */
	FROM_NOTHING = 1 << 10, /* --finish without one */

	FROM_TEXT =
	    FROM_JSON | FROM_CSV | FROM_COMMANDS | FROM_ETCD | FROM_CONSUL,
	/* A file whose format is not known yet. */
	FROM_FILE = FROM_TEXT | FROM_RDB,
};

/*
 * Returns MISUSED, and prints why, if the command line has an option that would
 * have no effect on the source.
 */
enum exit_code
import_sources_check(const struct kvctl *kvctl, enum import_source source);

#endif
