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
number(const struct settings *settings, enum config_key key)
{
	return settings_u64_or(settings, key, 0);
}

void
front_read_limits(struct front *front)
{
	const struct settings *settings = front->settings;
	uint64_t park_ms = number(settings, CONFIG_PARK_TIMEOUT);

	front->limits = (struct front_limits){
	    .databases = (unsigned)number(settings, CONFIG_DATABASES),
	    .key_bytes_max = number(settings, CONFIG_KEY_SIZE_MAX),
	    .value_bytes_max = number(settings, CONFIG_VALUE_SIZE_MAX),
	    .batch_bytes_max = number(settings, CONFIG_BATCH_SIZE_MAX),
	    .connections_max = net_connections_max(
		(unsigned)settings_u64(settings, CONFIG_CONNECTIONS_MAX)),
	    .idle_ms = settings_u64(settings,
		settings_has(settings, CONFIG_TCP_IDLE_TIMEOUT)
		    ? CONFIG_TCP_IDLE_TIMEOUT
		    : CONFIG_HTTP_IDLE_TIMEOUT),
	    .request_ms = settings_u64(settings, CONFIG_REQUEST_TIMEOUT),
	    .park_ms = park_ms > 0 ? park_ms : 1,
	    .park_bytes_max =
		u64_max(number(settings, CONFIG_PARK_SIZE_MAX), PARK_BYTES_MIN),
	};
	front->client_limits.rates = (struct client_rates){
	    .connections = number(settings, CONFIG_ADDRESS_CONNECTIONS),
	    .requests = number(settings, CONFIG_CLIENT_REQUESTS),
	    .bytes = number(settings, CONFIG_CLIENT_BYTES),
	};
	front->needs_names = !front->role->has_no_store &&
	    settings_is(settings, CONFIG_ACCESS, "users");
	front->is_open_to_all =
	    front->needs_names || settings_is(settings, CONFIG_ACCESS, "open");
	front->public_port = 0;
	front_limit_other_hosts(front);
}

enum consistency
front_read_consistency(const struct front *front)
{
	enum consistency consistency;

	CHECK(consistency_parse(slice_of_string(settings_string(
				    front->settings, CONFIG_READ_CONSISTENCY)),
	    &consistency));
	return consistency;
}

enum status
front_open_tls(struct front *front, const struct settings *settings,
    struct net_options *options, struct error *err)
{
	struct tls *tls = NULL;

	if (settings_has(settings, CONFIG_PORT_TLS_CERTIFICATE) &&
	    tls_port_open(settings, options, &tls, err) != STATUS_OK)
		return err->code;
	/* An open session has its own reference to the old certificate. */
	tls_replace(front->tls, tls);
	options->cipher_context = front->tls = tls;
	front->needs_tls = tls != NULL &&
	    settings_is(settings, CONFIG_PORT_TLS_REQUIRED, "yes");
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
	    front->reader, settings_u64(settings, CONFIG_CACHE_SIZE));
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
