#include "workers/script/script_watches.h"

#include "common/codec/append.h"
#include "common/protocols/workers/script_message.h"
#include "workers/script/overlay.h"

bool
script_watches_hold(
    struct overlay *overlay, struct slice watches, struct error *err)
{
	struct tcp_store store = overlay_reads(overlay);
	uint64_t deadline_ms = 0;
	struct slice item;

	err->code = STATUS_OK;
	while (sized_take(&watches, &item)) {
		struct tcp_entry entry = {0};
		uint64_t sequence;
		uint8_t database;
		bool found;

		if (!u8_take(&item, &database) || !u64_take(&item, &sequence))
			return false;
		if ((sequence & SCRIPT_WATCH_DEADLINE) != 0) {
			deadline_ms = sequence & ~SCRIPT_WATCH_DEADLINE;
			if (store.time(store.context).shown_ms >= deadline_ms)
				return false;
			continue;
		}
		if (store.get(store.context, database, item, &entry, &found,
			err) != STATUS_OK ||
		    found != (sequence != 0))
			return false;
		if (found && deadline_ms != SCRIPT_WATCH_PRESENCE &&
		    entry.sequence != sequence)
			return false;
	}
	return true;
}
