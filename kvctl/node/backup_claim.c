#include "kvctl/node/backup_claim.h"

#include <stdio.h>

#include "kvctl/cli/field.h"
#include "kvctl/cli/time_text.h"
#include "kvctl/backup/s3/s3_client.h"

bool
backup_claim_format(const json_t *target, char out[BACKUP_CLAIM_BYTES])
{
	uint64_t restorable_s = (uint64_t)field_number(target, "restorable_s");
	bool is_unwatched = s3_is_url(field_text(target, "target")) &&
	    !field_is_true(target, "followed");
	char restorable[TIME_TEXT_BYTES];
	char checked[TIME_TEXT_BYTES];

	time_text_format(restorable_s * 1000, restorable);
	time_text_format(
	    (uint64_t)field_number(target, "files_checked_s") * 1000, checked);
	snprintf(out, BACKUP_CLAIM_BYTES, "restores up to %s, checked %s%s",
	    restorable, checked,
	    is_unwatched ? " by its last backup, and not since" : "");
	return restorable_s > 0;
}
