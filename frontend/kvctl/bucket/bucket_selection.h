/*
 * bucket_selection - the backups that a URL on the command line refers to.
 *
 *   s3://BUCKET/PREFIX                          those of all stores
 *   s3://BUCKET/PREFIX/STORE-ID                 those of one store
 *   s3://BUCKET/PREFIX/NAME                     one backup
 *   s3://BUCKET/PREFIX/STORE-ID[/backups]/NAME  one backup of one store
 */
#ifndef FRONTEND_KVCTL_BUCKET_BUCKET_SELECTION_H
#define FRONTEND_KVCTL_BUCKET_BUCKET_SELECTION_H

#include <stddef.h>
#include <stdint.h>

#include "frontend/kvctl/bucket/bucket_catalog.h"

struct bucket_selection {
	const char *url; /* borrowed */
	struct s3_client *client; /* for s3://BUCKET/PREFIX */
	struct bucket_catalog catalog; /* of the selected stores */
	char name[BACKUP_NAME_BYTES]; /* "": the URL names no single backup */
};

/* After a failure there is nothing to close. */
enum status bucket_selection_open(const char *url, uint64_t timeout_ms,
    struct bucket_selection *out, struct error *err) MUST_CHECK;
void bucket_selection_close(struct bucket_selection *selection);

/*
 * Sets *at to the catalog's position of the named backup, or else of the newest
 * that has only writes from before `until_ms`; with UINT64_MAX, of the newest
 * that is not stale. Fails if the backups are of several stores, or if that
 * backup's index is unreadable.
 */
enum status bucket_selection_find(const struct bucket_selection *selection,
    uint64_t until_ms, size_t *at, struct error *err) MUST_CHECK;

#endif
