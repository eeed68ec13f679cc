#include "frontend/core/worker/front.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/ipc/launcher.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/ipc/ipc_socket.h"
#include "common/loop/loop.h"
#include "common/net/stream.h"
#include "common/os/host.h"
#include "common/os/path.h"
#include "common/worker/settings.h"
#include "common/engine/reader/pin_timer.h"
#include "common/protocols/binary/frame_format.h"

#define HOST_LOG_INTERVAL_MS 10000

/* Room for the name and the options of a command, beside its key and value. */
#define ENTRY_BYTES_SLACK 4096

/* A command may be as large as a batch, or as one entry if that is larger. */
size_t
front_command_bytes_max(const struct front *front)
{
	const struct front_limits *limits = &front->limits;
	size_t entry =
	    limits->key_bytes_max + limits->value_bytes_max + ENTRY_BYTES_SLACK;
	size_t limit = u64_max(limits->batch_bytes_max, entry);

	return u64_min(limit, FRAME_PAYLOAD_BYTES_MAX);
}

void
front_limit_other_hosts(struct front *front)
{
	const struct settings *settings = front->settings;

	if (!settings_has(settings, CONFIG_OTHER_HOSTS))
		return;
	front->is_open_to_all = false;
	/* The value is the name of the role whose main port stays open. */
	if (strcmp(settings_string(settings, CONFIG_OTHER_HOSTS),
		front->role->name) == 0 &&
	    settings_has(settings, DERIVED_LISTEN_FD))
		front->public_port = host_local_port(
		    (int)settings_u64(settings, DERIVED_LISTEN_FD));
}

bool
front_refuses(const struct front *front, const struct stream *stream)
{
	return !front->is_open_to_all && stream_is_public(stream) &&
	    (front->public_port == 0 ||
		host_local_port(stream_fd(stream)) != front->public_port);
}

/* The exporter, which has no store, has its own settings for access. */
static const char *
host_refusal(const struct front *front)
{
	return launcher_is_present() && !front->role->has_no_store
	    ? FRONT_IMAGE_REFUSAL
	    : front->role->host_refusal;
}

static void
log_refused_host(struct front *front, const struct stream *stream)
{
	char peer[STREAM_PEER_BYTES_MAX];
	uint64_t suppressed;

	front->host_log.interval_ms = HOST_LOG_INTERVAL_MS;
	if (!log_limiter_pass(
		&front->host_log, loop_now_ms(front->loop), &suppressed))
		return;
	stream_peer(stream, peer);
	log_event(LOG_WARN, "host_refused",
	    "peer=%s suppressed=%" PRIu64 " text=\"%s\"", peer, suppressed,
	    host_refusal(front));
}

bool
front_misses_tls(const struct front *front, const struct stream *stream)
{
	return front->needs_tls && stream_is_public(stream) &&
	    !stream_is_encrypted(stream) && !front_refuses(front, stream);
}

const char *
front_refusal(struct front *front, const struct stream *stream)
{
	if (front_refuses(front, stream)) {
		log_refused_host(front, stream);
		return host_refusal(front);
	}
	return front_misses_tls(front, stream) ? FRONT_TLS_REFUSAL : NULL;
}

static enum status
find_address(const struct front *front, const char *worker, const char *ending,
    struct sockaddr_un *out, struct error *err)
{
	char path[PATH_BYTES_MAX];

	snprintf(path, sizeof(path), "%s/%s%s",
	    settings_string(front->settings, CONFIG_RUNTIME_DIR), worker,
	    ending);
	return ipc_socket_address(path, out, err);
}

enum status
front_listen(
    const struct front *front, const char *ending, int *fd, struct error *err)
{
	const char *name = settings_string(front->settings, DERIVED_NAME);
	struct sockaddr_un address;

	if (find_address(front, name, ending, &address, err) != STATUS_OK)
		return err->code;
	(void)unlink(address.sun_path);
	return ipc_socket_listen(&address, fd, err);
}

int
front_connect(const struct front *front, const char *worker, const char *ending)
{
	struct sockaddr_un address;
	struct error ignored;

	if (find_address(front, worker, ending, &address, &ignored) !=
	    STATUS_OK)
		return -1;
	return ipc_socket_connect(&address);
}

bool
front_worker_of(const char *file, const char *role, const char *ending,
    char out[FRONT_WORKER_BYTES_MAX])
{
	char found[16];
	unsigned number;
	int end = 0;

	if (sscanf(file, "%15[a-z]-%u%n", found, &number, &end) != 2 ||
	    strcmp(found, role) != 0 || strcmp(file + end, ending) != 0)
		return false;
	snprintf(out, FRONT_WORKER_BYTES_MAX, "%s-%u", found, number);
	return true;
}

void
front_count_blocked(struct front *front, int change)
{
	front->blocked_count += change;
	metrics_set(METRIC_USAGE, METRIC_USAGE_BLOCKED, 0,
	    (uint64_t)front->blocked_count);
}

static void
on_rest(void *context)
{
	struct front *front = context;

	front->is_fresh = false;
	front->has_rested = true;
}

void
front_start_pin_timer(struct front *front)
{
	front->pin_timer =
	    pin_timer_create(front->loop, front->reader, on_rest, front);
}

enum status
front_refresh(struct front *front, struct error *err)
{
	if (!front->is_fresh &&
	    view_reader_refresh(front->reader, err) != STATUS_OK)
		return err->code;
	front->is_fresh = true;
	return STATUS_OK;
}

enum status
front_refresh_to(struct front *front, uint64_t sequence, struct error *err)
{
	if (view_reader_sequence(front->reader) < sequence)
		front->is_fresh = false;
	return front_refresh(front, err);
}
