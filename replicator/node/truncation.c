#include "replicator/node/truncation.h"

#include "common/base/arithmetic.h"

uint64_t
truncation_pick(const struct truncation_view *view)
{
	uint64_t first = u64_min(view->tail_index, view->durable_index + 1);

	if (view->slowest_index < first) {
		/*
		 * Who lacks the log's first entry is being sent tables: they
		 * reach as far as the log's beginning, if that stays.
		 */
		first = view->slowest_index + 1;
		if (first < view->bound_index)
			first =
			    u64_min(view->bound_index, view->durable_index + 1);
	}
	return first < view->first_index ? view->first_index : first;
}
