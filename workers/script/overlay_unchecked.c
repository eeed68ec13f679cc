/* Reads of the overlay that stay out of the read set. */
#include "workers/script/overlay_private.h"

static enum status
get_unchecked(void *context, unsigned database, struct slice name,
    struct tcp_entry *out, bool *found, struct error *err)
{
	struct overlay *overlay = context;
	const struct tcp_store *snapshot = &overlay->snapshot;
	const struct overlay_key *key = overlay_find(overlay, database, name);

	if (key != NULL && key->is_written)
		return overlay_get(overlay, database, name, out, found, err);
	return snapshot->get(
	    snapshot->context, database, name, out, found, err);
}

struct tcp_store
overlay_unchecked_reads(struct overlay *overlay)
{
	return (struct tcp_store){.context = overlay, .get = get_unchecked};
}
