#include "supervisor/workers/live_settings.h"

#include <inttypes.h>

#include "common/base/check.h"
#include "common/log/log.h"
#include "common/worker/control_message.h"
#include "common/worker/settings.h"
#include "config/config.h"
#include "supervisor/plan/named_files.h"
#include "supervisor/plan/plan.h"
#include "supervisor/workers/child.h"

uint64_t
live_settings_mark_copies(
    const struct config *config, const struct worker_plan *plan)
{
	uint64_t mark = 0;

	for (size_t i = 0; i < plan->fd_count; i++) {
		enum config_key key = (enum config_key)plan->fds[i].which;

		if (plan->fds[i].kind == PLAN_FD_FILE &&
		    named_files_is_revocable(key))
			mark +=
			    named_files_changed_ns(config_text(config, key));
	}
	return mark;
}

void
live_settings_send(const struct config *config, struct child *child)
{
	const struct worker_plan *plan = child->plan;
	struct control_fds copies = {0};
	struct buffer text = {0};
	uint64_t replaced = 0;
	struct error err;

	child->copies_mark = live_settings_mark_copies(config, plan);
	buffer_append_slice(&text, buffer_slice(&plan->settings));
	/* Each new copy of a file replaces the old one, at the same number. */
	for (size_t i = 0; i < plan->fd_count; i++) {
		if (plan->fds[i].kind != PLAN_FD_FILE)
			continue;
		CHECK(
		    copies.count < CONTROL_FDS_MAX && CONTROL_FD + 1 + i < 64);
		replaced |= 1ull << (CONTROL_FD + 1 + i);
		copies.list[copies.count++] = named_files_copy(
		    config_text(config, (enum config_key)plan->fds[i].which));
	}
	settings_add(&text, DERIVED_REPLACED_FDS, "%" PRIu64, replaced);
	child->unconfirmed_settings++;
	if (control_message_send_fds(child->control_fd, CONTROL_SETTINGS,
		buffer_slice(&text), &copies, &err) != STATUS_OK) {
		log_event(LOG_WARN, "settings_not_sent",
		    "worker=%s error=\"%s\"", plan->name, err.text);
		child_kill(child);
	}
	control_fds_close(&copies);
	buffer_forget(&text);
}
