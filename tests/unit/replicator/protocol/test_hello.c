#include <stdio.h>
#include <string.h>

#include "common/base/version.h"
#include "common/codec/append.h"
#include "replicator/protocol/hello.h"
#include "tests/support/formats/hello_size.h"
#include "tests/support/suite.h"

static void
add_name(struct name_set *set, const char *name)
{
	struct error err;

	ASSERT_OK(name_set_add(set, slice_of_string(name), &err), &err);
}

static struct hello
sample_hello(void)
{
	struct hello hello = {.number = 1,
	    .echo = 2,
	    .echo_incarnation = 3,
	    .settings = {500, 50, 2},
	    .disk_wait_ms = 250,
	    .space = SPACE_SOFT,
	    .health = STORE_WAITING,
	    .turn = 8,
	    .arriving_from = 9,
	    .wall_ms = 1,
	    .name = "n1",
	    .address = "h:10001",
	    .software = "1.0",
	    .certificate_end_s = 6,
	    .data = 7,
	    .written_ms = 5,
	    .held_index = 4,
	    .known_index = 3,
	    .lost_index = 2,
	    .takers = {{2, {9, 8}}, {1, {8}}, {1, {9}}, {1, {7}}},
	    .last = {7, 6, 5},
	    .end = {4, 3, 2},
	    .differs = 1,
	    .diverged_index = 8,
	    .cluster_address = "h:7000",
	    .batch_version = 3,
	    .drain_room = 5};

	add_name(&hello.names, "n2");
	add_name(&hello.names, "n1");
	return hello;
}

/* Up to `drain_room`, where the shortest HELLO of 0.7.0 ends. */
static const char golden_hello[] =
    "\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0\3\0\0\0\0\0\0\0"
    "\xf4\1\0\0\x32\0\0\0\2\0\0\0\xfa\0\0\0"
    "\1\0\0\0\2\0\0\0\10\0\0\0\0\0\0\0"
    "\11\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0"
    "\2\0\0\0n1\7\0\0\0h:10001\3\0\0\0"
    "1.0"
    "\2\0\0\0\2\0\0\0n1\2\0\0\0n2"
    "\6\0\0\0\0\0\0\0"
    "\7\0\0\0\0\0\0\0\5\0\0\0\0\0\0\0"
    "\4\0\0\0\0\0\0\0\3\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0"
    "\2\0\0\0\11\0\0\0\0\0\0\0\10\0\0\0\0\0\0\0"
    "\7\0\0\0\0\0\0\0\6\0\0\0\0\0\0\0\5\0\0\0\0\0\0\0"
    "\4\0\0\0\0\0\0\0\3\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0"
    "\1\0\0\0\0\0\0\0\10\0\0\0\0\0\0\0"
    "\6\0\0\0h:7000"
    "\3\0\0\0\0\0\0\0\1\0\0\0\10\0\0\0\0\0\0\0"
    "\1\0\0\0\11\0\0\0\0\0\0\0"
    "\1\0\0\0\7\0\0\0\0\0\0\0"
    "\0\0\0\0\0\0\0\0\5\0\0\0\0\0\0\0";

static void
hello_is_as_agreed(void)
{
	struct hello hello = sample_hello();
	struct hello out;
	struct buffer body = {0};
	struct error err;

	hello_encode(&hello, &body);
	CU_ASSERT_TRUE(slice_starts_with(buffer_slice(&body),
	    slice_of(golden_hello, sizeof(golden_hello) - 1)));
	ASSERT_OK(hello_decode(buffer_slice(&body), &out, &err), &err);
	CU_ASSERT_EQUAL(out.number, 1);
	CU_ASSERT_EQUAL(out.echo, 2);
	CU_ASSERT_EQUAL(out.echo_incarnation, 3);
	CU_ASSERT_EQUAL(out.settings.election_timeout_ms, 500);
	CU_ASSERT_EQUAL(out.settings.heartbeat_ms, 50);
	CU_ASSERT_EQUAL(out.settings.quorum_size, 2);
	CU_ASSERT_EQUAL(out.disk_wait_ms, 250);
	CU_ASSERT_EQUAL(out.space, SPACE_SOFT);
	CU_ASSERT_EQUAL(out.health, STORE_WAITING);
	CU_ASSERT_EQUAL(out.turn, 8);
	CU_ASSERT_EQUAL(out.arriving_from, 9);
	CU_ASSERT_EQUAL(out.wall_ms, 1);
	CU_ASSERT_STRING_EQUAL(out.name, "n1");
	CU_ASSERT_STRING_EQUAL(out.address, "h:10001");
	CU_ASSERT_STRING_EQUAL(out.software, "1.0");
	CU_ASSERT_TRUE(name_set_equal(&out.names, &hello.names));
	CU_ASSERT_EQUAL(out.certificate_end_s, 6);
	CU_ASSERT_EQUAL(out.data, 7);
	CU_ASSERT_EQUAL(out.written_ms, 5);
	CU_ASSERT_EQUAL(out.held_index, 4);
	CU_ASSERT_EQUAL(out.known_index, 3);
	CU_ASSERT_EQUAL(out.lost_index, 2);
	CU_ASSERT_EQUAL(out.takers[0].count, 2);
	CU_ASSERT_TRUE(server_set_has(&out.takers[0], 8));
	CU_ASSERT_FALSE(server_set_has(&out.takers[0], 7));
	CU_ASSERT_EQUAL(out.last.digest, 5);
	CU_ASSERT_EQUAL(out.end.index, 4);
	CU_ASSERT_EQUAL(out.differs, 1);
	CU_ASSERT_EQUAL(out.diverged_index, 8);
	CU_ASSERT_STRING_EQUAL(out.cluster_address, "h:7000");
	CU_ASSERT_EQUAL(out.takers[1].count, 1);
	CU_ASSERT_TRUE(server_set_has(&out.takers[1], 8));
	CU_ASSERT_EQUAL(out.takers[2].count, 1);
	CU_ASSERT_TRUE(server_set_has(&out.takers[2], 9));
	CU_ASSERT_EQUAL(out.takers[3].count, 1);
	CU_ASSERT_TRUE(server_set_has(&out.takers[3], 7));
	CU_ASSERT_EQUAL(hello_features(&out), FEATURE_SPACES | FEATURE_HASHES);
	CU_ASSERT_EQUAL(hello_drain_bytes(&out), 4);
	buffer_deinit(&body);
}

static void
a_truncated_hello_is_refused(void)
{
	struct hello out;
	struct error err;

	for (size_t size = 0; size < sizeof(golden_hello) - 1; size++)
		CU_ASSERT_EQUAL(
		    hello_decode(slice_of(golden_hello, size), &out, &err),
		    STATUS_CORRUPT);
}

/* Its sender must be named in the refusal, whatever follows the names. */
static void
a_release_that_is_too_old_is_read_up_to_the_names(void)
{
	struct hello hello = sample_hello();
	struct buffer body = {0};
	struct hello out;
	struct error err;

	snprintf(hello.software, sizeof(hello.software), "0.6.0");
	hello_encode(&hello, &body);
	body.end = body.start + hello_required_size(&hello) + 1;
	ASSERT_OK(hello_decode(buffer_slice(&body), &out, &err), &err);
	CU_ASSERT_STRING_EQUAL(out.name, "n1");
	CU_ASSERT_STRING_EQUAL(out.software, "0.6.0");
	CU_ASSERT_EQUAL(hello_features(&out), 0);
	CU_ASSERT_EQUAL(hello_drain_bytes(&out), UINT64_MAX);
	buffer_deinit(&body);
}

static void
each_release_has_its_features(void)
{
	static const struct {
		const char *name;
		uint32_t features;
		bool is_too_old;
	} releases[] = {{"0.1.0", 0, true}, {"0.4.0", 0, true},
	    {"0.6.12", 0, true}, {"0.7.0", 65535, false},
	    {KVSTORE_VERSION, FEATURES_KNOWN, false},
	    {"0.10.0", FEATURES_KNOWN, false},
	    {"99.0.0", FEATURES_KNOWN, false}};

	for (size_t i = 0; i < SUITE_COUNT(releases); i++) {
		CU_ASSERT_EQUAL(hello_release_features(releases[i].name),
		    releases[i].features);
		CU_ASSERT_EQUAL(version_is_too_old(releases[i].name),
		    releases[i].is_too_old);
	}
	CU_ASSERT_FALSE(version_is_too_old(""));
}

/* The fields that are sent only with a known load. */
static const char golden_load[] = "\6\0\0\0h:2112"
				  "\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0"
				  "\3\0\0\0\0\0\0\0\4\0\0\0\0\0\0\0"
				  "\5\0\0\0\0\0\0\0"
				  "\1\0\0\0\0\0\0\0"
				  "\7\0\0\0\0\0\0\0\11\0\0\0\0\0\0\0"
				  "\3\0\0\0h:1\3\0\0\0h:2\1\0\0\0\0\0\0\0"
				  "\12\0\0\0\7\0\0\0\1\0\0\0\13\0\0\0\0\0\0\0";

static void
encode_with_load(struct buffer *body)
{
	struct hello hello = sample_hello();

	hello_set_client_addresses(&hello, "h:7000", NULL, NULL, "h:2112");
	hello.load = (struct client_load){true, {1, 2, 3, 4, 5}};
	hello.reports_replica = true;
	hello.limits = (struct limit_digests){7, 9};
	hello_set_shard_addresses(&hello, "h:1", "h:2");
	hello.has_shards_enabled = true;
	hello.leader_priority = 10;
	hello.store_lag_ms = 7;
	server_set_add(&hello.superseded, 11);
	hello_encode(&hello, body);
}

static void
a_known_load_adds_the_last_fields(void)
{
	const size_t size = sizeof(golden_load) - 1;
	struct buffer body = {0};
	struct hello out;
	struct error err;

	encode_with_load(&body);
	CU_ASSERT_EQUAL(
	    memcmp(body.data + body.end - size, golden_load, size), 0);
	/* A later release may append fields. */
	buffer_append_slice(&body, slice_of_string("and more"));
	ASSERT_OK(hello_decode(buffer_slice(&body), &out, &err), &err);
	CU_ASSERT_STRING_EQUAL(out.status_address, "h:2112");
	CU_ASSERT_TRUE(out.load.is_known);
	CU_ASSERT_EQUAL(out.load.figures[LOAD_CONNECTIONS], 5);
	CU_ASSERT_TRUE(out.reports_replica);
	CU_ASSERT_EQUAL(out.limits.configured, 7);
	CU_ASSERT_EQUAL(out.limits.effective, 9);
	CU_ASSERT_STRING_EQUAL(out.tcp_address, "h:1");
	CU_ASSERT_STRING_EQUAL(out.http_address, "h:2");
	CU_ASSERT_TRUE(out.has_shards_enabled);
	CU_ASSERT_EQUAL(out.leader_priority, 10);
	CU_ASSERT_EQUAL(out.store_lag_ms, 7);
	CU_ASSERT_TRUE(server_set_has(&out.superseded, 11));
	buffer_deinit(&body);
}

/* Drops a group of fields from the end. Half a group is refused. */
static struct hello
decode_without(struct buffer *body, size_t bytes)
{
	struct hello out;
	struct error err;

	body->end--;
	CU_ASSERT_EQUAL(
	    hello_decode(buffer_slice(body), &out, &err), STATUS_CORRUPT);
	body->end -= bytes - 1;
	ASSERT_OK(hello_decode(buffer_slice(body), &out, &err), &err);
	return out;
}

static void
the_previous_release_omits_empty_fields_at_the_end(void)
{
	struct buffer body = {0};
	struct hello out;

	encode_with_load(&body);
	out = decode_without(&body, 20);
	CU_ASSERT_EQUAL(out.leader_priority, 0);
	CU_ASSERT_EQUAL(out.superseded.count, 0);
	CU_ASSERT_TRUE(out.has_shards_enabled);
	out = decode_without(&body, 22);
	CU_ASSERT_STRING_EQUAL(out.tcp_address, "");
	CU_ASSERT_FALSE(out.has_shards_enabled);
	CU_ASSERT_EQUAL(out.limits.effective, 9);
	out = decode_without(&body, 16);
	CU_ASSERT_EQUAL(out.limits.configured, 0);
	CU_ASSERT_TRUE(out.reports_replica);
	out = decode_without(&body, 8);
	CU_ASSERT_FALSE(out.reports_replica);
	CU_ASSERT_TRUE(out.load.is_known);
	out = decode_without(&body, 50);
	CU_ASSERT_STRING_EQUAL(out.status_address, "");
	CU_ASSERT_FALSE(out.load.is_known);
	(void)decode_without(&body, 8);
	out = decode_without(
	    &body, buffer_size(&body) - (sizeof(golden_hello) - 1));
	CU_ASSERT_EQUAL(hello_drain_bytes(&out), 4);
	buffer_deinit(&body);
}

static void
limits_differ_only_by_the_configuration(void)
{
	const struct hello other = {.limits = {7, 9}};
	struct hello hello = other;

	CU_ASSERT_FALSE(hello_limits_differ(&hello, &other));
	/* One of the nodes has not applied a stored limit yet. */
	hello.limits = (struct limit_digests){7, 11};
	CU_ASSERT_FALSE(hello_limits_differ(&hello, &other));
	/* A stored limit overrides the difference. */
	hello.limits = (struct limit_digests){5, 9};
	CU_ASSERT_FALSE(hello_limits_differ(&hello, &other));
	hello.limits = (struct limit_digests){5, 11};
	CU_ASSERT_TRUE(hello_limits_differ(&hello, &other));
	/* The limits are not known yet. */
	hello.limits = (struct limit_digests){0};
	CU_ASSERT_FALSE(hello_limits_differ(&hello, &other));
}

static void
sentinel_addresses_follow_the_later_features(void)
{
	static const char tail[] = "\7\0\0\0h:26379\6\0\0\0h:9090";
	struct hello hello = sample_hello();
	struct buffer body = {0};
	struct hello out;
	struct error err;

	hello_set_client_addresses(&hello, "h:7000", "h:26379", "h:9090", NULL);
	hello_encode(&hello, &body);
	CU_ASSERT_TRUE(slice_starts_with(buffer_slice(&body),
	    slice_of(golden_hello, sizeof(golden_hello) - 1)));
	CU_ASSERT_EQUAL(memcmp(body.data + body.end - (sizeof(tail) - 1), tail,
			    sizeof(tail) - 1),
	    0);
	ASSERT_OK(hello_decode(buffer_slice(&body), &out, &err), &err);
	CU_ASSERT_STRING_EQUAL(out.sentinel_address, "h:26379");
	CU_ASSERT_STRING_EQUAL(out.master_address, "h:9090");
	ASSERT_OK(hello_decode(slice_of(golden_hello, sizeof(golden_hello) - 1),
		      &out, &err),
	    &err);
	CU_ASSERT_STRING_EQUAL(out.sentinel_address, "");
	CU_ASSERT_STRING_EQUAL(out.master_address, "");
	buffer_deinit(&body);
}

static void
later_features_are_announced_one_by_one(void)
{
	const uint32_t features = FEATURES_NUMBERED | 1u << 29 | 1u << 31;
	const struct server_set supporters = {2, {8, 9}};
	struct hello hello = sample_hello();
	struct buffer body = {0};
	struct hello out;
	struct error err;

	hello_set_features(&hello, features);
	hello_encode(&hello, &body);
	ASSERT_OK(hello_decode(buffer_slice(&body), &out, &err), &err);
	CU_ASSERT_EQUAL(hello_features(&out), features);
	CU_ASSERT_EQUAL(out.batch_version, 5);

	/* A later release sends a set of servers for each of its features. */
	body.end = body.start + sizeof(golden_hello) - 1 + sizeof(features);
	u32_append(&body, 28);
	for (int i = 0; i < 28; i++)
		server_set_encode(&supporters, &body);
	ASSERT_OK(hello_decode(buffer_slice(&body), &out, &err), &err);
	CU_ASSERT_EQUAL(hello_features(&out), features);
	CU_ASSERT_TRUE(server_set_has(&out.takers[3], 7));
	body.end--;
	CU_ASSERT_EQUAL(
	    hello_decode(buffer_slice(&body), &out, &err), STATUS_CORRUPT);
	buffer_deinit(&body);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(hello_is_as_agreed),
	    SUITE_CASE(a_truncated_hello_is_refused),
	    SUITE_CASE(a_release_that_is_too_old_is_read_up_to_the_names),
	    SUITE_CASE(each_release_has_its_features),
	    SUITE_CASE(later_features_are_announced_one_by_one),
	    SUITE_CASE(sentinel_addresses_follow_the_later_features),
	    SUITE_CASE(a_known_load_adds_the_last_fields),
	    SUITE_CASE(the_previous_release_omits_empty_fields_at_the_end),
	    SUITE_CASE(limits_differ_only_by_the_configuration),
	};

	return suite_run("hello", cases, SUITE_COUNT(cases), argc, argv);
}
