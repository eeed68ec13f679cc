/* Passes a watcher to the successor of this worker. */
#include "frontend/core/watch/watch.h"

#include "common/base/limits.h"
#include "common/engine/shard/slot.h"
#include "common/handover/state_coder.h"
#include "frontend/core/watch/watch_hub.h"
#include "frontend/core/worker/front.h"

/*
 * Not passed, of struct watcher:
 *   from the options  watch session on_event context slot end
 *                     has_system_keys command
 *   in the cursor     load
 *   set again when the successor opens the feed at the cursor
 *                     reader barrier told_ms reported_sequence is_in_group
 *                     owes_place types has_change change cold turn round link
 *                     owes_heartbeat unopened_ms read_count
 */

/*
 * Release 0.7.0 has only the first of these bits. After a rollback it closes a
 * connection with another one.
 */
enum coded_bit {
	CODED_KEYS_ONLY = 1,
	CODED_KEY = 2,
	CODED_INITIAL_KEYS = 4,
	CODED_LOADING = 8,
	CODED_ALL = 15,
};

/* Decoding sets the options that select the changes, and the load. */
static void
code_options(struct watcher_options *options, struct watch_cursor *load,
    unsigned databases, struct state_coder *coder)
{
	uint64_t bits = (options->keys_only ? CODED_KEYS_ONLY : 0) |
	    (options->is_key ? CODED_KEY : 0) |
	    (options->has_initial_keys ? CODED_INITIAL_KEYS : 0) |
	    (load->is_loading ? CODED_LOADING : 0);

	STATE_NUMBER(coder, options->database, UINT8_MAX);
	(void)state_require(coder,
	    options->database < databases ||
		options->database == SYSTEM_DATABASE);
	options->is_everywhere = state_flag(coder, options->is_everywhere);
	options->is_local = state_flag(coder, options->is_local);
	bits = state_number(coder, bits, CODED_ALL);
	options->keys_only = (bits & CODED_KEYS_ONLY) != 0;
	options->is_key = (bits & CODED_KEY) != 0;
	options->has_initial_keys = (bits & CODED_INITIAL_KEYS) != 0;
	load->is_loading = (bits & CODED_LOADING) != 0;
	options->prefix = state_bytes(coder, options->prefix, KEY_BYTES_MAX);
	if (load->is_loading)
		load->next_key =
		    state_bytes(coder, load->next_key, KEY_BYTES_MAX + 1U);
}

struct watcher *
watcher_code(struct watcher *watcher, struct session *session,
    const struct watcher_options *callbacks, struct state_coder *coder)
{
	const struct front *front =
	    session != NULL ? session->front : callbacks->front;
	struct watcher_options options = *callbacks;
	struct watch_cursor load = {0};

	if (watcher != NULL) {
		options.database = watcher->database;
		options.is_everywhere = watcher->is_everywhere;
		options.is_local = watcher->slot == SLOT_LOCAL;
		options.keys_only = watcher->keys_only;
		options.is_key = watcher->is_key;
		options.has_initial_keys = watcher->has_initial_keys;
		options.prefix = buffer_slice(&watcher->prefix);
		(void)watcher_place(watcher, &load);
	}
	code_options(&options, &load, front->limits.databases, coder);
	options.after = &load;
	if (watcher == NULL)
		watcher = watcher_create(session, &options);
	watcher->has_place = state_flag(coder, watcher->has_place);
	watcher->lacks_history = state_flag(coder, watcher->lacks_history);
	STATE_NUMBER(coder, watcher->place.history, UINT64_MAX);
	STATE_NUMBER(coder, watcher->place.sequence, UINT64_MAX);
	watcher->has_ended = state_flag(coder, watcher->has_ended);
	return watcher;
}
