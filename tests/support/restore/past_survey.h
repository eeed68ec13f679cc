/*
 * past_survey - the survey of what the nodes of a past have stored.
 *
 * The probes of a survey have no context, so they use the past that was last
 * given to past_survey_make().
 */
#ifndef TESTS_SUPPORT_RESTORE_PAST_SURVEY_H
#define TESTS_SUPPORT_RESTORE_PAST_SURVEY_H

#include "kvctl/backup/restore/survey.h"
#include "tests/support/restore/past.h"

/* Leaves out the pruned backups. Release the result with survey_deinit(). */
void past_survey_make(struct past *past, struct survey *out);

struct past_backup *past_survey_backup(const struct survey_backup *backup);
const struct past_node *past_survey_node(const struct branch *branch);

#endif
