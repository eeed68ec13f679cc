/*
 * restore_offers - complete commands that restore one history each.
 *
 * Each command is tried against the survey before it is printed.
 */
#ifndef KVCTL_BACKUP_RESTORE_RESTORE_OFFERS_H
#define KVCTL_BACKUP_RESTORE_RESTORE_OFFERS_H

#include "kvctl/backup/restore/restore_plan.h"

struct restore_offer {
	const struct survey *survey;
	const struct branch *branch; /* a tip of its history; NULL for a set */
	struct restore_request request;
	const struct restore_plan *plan;
	const struct error *failure; /* NULL if the request has a plan */
};

struct restore_offers {
	struct survey *survey;
	struct restore_request request; /* the options that a command repeats */
	bool keeps_url; /* as for a tar file, whose folders have none */
	void (*on_offer)(void *context, const struct restore_offer *offer);
	void *context;
};

/*
 * Offers each of the rivals. If that is NULL, offers the newest complete set of
 * each folder, its rivals, and each history of the survey.
 */
void restore_offers_make(
    const struct restore_offers *offers, const struct branch_list *rivals);

#endif
