/*
 * log_entry - one entry of the replicated log.
 */
#ifndef REPLICATOR_LOG_LOG_ENTRY_H
#define REPLICATOR_LOG_LOG_ENTRY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/engine/command/bundle.h"

/* The numbers are libraft's, and stand in the log's files. */
enum log_entry_kind {
	LOG_ENTRY_COMMANDS = 1, /* batches of clients */
	LOG_ENTRY_BARRIER = 2, /* nothing: a leader's first entry */
	LOG_ENTRY_CONFIGURATION = 3, /* who the members are from here on */
};

/* What an entry of commands holds is a bundle. */
#define LOG_ENTRY_BYTES_MAX BUNDLE_BYTES_MAX

/*
 * With that begins what the replicator notes of its own: a bundle begins with
 * its version, which never gets as far.
 */
#define LOG_AUDIT_MARK 0xad

struct log_entry {
	uint64_t term;
	enum log_entry_kind kind;
	struct slice data; /* borrowed */
};

static inline bool
log_entry_has_bundle(const struct log_entry *entry)
{
	return entry->kind == LOG_ENTRY_COMMANDS && entry->data.size > 0 &&
	    entry->data.data[0] != LOG_AUDIT_MARK;
}

#endif
