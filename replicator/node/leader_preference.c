#include "replicator/node/leader_preference.h"

bool
leader_preference_is_due(
    struct leader_preference *preference, bool has_target, uint64_t now_ms)
{
	if (now_ms - preference->handed_ms >= PREFERENCE_RESET_MS)
		preference->doublings = 0;
	if (!preference->is_waiting)
		preference->since_ms = now_ms;
	preference->is_waiting = has_target;
	if (!has_target ||
	    now_ms - preference->since_ms < (uint64_t)PREFERENCE_WAIT_MS
		    << preference->doublings)
		return false;
	preference->is_waiting = false;
	preference->handed_ms = now_ms;
	if (preference->doublings < PREFERENCE_DOUBLINGS_MAX)
		preference->doublings++;
	return true;
}
