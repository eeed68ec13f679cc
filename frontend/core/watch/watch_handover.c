/*
 * Not passed, of struct watcher:
 *   from the options  watch session on_event context slot end
 *                     has_system_keys
 *   set again when the successor opens the feed at the cursor
 *                     reader question told_ms reported_sequence is_in_group
 *                     owes_place types has_change change cold turn round link
 */
#include "frontend/core/watch/watch.h"

#include "common/engine/command/key_space.h"
#include "common/base/limits.h"
#include "common/handover/state_coder.h"
#include "common/engine/shard/slot.h"
#include "frontend/core/session/session.h"
#include "frontend/core/watch/watch_private.h"

/* Decoding sets the options that select the changes. */
static void
code_options(struct watcher_options *options, unsigned databases,
    struct state_coder *coder)
{
	STATE_NUMBER(coder, options->database, UINT8_MAX);
	(void)state_require(coder,
	    options->database < databases ||
		options->database == SYSTEM_DATABASE);
	options->is_everywhere = state_flag(coder, options->is_everywhere);
	options->is_local = state_flag(coder, options->is_local);
	options->keys_only = state_flag(coder, options->keys_only);
	options->prefix = state_bytes(coder, options->prefix, KEY_BYTES_MAX);
}

struct watcher *
watcher_code(struct watcher *watcher, struct session *session,
    const struct watcher_options *callbacks, struct state_coder *coder)
{
	const struct front *front =
	    session != NULL ? session->front : callbacks->front;
	struct watcher_options options = *callbacks;

	if (watcher != NULL) {
		options.database = watcher->database;
		options.is_everywhere = watcher->is_everywhere;
		options.is_local = watcher->slot == SLOT_LOCAL;
		options.keys_only = watcher->keys_only;
		options.prefix = buffer_slice(&watcher->prefix);
	}
	code_options(&options, front->limits.databases, coder);
	if (watcher == NULL)
		watcher = watcher_create(session, &options);
	watcher->has_place = state_flag(coder, watcher->has_place);
	watcher->lacks_history = state_flag(coder, watcher->lacks_history);
	STATE_NUMBER(coder, watcher->place.history, UINT64_MAX);
	STATE_NUMBER(coder, watcher->place.sequence, UINT64_MAX);
	watcher->is_denied = state_flag(coder, watcher->is_denied);
	return watcher;
}

bool
watcher_is_in_group(const struct watcher *watcher)
{
	return watcher != NULL && watcher->is_in_group && !watcher->is_denied;
}
