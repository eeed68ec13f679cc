#include "storaged/tree/tree_private.h"

#include "common/base/check.h"
#include "storaged/options/shard_config.h"

enum status
tree_record_edit(struct tree *tree, const struct edit *edit, struct error *err)
{
	enum status status;

	pthread_mutex_lock(&tree->manifest_lock);
	status = manifest_append(tree->manifest, edit, err);
	if (status == STATUS_OK)
		tree->recorded_count++;
	pthread_mutex_unlock(&tree->manifest_lock);
	return status == STATUS_OK ? status : error_wrap(err, "manifest");
}

void
tree_note_installed(struct tree *tree)
{
	pthread_mutex_lock(&tree->manifest_lock);
	CHECK(tree->recorded_count > 0);
	tree->recorded_count--;
	pthread_mutex_unlock(&tree->manifest_lock);
}

/* Only where it holds what the catalog has can the catalog replace it. */
enum status
tree_renew_manifest(struct tree *tree, struct error *err)
{
	enum status status = STATUS_OK;

	pthread_mutex_lock(&tree->manifest_lock);
	if (tree->recorded_count == 0 &&
	    manifest_wants_renewal(
		tree->manifest, tree->config->options.manifest_bytes_min))
		status = manifest_renew(tree->manifest, &tree->catalog, err);
	pthread_mutex_unlock(&tree->manifest_lock);
	/* Where there is no space now, the next change tries again. */
	return status == STATUS_OK || status == STATUS_NO_SPACE
	    ? STATUS_OK
	    : error_wrap(err, "manifest");
}
