#include "kvctl/backup/bucket/damage_flag.h"

#include "kvctl/cli/kvctl.h"
#include "kvctl/backup/s3/s3_upload.h"

void
damage_flag_set(struct s3_client *client, const char *key, bool is_set)
{
	struct s3_payload empty;
	struct error err;

	if (s3_client_is_directory(client))
		return;
	s3_payload_of_bytes(SLICE_EMPTY, &empty);
	/* With a key, s3_put() would mark the prefix as encrypted. */
	if ((is_set ? s3_upload_run(client, key, &empty, false, &err)
		    : s3_delete(client, key, &err)) != STATUS_OK)
		kvctl_warn(
		    "cannot record the finding in the bucket: %s", err.text);
}
