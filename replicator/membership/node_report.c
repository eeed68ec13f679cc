#include "replicator/membership/node_report.h"

#include <inttypes.h>

#include "common/codec/hex.h"
#include "common/codec/json_text.h"
#include "replicator/apply/applier.h"
#include "replicator/audit/verdict.h"
#include "replicator/membership/members_file.h"
#include "replicator/node/replicator.h"
#include "replicator/repair/audit.h"
#include "replicator/snapshots/fetcher.h"
#include "replicator/writes/writes.h"

/* In the order of the numbers. */
static const char *const member_words[] = {"standby", "voter", "spare"};
static const char *const health_words[] = {
    "sound", "unsound", "waiting", "healing"};

/* Ids as text: a number of JSON may have no more than 53 bits. */
static void
append_id(struct buffer *json, const char *name, uint64_t id)
{
	buffer_printf(json, ",\"%s\":\"%016" PRIx64 "\"", name, id);
}

/* How a member's data compare with those of the others. */
static const char *
data_word(const struct verdict *verdict, const struct replicator_member *member)
{
	uint64_t id = member->server->id;

	if (member->hello->diverged_index != 0)
		return "wrong";
	if (!verdict_accuses(verdict, id))
		return "equal";
	return verdict->finding == FINDING_DIFFERENT ? "wrong" : "unclear";
}

static void
describe_load(const struct client_load *load, struct buffer *json)
{
	const uint64_t *figures = load->figures;

	if (!load->is_known)
		return;
	buffer_printf(json,
	    ",\"load\":{\"reads\":%.3f,\"writes\":%.3f,\"hits\":%.3f,"
	    "\"misses\":%.3f,\"connections\":%" PRIu32 "}",
	    (double)figures[LOAD_READS] / 1000,
	    (double)figures[LOAD_WRITES] / 1000,
	    (double)figures[LOAD_HITS] / 1000,
	    (double)figures[LOAD_MISSES] / 1000,
	    (uint32_t)figures[LOAD_CONNECTIONS]);
}

static void
describe_ports(const struct hello *hello, struct buffer *json)
{
	json_member_text(json, "cluster_addr", hello->cluster_address);
	json_member_text(json, "sentinel_addr", hello->sentinel_address);
	json_member_text(json, "master_addr", hello->master_address);
	json_member_text(json, "status_addr", hello->status_address);
	json_member_text(json, "tcp_addr", hello->tcp_address);
	json_member_text(json, "http_addr", hello->http_address);
	/* The frontends of release 0.7.0 read this during a reload. */
	buffer_printf(json, ",\"knows_shards\":true");
	if (hello->has_shards_enabled)
		buffer_printf(json, ",\"shards_enabled\":true");
}

static void
describe_members(const struct node_parts *parts, const struct hello *own,
    struct buffer *json)
{
	const struct verdict *verdict = audit_verdict(parts->audit);
	struct replicator_member member;

	for (size_t i = 0; replicator_member(parts->replicator, i, &member);
	     i++) {
		buffer_printf(json, "%s{\"self\":%s", i == 0 ? "" : ",",
		    member.is_self ? "true" : "false");
		json_member_text(json, "name", member.server->name);
		append_id(json, "id", member.server->id);
		json_member_text(
		    json, "role", member_words[member.server->role]);
		json_member_number(json, "match_index", member.match_index);
		json_member_number(json, "lag_bytes", member.lag_bytes);
		json_member_number(json, "lag_ms", member.lag_ms);
		json_member_number(json, "store_lag_ms", member.store_lag_ms);
		json_member_number(
		    json, "leader_priority", member.hello->leader_priority);
		buffer_printf(
		    json, ",\"up\":%s", member.is_up ? "true" : "false");
		json_member_number(
		    json, "round_trip_us", member.link.round_trip_ns / 1000);
		json_member_text(json, "data", data_word(verdict, &member));
		json_member_text(
		    json, "health", health_words[member.hello->health]);
		append_id(json, "incarnation", member.incarnation);
		json_member_text(json, "version", member.hello->software);
		describe_ports(member.hello, json);
		if (member.hello->reports_replica)
			buffer_printf(json, ",\"reports_replica\":true");
		if (member.is_up && hello_limits_differ(own, member.hello))
			buffer_printf(json, ",\"limits_differ\":true");
		describe_load(&member.hello->load, json);
		json_member_number(
		    json, "certificate_end_s", member.hello->certificate_end_s);
		json_member_number(
		    json, "disk_wait_ms", member.hello->disk_wait_ms);
		json_member_number(
		    json, "lost_index", member.hello->lost_index);
		json_member_text(
		    json, "space", space_state_name(member.hello->space));
		buffer_append_byte(json, '}');
	}
}

/* Nodes that ask to be taken in. */
static void
describe_strangers(struct replicator *replicator, const uint8_t *cluster_id,
    struct buffer *json)
{
	const struct stranger *stranger;
	const char *comma = "";

	for (size_t i = 0;
	     (stranger = replicator_stranger(replicator, i)) != NULL; i++) {
		if (stranger->was_member)
			continue;
		buffer_printf(json, "%s{\"name\":", comma);
		comma = ",";
		json_text_append(json, slice_of_string(stranger->name));
		append_id(json, "id", stranger->id);
		json_member_text(json, "address", stranger->address);
		buffer_printf(json, ",\"admitted\":%s",
		    stranger->is_admitted ? "true" : "false");
		json_member_text(json, "data",
		    stranger->data == 0 ? "none"
			: own_data_founded(stranger->data, cluster_id)
			? "equal"
			: "other");
		json_member_number(json, "written_ms", stranger->written_ms);
		buffer_append_byte(json, '}');
	}
}

/* Of the nodes that were listed. */
static void
describe_troubles(
    const struct node_parts *parts, uint64_t own_data, struct buffer *json)
{
	struct replicator *replicator = parts->replicator;
	struct buffer text = {0};
	const char *comma = "";
	const char *name;

	for (size_t i = 0; (name = replicator_peer(replicator, i)) != NULL;
	     i++) {
		const struct hello *hello =
		    replicator_peer_hello(replicator, i);
		const char *kind;

		buffer_clear(&text, SIZE_MAX);
		kind = replicator_trouble(replicator, i, &text);
		/* The members file may have dropped it since the start. */
		if (buffer_size(&text) == 0 ||
		    (parts->listed != NULL &&
			!member_list_has(parts->listed, name)))
			continue;
		buffer_printf(json, "%s{\"peer\":", comma);
		json_text_append(json, slice_of_string(name));
		buffer_printf(json, ",\"text\":");
		json_text_append(json, buffer_slice(&text));
		json_member_text(json, "kind", kind);
		/* Data that are to be in no cluster with those here. */
		if (hello != NULL && hello->data != 0 && own_data != 0 &&
		    hello->data != own_data)
			json_member_number(
			    json, "other_data_ms", hello->written_ms);
		buffer_append_byte(json, '}');
		comma = ",";
	}
	buffer_deinit(&text);
}

/* Of tables that are copied from another node, since the log is too short. */
static void
describe_copy(const struct fetcher *fetcher, struct buffer *json)
{
	struct fetcher_progress copy;

	fetcher_progress(fetcher, &copy);
	buffer_printf(json, ",\"copy\":{\"state\":\"%s\"", copy.state);
	json_member_number(json, "index", copy.index);
	json_member_number(json, "bytes", copy.bytes);
	json_member_number(json, "bytes_here", copy.bytes_here);
	json_member_number(json, "copied_bytes", copy.copied_bytes);
	buffer_append_byte(json, '}');
}

static void
describe_names(
    const char *field, const struct name_set *names, struct buffer *json)
{
	buffer_printf(json, ",\"%s\":[", field);
	for (size_t i = 0; i < names->count; i++) {
		if (i > 0)
			buffer_append_byte(json, ',');
		json_text_append(json, slice_of_string(names->names[i]));
	}
	buffer_append_byte(json, ']');
}

static void
describe_members_file(
    const struct node_parts *parts, uint64_t self, struct buffer *json)
{
	struct replicator_member member;
	bool has_role =
	    replicator_find_member(parts->replicator, self, &member) &&
	    (member.server->role == SERVER_VOTER ||
		name_set_has(&parts->listed->non_voters, parts->name));

	buffer_printf(
	    json, ",\"awaits_promotion\":%s", has_role ? "false" : "true");
	describe_names("listed", &parts->listed->voters, json);
	describe_names("listed_non_voters", &parts->listed->non_voters, json);
}

void
node_report(
    const struct node_parts *parts, bool has_caught_up, struct buffer *json)
{
	struct replicator *replicator = parts->replicator;
	struct replicator_status status;
	struct error refusal;

	replicator_status(replicator, &status);
	buffer_printf(
	    json, "{\"role\":\"%s\"", replicator_role_name(status.role));
	json_member_text(json, "node", parts->name);
	append_id(json, "id", status.id);
	buffer_printf(json, ",\"cluster\":\"");
	hex_append(json, status.cluster_id, CLUSTER_ID_BYTES);
	buffer_append_byte(json, '"');
	json_member_number(json, "term", status.term);
	json_member_text(json, "leader", status.leader_name);
	json_member_number(json, "first_index", status.first_index);
	json_member_number(json, "last_index", status.last_index);
	json_member_number(json, "commit_index", status.commit_index);
	json_member_number(
	    json, "applied_index", applier_applied_index(parts->applier));
	/* A standalone node has no cluster to catch up with. */
	buffer_printf(json, ",\"catching_up\":%s",
	    has_caught_up || status.hello->data == UINT64_MAX ? "false"
							      : "true");
	json_member_number(json, "quorum_index", status.quorum_index);
	json_member_number(json, "quorum_size", status.quorum_size);
	json_member_number(
	    json, "configured_quorum_size", status.configured_quorum_size);
	if (replicator_check_voters(replicator, &refusal) != STATUS_OK)
		json_member_text(json, "write_refusal", refusal.text);
	json_member_number(json, "writes", writes_count(parts->writes));
	json_member_text(json, "store",
	    applier_is_connected(parts->applier) ? "up" : "away");
	json_member_text(
	    json, "data", status.hello->data != 0 ? "own" : "none");
	json_member_number(json, "written_ms", status.written_ms);
	describe_copy(parts->fetcher, json);
	if (parts->listed != NULL)
		describe_members_file(parts, status.id, json);
	if (status.is_superseded)
		buffer_printf(json, ",\"superseded\":true");
	buffer_printf(json, ",\"removed\":%s,\"members\":[",
	    status.is_removed && status.lost_index == 0 ? "true" : "false");
	describe_members(parts, status.hello, json);
	buffer_printf(json, "],\"strangers\":[");
	describe_strangers(replicator, status.cluster_id, json);
	buffer_printf(json, "],\"troubles\":[");
	describe_troubles(parts, status.hello->data, json);
	buffer_printf(json, "]}");
}
