/* offer_text - prints an offer: what it restores, and its command. */
#ifndef KVCTL_BACKUP_RESTORE_OFFER_TEXT_H
#define KVCTL_BACKUP_RESTORE_OFFER_TEXT_H

#include <stdio.h>

#include "kvctl/backup/restore/restore_offers.h"

struct arguments;

struct offer_text {
	FILE *file;
	const char *prefix; /* of the description */
	const char *verb; /* "restore" or "verify" */
	const char *source; /* replaces the offer's URL; or NULL */
	const char *target; /* or NULL */
	const struct arguments *arguments; /* for the options that stay */
};

/* Fits restore_offers.on_offer, with a struct offer_text as its context. */
void offer_text_print(void *context, const struct restore_offer *offer);

#endif
