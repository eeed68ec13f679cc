/* prune_verb - kvctl backup prune, and the prune of kvctl backup follow. */
#ifndef KVCTL_BACKUP_RESTORE_PRUNE_VERB_H
#define KVCTL_BACKUP_RESTORE_PRUNE_VERB_H

#include "kvctl/cli/kvctl.h"
#include "kvctl/backup/restore/survey.h"
#include "storaged/backup/backup_retention.h"

/*
 * Prunes the place in kvctl->words[0], and prints any failure. `retention` is
 * NULL for --drop.
 */
enum exit_code prune_verb_run(
    const struct kvctl *kvctl, const struct backup_retention *retention);

/*
 * Prunes each store of the survey's only place, in a bucket. Prints all
 * failures but the last, which it returns.
 */
enum status prune_verb_bucket(const struct kvctl *kvctl, struct survey *survey,
    const struct place *place, const struct backup_retention *retention,
    struct error *err) MUST_CHECK;

#endif
