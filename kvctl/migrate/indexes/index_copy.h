/*
 * index_copy - reads a node's search indexes, and creates one on a node or on a
 * Redis.
 *
 * FT commands cannot share a transaction with a mark, so every change here can
 * be repeated.
 *
 * Failure  As in redis_server.h. CONFLICT: the name has another definition.
 */
#ifndef KVCTL_MIGRATE_INDEXES_INDEX_COPY_H
#define KVCTL_MIGRATE_INDEXES_INDEX_COPY_H

#include "common/protocols/search/index_list.h"

struct node_link;
struct redis_client;

/*
 * Adds the indexes of a database, or with -1 of all. Sets *is_hidden if the
 * store has ever had an index, and the user is no administrator.
 */
enum status index_copy_list(struct node_link *link, int database,
    struct index_list *out, bool *is_hidden, struct error *err) MUST_CHECK;

/* What to do if the name is taken by another definition. */
enum index_conflict {
	INDEX_CONFLICT_FAILS,
	INDEX_CONFLICT_ALLOWS_MORE_FIELDS, /* FT.ALTERs may follow */
	INDEX_CONFLICT_REPLACES,
};

/*
 * Gives the selected database the script's index and aliases. An index that
 * only lacks the last FT.ALTERs gets those. Returns CORRUPT for a bad script.
 */
enum status index_copy_write(struct redis_client *client, struct slice script,
    enum index_conflict conflict, struct error *err) MUST_CHECK;

/* Adds an alias, unless it names that index already. */
enum status index_copy_alias(struct redis_client *client, struct slice alias,
    struct slice index, struct error *err) MUST_CHECK;

#endif
