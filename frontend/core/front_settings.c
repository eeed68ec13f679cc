#include "frontend/core/front_settings.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/net/stream.h"
#include "common/tls/tls.h"
#include "common/tls/tls_port.h"
#include "common/worker/settings.h"
#include "frontend/core/eviction/evictor.h"
#include "frontend/core/front_memory.h"
#include "frontend/core/password/configured_password.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/session/session.h"
#include "frontend/core/session/session_limits.h"
#include "frontend/core/worker/front_shard.h"
#include "frontend/core/worker/own_nodes.h"
#include "frontend/write_client/write_client.h"

/* Minimum for parked writes: normal in-flight writes also count against it. */
#define PARK_BYTES_MIN (1u << 20)

/* 0 where the setting is not there. */
static uint64_t
number(const struct settings *settings, const char *key)
{
	return settings_has(settings, key) ? settings_u64(settings, key) : 0;
}

void
front_read_limits(struct front *front)
{
	const struct settings *settings = front->settings;
	uint64_t park_ms = number(settings, "park_timeout_ms");

	front->limits = (struct front_limits){
	    .databases = (unsigned)number(settings, "databases"),
	    .key_bytes_max = number(settings, "key_bytes_max"),
	    .value_bytes_max = number(settings, "value_bytes_max"),
	    .batch_bytes_max = number(settings, "batch_bytes_max"),
	    .connections_max = net_connections_max(
		(unsigned)settings_u64(settings, "connections_max")),
	    .idle_ms = settings_u64(settings, "idle_timeout_ms"),
	    .request_ms = settings_u64(settings, "request_timeout_ms"),
	    .park_ms = park_ms > 0 ? park_ms : 1,
	    .park_bytes_max =
		u64_max(number(settings, "park_bytes_max"), PARK_BYTES_MIN),
	};
	/* None of them is there unless it is wanted. */
	front->client_limits.rates = (struct client_rates){
	    .connections = number(settings, "address_connections"),
	    .requests = number(settings, "client_requests"),
	    .bytes = number(settings, "client_bytes"),
	};
	front->needs_names = !front->role->has_no_store &&
	    strcmp(settings_string(settings, "access"), "users") == 0;
	front->is_open_to_all = front->needs_names ||
	    strcmp(settings_string(settings, "access"), "open") == 0;
	front->public_port = 0;
	front_limit_other_hosts(front);
}

enum consistency
front_read_consistency(const struct front *front)
{
	enum consistency consistency;

	CHECK(consistency_parse(slice_of_string(settings_string(
				    front->settings, "read_consistency")),
	    &consistency));
	return consistency;
}

enum status
front_open_tls(struct front *front, const struct settings *settings,
    struct net_options *options, struct error *err)
{
	struct tls *tls = NULL;

	if (settings_has(settings, "tls_certificate") &&
	    tls_port_open(settings, options, &tls, err) != STATUS_OK)
		return err->code;
	/* An open session has its own reference to the old certificate. */
	tls_replace(front->tls, tls);
	options->cipher_context = front->tls = tls;
	front->needs_tls = tls != NULL &&
	    strcmp(settings_string(settings, "tls_required"), "yes") == 0;
	return STATUS_OK;
}

static void
reconfigure_sessions(struct front *front)
{
	struct session *session;

	TAILQ_FOREACH(session, &front->sessions, link) {
		if (session->stream == NULL)
			continue;
		session_limits_renew(session);
		if (session->is_admitted &&
		    front_refusal(front, session->stream) != NULL)
			stream_finish(session->stream);
	}
}

enum status
front_reconfigure(
    struct front *front, const struct settings *settings, struct error *err)
{
	struct net_options options = *net_get_options(front->net);

	/* The exporter is restarted for any setting that this would apply. */
	if (!front->role->has_no_store &&
	    front_open_tls(front, settings, &options, err) != STATUS_OK)
		return err->code;
	front->settings = settings;
	front_memory_read_budgets(front);
	if (front->role->has_no_store)
		return STATUS_OK;
	front_read_limits(front);
	options.connections_max = front->limits.connections_max;
	options.idle_ms = front->limits.idle_ms;
	options.stall_ms = front->limits.request_ms;
	front->role->reconfigure(front, &options);
	net_set_options(front->net, &options);
	write_client_set_limits(front->write_client,
	    front->limits.park_bytes_max, front->limits.park_ms);
	view_reader_resize_cache(
	    front->reader, settings_u64(settings, "cache_bytes"));
	identities_reconfigure(front->identities);
	configured_password_reconfigure(front->configured_password);
	own_nodes_reconfigure(front->shard->nodes, settings);
	if (front->reads != NULL)
		reads_reconfigure(front->reads, front_read_consistency(front),
		    front->limits.park_ms);
	evictor_reconfigure(front->evictor);
	reconfigure_sessions(front);
	return STATUS_OK;
}
