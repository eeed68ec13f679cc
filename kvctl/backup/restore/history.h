/*
 * history - how the branches of a survey relate to each other.
 *
 * A history is one line of writes. The members of a cluster share one. A
 * restored copy continues its source's history only if the target shows that it
 * has replaced the source, and otherwise forks it. A clone starts another. A
 * history is represented by its *tips*: those of its branches that no later one
 * continues.
 *
 * `all` is the list of the branches that are being considered.
 *
 * Threads  Pure.
 */
#ifndef KVCTL_BACKUP_RESTORE_HISTORY_H
#define KVCTL_BACKUP_RESTORE_HISTORY_H

#include "kvctl/backup/restore/survey.h"

bool history_is_same_store(const struct branch *a, const struct branch *b);

/* Returns the recorded shard, or else that of its folder; 0: none. */
unsigned history_shard(const struct branch *branch);

/* Returns true if both are shards, and may be of one deployment. */
bool history_is_same_deployment(const struct branch *a, const struct branch *b);

/* Returns true if both are in one place, or beneath one "shard-N". */
bool history_is_same_folder(const struct branch *a, const struct branch *b);

/* Returns true if two tips have the same writes. Otherwise they are rivals. */
bool history_is_shared(const struct branch *a, const struct branch *b);

/* Returns true if one descends from the other, or both from a third. */
bool history_is_related(const struct branch_list *all, const struct branch *a,
    const struct branch *b);

/*
 * Returns true if `later` has rejoined beside the other shards, which refuse
 * that while `earlier` answers. `rejoin --all` asks no live shard, so a drill
 * can run it too. It raises every epoch.
 */
bool history_has_rejoined_alone(
    const struct branch *later, const struct branch *earlier);

/* Returns true if `later` has taken the place of `earlier` in its history. */
bool history_continues(const struct branch_list *all,
    const struct branch *later, const struct branch *earlier);

/* Return when the branch's node or cluster was first and last seen. */
uint64_t
history_begin_ms(const struct branch_list *all, const struct branch *branch);
uint64_t
history_end_ms(const struct branch_list *all, const struct branch *branch);

/* Appends the tips. */
void history_find_tips(const struct branch_list *all, struct branch_list *out);

/* Appends the branches that no branch of the same store continues. */
void
history_find_store_tips(const struct branch_list *all, struct branch_list *out);

/* Fills an empty list with the branches of a tip's history, the tip first. */
void history_collect(
    const struct branch_list *all, struct branch *tip, struct branch_list *out);

/* Appends one tip of each history among the tips, which may be only one. */
void
history_find_rivals(const struct branch_list *tips, struct branch_list *out);

#endif
