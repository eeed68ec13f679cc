#include "frontend/core/password/token_monitor.h"

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/reader/key_reader.h"
#include "common/ipc/token_expiry.h"
#include "common/loop/loop.h"
#include "common/metrics/metrics.h"
#include "common/os/clock.h"
#include "common/protocols/access/secret.h"
#include "common/protocols/access/user.h"
#include "common/worker/settings.h"
#include "frontend/core/password/user_scan.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/worker/state_file.h"

#define PASS_INTERVAL_MS 5000
#define NS_PER_S UINT64_C(1000000000)

struct token_monitor {
	struct front *front;
	struct key_reader reader;
	struct state_file file;
	struct token_expiry *published; /* in that file */
	struct token_expiry found; /* in the current pass */
	struct buffer cursor;
	uint64_t sequence; /* of the store when the last pass began */
	uint64_t due_ms;
	uint64_t now_s;
};

struct token_monitor *
token_monitor_create(struct front *front)
{
	struct token_monitor *monitor = mem_new(sizeof(*monitor));

	monitor->front = front;
	monitor->reader.view = front->reader;
	monitor->published = state_file_map(&monitor->file,
	    settings_string(front->settings, CONFIG_RUNTIME_DIR),
	    TOKEN_EXPIRY_NAME, sizeof(*monitor->published));
	return monitor;
}

/*
 * Returns the latest expiry among the user's secrets, or 0. A token without an
 * expiry replaces those that were added before it.
 */
static uint64_t
find_last_end_s(struct slice entry)
{
	struct error ignored;
	struct user *user;
	uint64_t last_s = 0;

	if (user_decode(entry, &user, &ignored) != STATUS_OK)
		return 0;
	for (size_t i = 0; user->is_on && i < user->secret_count; i++) {
		struct slice secret = buffer_slice(&user->secrets[i]);
		uint64_t end_s = secret_end_s(secret);

		if (end_s < UINT64_MAX / NS_PER_S)
			last_s = u64_max(last_s, end_s);
		else if (!secret_is_slow(secret))
			last_s = 0;
	}
	user_close(user);
	return last_s;
}

/* Decoding is slow. Only an expiry, and no category, has a digit after @. */
static bool
may_have_expiry(struct slice entry)
{
	for (size_t i = 1; i < entry.size; i++)
		if (entry.data[i - 1] == '@' && entry.data[i] >= '0' &&
		    entry.data[i] <= '9')
			return true;
	return false;
}

static void
visit(void *context, struct slice name, const struct entry *entry)
{
	struct token_monitor *monitor = context;
	struct token_expiry *found = &monitor->found;
	uint64_t end_s = user_is_name(name) && may_have_expiry(entry->value)
	    ? find_last_end_s(entry->value)
	    : 0;

	if (end_s <= monitor->now_s ||
	    (found->end_s != 0 && found->end_s <= end_s))
		return;
	found->end_s = end_s;
	text_copy(found->user, sizeof(found->user), name);
}

static bool
begin_pass(struct token_monitor *monitor)
{
	uint64_t sequence = view_reader_sequence(monitor->reader.view);
	uint64_t now_ms = loop_now_ms(monitor->front->loop);
	uint64_t end_s = monitor->published->end_s;

	monitor->now_s = clock_wall_ms(&clock_system) / 1000;
	if (now_ms < monitor->due_ms ||
	    (sequence == monitor->sequence &&
		(end_s == 0 || end_s > monitor->now_s)))
		return false;
	monitor->due_ms = now_ms + PASS_INTERVAL_MS;
	monitor->sequence = sequence;
	monitor->found = (struct token_expiry){0};
	return true;
}

void
token_monitor_tick(struct token_monitor *monitor)
{
	struct error ignored;

	if (monitor == NULL || monitor->front->stage != FRONT_SERVES ||
	    view_reader_refresh(monitor->reader.view, &ignored) != STATUS_OK ||
	    (buffer_size(&monitor->cursor) == 0 && !begin_pass(monitor)))
		return;
	if (user_scan_page(&monitor->reader, &monitor->cursor, visit, monitor,
		&ignored) != STATUS_OK) {
		monitor->sequence = 0;
	} else if (buffer_size(&monitor->cursor) == 0) {
		*monitor->published = monitor->found;
		metrics_set(
		    METRIC_TOKEN_END, 0, 0, monitor->found.end_s * NS_PER_S);
	}
}

void
token_monitor_close(struct token_monitor *monitor)
{
	if (monitor == NULL)
		return;
	state_file_unmap(&monitor->file);
	buffer_deinit(&monitor->cursor);
	key_reader_deinit(&monitor->reader);
	mem_free(monitor);
}
