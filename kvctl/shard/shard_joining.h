/*
 * shard_joining - the checks that kvctl shard init and add have in common.
 *
 * Failure  A function that returns an exit code has printed the reason.
 */
#ifndef KVCTL_SHARD_SHARD_JOINING_H
#define KVCTL_SHARD_SHARD_JOINING_H

#include "kvctl/shard/shard_link.h"

/* Returns true if the links lead to one store, or to copies of it. */
bool shard_joining_is_same_store(
    const struct shard_link *a, const struct shard_link *b);

/* Fails if a member is down. */
enum exit_code shard_joining_check_members(const struct shard_link *link);

/* Fails if the shard has no login, and one of the other `links` needs one. */
enum exit_code shard_joining_check_login(const struct shard_link *link,
    const struct shard_link *links, size_t count);

/* Fails if the store has all of database 0, and search indexes in it. */
enum exit_code shard_joining_check_indexes(const struct shard_link *link);

/* Gives a new row a problem, which a sharder clears or replaces. */
void shard_joining_mark_row(struct shard_info *row);

/* Returns true if no sharder has tried the row's addresses since then. */
bool shard_joining_is_marked(const struct shard_info *row);

/* Waits for the sharders to try the marked rows, and warns if one does not. */
void shard_joining_await_contact(struct shard_link *links, size_t count);

#endif
