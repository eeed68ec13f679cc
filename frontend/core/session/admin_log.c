#include "frontend/core/session/admin_log.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/engine/command/key_space.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/os/host.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/session/session.h"
#include "frontend/core/worker/front.h"

#define NAMESPACE_BYTES_MAX 32
#define NAME_BYTES_MAX 64

#define ACTOR_FORMAT " by=\"%s\" peer=%s suppressed=%" PRIu64
#define ACTOR(actor) (actor).user, (actor).peer, (actor).suppressed

struct actor {
	const char *user;
	char peer[STREAM_PEER_BYTES_MAX];
	uint64_t suppressed;
};

/* Returns false if the event has used up its lines. */
static bool
find_actor(
    const struct identity *identity, enum admin_event event, struct actor *out)
{
	const struct session *session = identity->session;
	struct admin_budget *budget;
	uint64_t now_ms;

	/* A script worker has no client, and a trial is repeated. */
	if (session == NULL || session->is_in_trial)
		return false;
	budget = &session->front->admin_budgets[event];
	now_ms = loop_now_ms(session->front->loop);
	if (now_ms >= budget->end_ms) {
		budget->end_ms = now_ms + ADMIN_LOG_PERIOD_MS;
		budget->line_count = 0;
	}
	if (budget->line_count == ADMIN_LOG_BURST) {
		budget->suppressed++;
		return false;
	}
	budget->line_count++;
	*out =
	    (struct actor){identity_name(identity), "gone", budget->suppressed};
	budget->suppressed = 0;
	if (session->stream != NULL)
		stream_peer(session->stream, out->peer);
	if (strcmp(out->peer, "unix") == 0 && !session->is_bridge)
		snprintf(out->peer, sizeof(out->peer), HOST_UID_FORMAT,
		    host_peer_uid(stream_fd(session->stream)));
	return true;
}

static int
shown_size(struct slice name)
{
	return name.size < NAME_BYTES_MAX ? (int)name.size : NAME_BYTES_MAX;
}

void
admin_log_user(const struct identity *identity, struct slice name)
{
	struct actor actor;

	if (find_actor(identity, ADMIN_USER, &actor))
		log_event(LOG_INFO, "user_change", "user=\"%.*s\"" ACTOR_FORMAT,
		    shown_size(name), (const char *)name.data, ACTOR(actor));
}

void
admin_log_setting(const struct identity *identity, struct slice name)
{
	struct actor actor;

	if (find_actor(identity, ADMIN_SETTING, &actor))
		log_event(LOG_INFO, "setting_change",
		    "setting=\"%.*s\"" ACTOR_FORMAT, shown_size(name),
		    (const char *)name.data, ACTOR(actor));
}

void
admin_log_transfer(const struct identity *identity, const char *node)
{
	struct actor actor;

	if (find_actor(identity, ADMIN_SETTING, &actor))
		log_event(LOG_INFO, "member_change",
		    "action=transfer node=%s" ACTOR_FORMAT, node, ACTOR(actor));
}

/* The rest of a key may name a person or a session. */
static struct slice
namespace_of(struct slice key)
{
	for (size_t i = 0; i < key.size && i < NAMESPACE_BYTES_MAX; i++)
		if (key.data[i] == ':' || key.data[i] == '/')
			return slice_of(key.data, i + 1);
	return SLICE_EMPTY;
}

void
admin_log_prefix_deletion(
    const struct identity *identity, unsigned database, struct slice prefix)
{
	struct slice shown = namespace_of(prefix);
	struct actor actor;

	if (find_actor(identity, ADMIN_DELETION, &actor))
		log_event(LOG_INFO, "prefix_delete",
		    "db=%u prefix=\"%.*s%s\"" ACTOR_FORMAT, database,
		    (int)shown.size, (const char *)shown.data,
		    shown.size < prefix.size ? "..." : "", ACTOR(actor));
}

static void
log_range(const struct identity *identity, const struct command *range)
{
	bool has_end = range->value.size > 0;
	struct actor actor;

	if (!has_end && range->key.size == 0 && range->database == 0) {
		if (find_actor(identity, ADMIN_FLUSH, &actor))
			log_event(LOG_INFO, "db_flush", "db=all" ACTOR_FORMAT,
			    ACTOR(actor));
	} else if (has_end ||
	    !slice_equal(range->key, key_space_start(range->database))) {
		admin_log_prefix_deletion(
		    identity, range->database, range->key);
	} else if (find_actor(identity, ADMIN_FLUSH, &actor)) {
		log_event(LOG_INFO, "db_flush", "db=%u" ACTOR_FORMAT,
		    range->database, ACTOR(actor));
	}
}

void
admin_log_ranges(const struct identity *identity, struct batch_cursor commands)
{
	struct command command;
	bool is_group_end;

	while (batch_cursor_next(&commands, &command, &is_group_end))
		if (command.op == COMMAND_DELETE_RANGE &&
		    command.database < SYSTEM_DATABASE)
			log_range(identity, &command);
}

void
admin_log_script(const struct identity *identity, struct slice command)
{
	bool is_flush = slice_starts_with(command, slice_of_string("flush"));
	struct actor actor;

	if (find_actor(
		identity, is_flush ? ADMIN_FLUSH : ADMIN_DELETION, &actor))
		log_event(LOG_INFO, is_flush ? "db_flush" : "prefix_delete",
		    "command=%.*s" ACTOR_FORMAT, shown_size(command),
		    (const char *)command.data, ACTOR(actor));
}
