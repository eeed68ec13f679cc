/*
 * log_features - checks the format features of the log's entries before they
 * are applied, so that a reload cannot succeed with programs that fail later.
 *
 * Threads  The loop's thread.
 */
#ifndef REPLICATOR_APPLY_LOG_FEATURES_H
#define REPLICATOR_APPLY_LOG_FEATURES_H

#include <stdbool.h>

#include "common/base/slice.h"
#include "common/base/status.h"

struct log_features {
	const char *runtime_directory; /* borrowed */
	bool is_marked; /* common/worker/later_features.h */
};

/*
 * Takes an entry of commands. VERSION: this release cannot apply it. Notifies
 * the server if the previous release cannot.
 */
enum status log_features_add(
    struct log_features *log, struct slice entry, struct error *err) MUST_CHECK;

#endif
