/*
 * catalog_plan - turns a change of indexes or aliases into one group of log
 * commands, whose conditions fail if an entry that it depends on has changed.
 *
 * Ownership  The commands live in the plan's catalog.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_SEARCH_CATALOG_PLAN_H
#define FRONTEND_REDIS_SEARCH_CATALOG_PLAN_H

#include "common/engine/command/command.h"
#include "frontend/redis/search/search_catalog.h"

#define SEARCH_ERROR_NO_RIGHTS \
	"NOPERM this user has no permissions to access all keys of the index"

enum catalog_verb {
	CATALOG_CREATE,
	CATALOG_ALTER,
	CATALOG_DROP,
	CATALOG_DROP_DOCUMENTS,
	CATALOG_ALIAS_ADD,
	CATALOG_ALIAS_UPDATE,
	CATALOG_ALIAS_DELETE,
};

struct catalog_change {
	enum catalog_verb verb;
	struct slice name; /* of the index or the alias */
	/* Those of definition_append(), or the index that an alias gets. */
	const struct slice *words;
	size_t word_count;
};

/* A worker's state between two plans. It starts zeroed. */
struct catalog_counts {
	struct catalog_count indexes;
	struct catalog_count aliases;
};

enum plan_verdict {
	PLAN_ACCEPTED,
	PLAN_FAILED, /* `error` is the cause, as for any write */
	PLAN_REFUSED, /* `error` has the whole text of the client's error */
	PLAN_DENIED, /* the same, since the user lacks rights */
};

/* The caller sets the first four fields, and zeroes the rest. */
struct catalog_plan {
	struct search_catalog catalog;
	const struct user *user;
	struct catalog_counts *counts;
	const char *missing_note; /* ends the error about a missing index */
	enum plan_verdict verdict;
	struct error error;
	struct catalog_entry index; /* that the change is about */
	/* For SKIPINITIALSCAN: the caller checks that no key has these. */
	const struct slice *skipped_prefixes;
	size_t skipped_prefix_count;
	struct command *commands;
	size_t command_count;
};

void catalog_plan_make(
    struct catalog_plan *plan, const struct catalog_change *change);

void catalog_plan_deinit(struct catalog_plan *plan);

#endif
