#include "frontend/exporter/shard_view.h"

unsigned
shard_view_served_slots(const struct shard_view *view)
{
	return view->table == NULL || view->wait != SHARD_WAITS_NOT
	    ? 0
	    : view->table->served_count;
}

unsigned
shard_view_unowned_slots(const struct shard_view *view)
{
	unsigned count = 0;

	for (int first = 0; view->table != NULL && first < KEY_SLOTS;) {
		struct slot_run run = shard_map_run(view->map, first);

		if (run.owner == NULL)
			count += (unsigned)(run.last - run.first + 1);
		first = run.last + 1;
	}
	return count;
}
