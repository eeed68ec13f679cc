/*
 * move_contents - digests of what a key of database 0 holds: its entry and its
 * parts, without what belongs to one store.
 */
#ifndef TESTS_SUPPORT_MOVE_MOVE_CONTENTS_H
#define TESTS_SUPPORT_MOVE_MOVE_CONTENTS_H

#include "common/engine/lsm/record/entry.h"

struct apply_fixture;
struct view_reader;

/* Zeroed: the key is absent, or has expired. */
struct contents {
	uint64_t digest;
	uint64_t sequence;
	uint64_t version;
	enum value_type type;
	unsigned part_count;
};

struct contents contents_of_fixture(
    struct apply_fixture *fixture, const char *key, uint64_t now_ms);

/* Also asserts that the value has its owner entry, and is in the schedule. */
struct contents contents_of_reader(
    struct view_reader *reader, const char *key, uint64_t now_ms);

/*
 * Calls `visit` for each stored entry of a database from `start` up to `end`,
 * with the key that it has there.
 */
void contents_visit(struct view_reader *reader, unsigned database,
    struct slice start, struct slice end,
    void (*visit)(void *context, const struct entry *entry), void *context);

/* Returns the number of stored entries with that prefix. */
unsigned contents_count(
    struct view_reader *reader, unsigned database, struct slice prefix);

#endif
