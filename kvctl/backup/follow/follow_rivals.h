/*
 * follow_rivals - finds out whether a restore from the prefix of kvctl backup
 * follow would ask for a choice.
 *
 * That takes a survey, which reads every index. So a check only lists the
 * prefix's stores and this store's timelines, unless those have changed.
 */
#ifndef KVCTL_BACKUP_FOLLOW_FOLLOW_RIVALS_H
#define KVCTL_BACKUP_FOLLOW_FOLLOW_RIVALS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"

struct s3_client;

/* Zeroed: not checked yet. */
struct follow_rivals {
	bool has_rivals;
	bool is_settled; /* clear it after a backup */
	uint64_t names_hash; /* of the stores and timelines */
};

enum status
follow_rivals_check(struct follow_rivals *rivals, struct s3_client *client,
    const uint8_t *store_id, struct error *err) MUST_CHECK;

#endif
