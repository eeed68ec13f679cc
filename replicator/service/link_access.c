#include "replicator/service/link_access.h"

#include "common/base/mem.h"
#include "common/codec/secret_line.h"
#include "common/ipc/password_state.h"
#include "common/loop/loop.h"
#include "common/os/random.h"
#include "common/worker/password_setting.h"
#include "common/worker/settings.h"
#include "common/worker/worker.h"
#include "replicator/membership/node_status.h"
#include "replicator/node/replicator.h"
#include "replicator/writes/writes.h"

/* By this many periods after a catch-up, the verdict reflects it. */
#define CURRENT_PERIODS 3

#define UNGUESSABLE_BYTES 32

struct link_access {
	struct worker *worker;
	struct replicator *replicator;
	const struct writes *writes;
	const struct node_status *status;
	struct loop_timer *timer;
	unsigned current_periods; /* for which the node has been caught up */
};

static enum password_validity
find_validity(struct link_access *access, const struct settings *settings)
{
	struct password_state state =
	    password_state_read(settings_string(settings, CONFIG_RUNTIME_DIR));

	if (!node_status_is_current(access->status))
		access->current_periods = 0;
	else if (access->current_periods < CURRENT_PERIODS)
		access->current_periods++;
	/* No user has the password, or the file has one that is still new. */
	if (!settings_has(settings, CONFIG_FIRST_USER) || state.needs_reload)
		return VALIDITY_ACCEPTED;
	if (state.verdict == PASSWORD_REFUSED)
		return VALIDITY_REVOKED;
	return state.verdict == PASSWORD_ACCEPTED &&
		access->current_periods == CURRENT_PERIODS
	    ? VALIDITY_ACCEPTED
	    : VALIDITY_UNKNOWN;
}

static void
update_password(struct link_access *access)
{
	const struct settings *settings = worker_settings(access->worker);
	enum password_validity validity = VALIDITY_ACCEPTED;
	struct buffer password = {0};
	struct error reported;

	if (!password_setting_is_given(settings)) {
		/* Addresses admit. */
	} else if (password_setting_read(settings, &password, &reported) ==
	    STATUS_OK) {
		validity = find_validity(access, settings);
	} else {
		/* A missing file must not count as having no password. */
		random_fill(buffer_reserve(&password, UNGUESSABLE_BYTES),
		    UNGUESSABLE_BYTES);
		buffer_commit(&password, UNGUESSABLE_BYTES);
		validity = VALIDITY_REVOKED;
	}
	replicator_set_password(access->replicator,
	    secret_line_trim(buffer_slice(&password)), validity);
	buffer_forget(&password);
}

static void
update(void *context)
{
	struct link_access *access = context;

	if ((writes_features(access->writes) & FEATURE_APPLY_V5) != 0)
		replicator_require_key(access->replicator);
	update_password(access);
	loop_timer_start(access->timer, PASSWORD_STATE_PERIOD_MS);
}

struct link_access *
link_access_create(struct worker *worker, struct replicator *replicator,
    const struct writes *writes, const struct node_status *status)
{
	struct link_access *access = mem_new(sizeof(*access));

	*access = (struct link_access){.worker = worker,
	    .replicator = replicator,
	    .writes = writes,
	    .status = status,
	    .timer = loop_timer_create(worker_loop(worker), update, access)};
	update(access);
	return access;
}

void
link_access_close(struct link_access *access)
{
	if (access == NULL)
		return;
	loop_timer_close(access->timer);
	mem_free(access);
}
