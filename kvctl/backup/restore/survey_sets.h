/* survey_sets - adds the backups of kvctl shard backup to a survey. */
#ifndef KVCTL_BACKUP_RESTORE_SURVEY_SETS_H
#define KVCTL_BACKUP_RESTORE_SURVEY_SETS_H

#include "kvctl/backup/restore/survey.h"

/* The survey has the places beneath `url` already. */
enum status survey_sets_add(struct survey *survey, const char *url,
    uint64_t timeout_ms, struct error *err) MUST_CHECK;

/* Sets loss->code to OK if the set has all files of all its backups. */
enum status
survey_sets_check(const struct survey *survey, const struct survey_set *set,
    struct error *loss, struct error *err) MUST_CHECK;

/*
 * If the place is a folder shard-N, sets the flag of each of its backups that a
 * set beside that folder names.
 */
enum status survey_sets_find_members(const struct place *place,
    uint64_t timeout_ms, bool *is_member, struct error *err) MUST_CHECK;

#endif
