#include "replicator/protocol/hello.h"

#include <stdio.h>
#include <string.h>

#include "common/base/version.h"
#include "common/codec/append.h"
#include "common/engine/command/format_floor.h"

uint32_t
hello_release_features(const char *release)
{
	if (version_is_too_old(release))
		return 0;
	return strcmp(release, VERSION_PREVIOUS) == 0 ? FEATURES_PREVIOUS
						      : FEATURES_KNOWN;
}

void
hello_set_features(struct hello *hello, uint32_t features)
{
	hello->batch_version = features_version(features & FEATURES_NUMBERED);
	hello->later_features = features & ~FEATURES_NUMBERED;
}

uint32_t
hello_features(const struct hello *hello)
{
	if (hello->batch_version == 0)
		return 0;
	return hello->later_features |
	    (hello->batch_version < FEATURE_SET_VERSION
		    ? features_of_version((unsigned)hello->batch_version)
		    : FEATURES_NUMBERED);
}

bool
hello_limits_differ(const struct hello *a, const struct hello *b)
{
	return a->limits.configured != 0 && b->limits.configured != 0 &&
	    a->limits.configured != b->limits.configured &&
	    a->limits.effective != b->limits.effective;
}

uint64_t
hello_drain_bytes(const struct hello *hello)
{
	return hello->drain_room == 0 ? UINT64_MAX : hello->drain_room - 1;
}

static void
set_address(char out[HELLO_ADDRESS_BYTES_MAX + 1], const char *address)
{
	snprintf(out, HELLO_ADDRESS_BYTES_MAX + 1, "%s",
	    address != NULL ? address : "");
}

void
hello_set_client_addresses(struct hello *hello, const char *cluster,
    const char *sentinel, const char *master, const char *status)
{
	set_address(hello->cluster_address, cluster);
	set_address(hello->sentinel_address, sentinel);
	set_address(hello->master_address, master);
	set_address(hello->status_address, status);
}

void
hello_set_shard_addresses(
    struct hello *hello, const char *tcp, const char *http)
{
	set_address(hello->tcp_address, tcp);
	set_address(hello->http_address, http);
}

static void
mark_append(struct buffer *out, const struct log_mark *mark)
{
	u64_append(out, mark->index);
	u64_append(out, mark->term);
	u64_append(out, mark->digest);
}

static void
encode_later_features(const struct hello *hello, struct buffer *out)
{
	u32_append(out, hello->later_features);
	u32_append(out, FEATURE_COUNT - NUMBERED_FEATURE_COUNT);
	for (size_t i = NUMBERED_FEATURE_COUNT; i < FEATURE_COUNT; i++)
		server_set_encode(&hello->takers[i], out);
}

/* Appends the fields that are sent only with a known load. */
static void
encode_load_fields(const struct hello *hello, struct buffer *out)
{
	sized_append(out, slice_of_string(hello->status_address));
	for (size_t i = 0; i < LOAD_FIGURE_COUNT; i++)
		u64_append(out, hello->load.figures[i]);
	u64_append(out, hello->reports_replica);
	u64_append(out, hello->limits.configured);
	u64_append(out, hello->limits.effective);
	sized_append(out, slice_of_string(hello->tcp_address));
	sized_append(out, slice_of_string(hello->http_address));
	u64_append(out, hello->has_shards_enabled);
	u32_append(out, hello->leader_priority);
	u32_append(out, hello->store_lag_ms);
	server_set_encode(&hello->superseded, out);
}

void
hello_encode(const struct hello *hello, struct buffer *out)
{
	u64_append(out, hello->number);
	u64_append(out, hello->echo);
	u64_append(out, hello->echo_incarnation);
	u32_append(out, hello->settings.election_timeout_ms);
	u32_append(out, hello->settings.heartbeat_ms);
	u32_append(out, hello->settings.quorum_size);
	u32_append(out, hello->disk_wait_ms);
	u32_append(out, (uint32_t)hello->space);
	u32_append(out, (uint32_t)hello->health);
	u64_append(out, hello->turn);
	u64_append(out, hello->arriving_from);
	u64_append(out, hello->wall_ms);
	sized_append(out, slice_of_string(hello->name));
	sized_append(out, slice_of_string(hello->address));
	sized_append(out, slice_of_string(hello->software));
	name_set_encode(&hello->names, out);
	u64_append(out, hello->certificate_end_s);
	u64_append(out, hello->data);
	u64_append(out, hello->written_ms);
	u64_append(out, hello->held_index);
	u64_append(out, hello->known_index);
	u64_append(out, hello->lost_index);
	server_set_encode(&hello->takers[0], out);
	mark_append(out, &hello->last);
	mark_append(out, &hello->end);
	u64_append(out, hello->differs);
	u64_append(out, hello->diverged_index);
	sized_append(out, slice_of_string(hello->cluster_address));
	u64_append(out, hello->batch_version);
	for (size_t i = 1; i < NUMBERED_FEATURE_COUNT; i++)
		server_set_encode(&hello->takers[i], out);
	u64_append(out, hello->has_password);
	u64_append(out, hello->drain_room);
	encode_later_features(hello, out);
	sized_append(out, slice_of_string(hello->sentinel_address));
	sized_append(out, slice_of_string(hello->master_address));
	if (hello->load.is_known)
		encode_load_fields(hello, out);
}

static bool
decode_mark(struct slice *body, struct log_mark *out)
{
	return u64_take(body, &out->index) && u64_take(body, &out->term) &&
	    u64_take(body, &out->digest);
}

static bool
decode_address(struct slice *body, char out[HELLO_ADDRESS_BYTES_MAX + 1])
{
	return node_text_take(body, out, HELLO_ADDRESS_BYTES_MAX);
}

static bool
decode_flag(struct slice *body, bool *out)
{
	uint64_t value;

	if (!u64_take(body, &value))
		return false;
	*out = value == 1;
	return true;
}

/* Decodes the fields from `certificate_end_s` to `drain_room`. */
static bool
decode_state(struct slice *body, struct hello *out)
{
	bool is_valid = u64_take(body, &out->certificate_end_s) &&
	    u64_take(body, &out->data) && u64_take(body, &out->written_ms) &&
	    u64_take(body, &out->held_index) &&
	    u64_take(body, &out->known_index) &&
	    u64_take(body, &out->lost_index) &&
	    server_set_take(body, &out->takers[0]) &&
	    decode_mark(body, &out->last) && decode_mark(body, &out->end) &&
	    u64_take(body, &out->differs) &&
	    u64_take(body, &out->diverged_index) &&
	    decode_address(body, out->cluster_address) &&
	    u64_take(body, &out->batch_version) &&
	    out->batch_version <= UINT32_MAX;

	for (size_t i = 1; is_valid && i < NUMBERED_FEATURE_COUNT; i++)
		is_valid = server_set_take(body, &out->takers[i]);
	return is_valid && u64_take(body, &out->has_password) &&
	    u64_take(body, &out->drain_room);
}

/* Skips the server sets of features that this release lacks. */
static bool
decode_later_features(struct slice *body, struct hello *out)
{
	struct server_set unknown;
	uint32_t count;

	if (!u32_take(body, &out->later_features) || !u32_take(body, &count))
		return false;
	for (size_t i = NUMBERED_FEATURE_COUNT; count > 0; i++, count--)
		if (!server_set_take(
			body, i < FEATURE_COUNT ? &out->takers[i] : &unknown))
			return false;
	return true;
}

static bool
decode_load(struct slice *body, struct hello *out)
{
	out->load.is_known = decode_address(body, out->status_address);
	for (size_t i = 0; out->load.is_known && i < LOAD_FIGURE_COUNT; i++)
		out->load.is_known = u64_take(body, &out->load.figures[i]);
	return out->load.is_known;
}

/*
 * Release 0.7.0 may end the body before any of these groups of fields. A later
 * release may append more.
 */
static bool
decode_tail(struct slice body, struct hello *out)
{
	return (body.size == 0 || decode_later_features(&body, out)) &&
	    (body.size == 0 ||
		(decode_address(&body, out->sentinel_address) &&
		    decode_address(&body, out->master_address))) &&
	    (body.size == 0 || decode_load(&body, out)) &&
	    (body.size == 0 || decode_flag(&body, &out->reports_replica)) &&
	    (body.size == 0 ||
		(u64_take(&body, &out->limits.configured) &&
		    u64_take(&body, &out->limits.effective))) &&
	    (body.size == 0 ||
		(decode_address(&body, out->tcp_address) &&
		    decode_address(&body, out->http_address) &&
		    decode_flag(&body, &out->has_shards_enabled))) &&
	    (body.size == 0 ||
		(u32_take(&body, &out->leader_priority) &&
		    u32_take(&body, &out->store_lag_ms) &&
		    server_set_take(&body, &out->superseded)));
}

enum status
hello_decode(struct slice body, struct hello *out, struct error *err)
{
	struct cluster_settings *settings = &out->settings;
	uint32_t space;
	uint32_t health;

	*out = (struct hello){0};
	if (u64_take(&body, &out->number) && u64_take(&body, &out->echo) &&
	    u64_take(&body, &out->echo_incarnation) &&
	    u32_take(&body, &settings->election_timeout_ms) &&
	    u32_take(&body, &settings->heartbeat_ms) &&
	    u32_take(&body, &settings->quorum_size) &&
	    u32_take(&body, &out->disk_wait_ms) && u32_take(&body, &space) &&
	    space <= SPACE_HARD && u32_take(&body, &health) &&
	    health <= STORE_HEALING && u64_take(&body, &out->turn) &&
	    u64_take(&body, &out->arriving_from) &&
	    u64_take(&body, &out->wall_ms) &&
	    out->wall_ms <= HELLO_WALL_MS_MAX &&
	    node_name_take(&body, out->name) &&
	    node_text_take(&body, out->address, HELLO_ADDRESS_BYTES_MAX) &&
	    node_text_take(&body, out->software, HELLO_SOFTWARE_BYTES_MAX) &&
	    name_set_take(&body, &out->names) &&
	    (version_is_too_old(out->software) ||
		(decode_state(&body, out) && decode_tail(body, out)))) {
		out->space = (enum space_state)space;
		out->health = (enum store_health)health;
		return STATUS_OK;
	}
	return error_set(err, STATUS_CORRUPT, "malformed HELLO");
}
