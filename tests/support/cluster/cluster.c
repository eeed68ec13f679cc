#include "tests/support/cluster/cluster.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/failure_timeout.h"
#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "tests/support/transport/node.h"

#define DATA_BYTES_MAX 16384
#define ELECTION_MS (1000 * SLOWNESS)
#define HEARTBEAT_MS (50 * SLOWNESS)
#define PATIENCE_MS (120000 * SLOWNESS)
#define TIMEOUT_STRETCH 48

/* The product's hook has no context, and a test has one cluster at a time. */
static bool is_detecting_silence;

unsigned
failure_timeout_hook(enum silence kind)
{
	return is_detecting_silence ? 1 : TIMEOUT_STRETCH;
}

void
cluster_detect_silence(bool is_detecting)
{
	is_detecting_silence = is_detecting;
}

uint64_t
cluster_below(struct cluster *cluster, uint64_t limit)
{
	return rng_below(&cluster->rng, limit);
}

/* What a node tells */

static void
apply(struct member *member, const struct committed *committed)
{
	struct cluster *cluster = member->cluster;
	uint64_t id = 0;

	CU_ASSERT_TRUE_FATAL(committed->index > member->applied);
	CU_ASSERT_TRUE_FATAL(committed->index < INDEX_MAX);
	if (committed->has_commands) {
		struct slice data = committed->commands;

		CU_ASSERT_TRUE_FATAL(data.size >= 16);
		id = u64_load(data.data);
		CU_ASSERT_EQUAL_FATAL(u64_load(data.data + 8),
		    checksum64(slice_of(data.data + 16, data.size - 16), id));
	}
	/* Those that are skipped, and this one if it is new. */
	for (uint64_t at = member->applied + 1; at <= committed->index; at++) {
		uint64_t here = at == committed->index ? id : 0;

		if (at > cluster->history_last) {
			cluster->history[at] = here;
			cluster->history_last = at;
		}
		CU_ASSERT_EQUAL_FATAL(cluster->history[at], here);
	}
	member->applied = committed->index;
}

static void
on_change(void *context, enum replicator_change change)
{
	struct member *member = context;
	struct committed committed;

	switch (change) {
	case REPLICATOR_COMMITTED:
		while (replicator_next(member->replicator, &committed))
			apply(member, &committed);
		replicator_note_durable(member->replicator, member->applied);
		break;
	case REPLICATOR_QUORUM:
		/* All of them are asked for: this one has it too. */
		CU_ASSERT_TRUE(member_status(member).quorum_index <=
		    member_status(member).last_index);
		break;
	case REPLICATOR_ROLE:
		member->roles++;
		break;
	}
}

/* Each entry is handed to the one that leads. */
static void
on_message(
    void *context, uint64_t from, enum envelope_kind kind, struct slice body)
{
	CU_FAIL("nobody forwards or asks for more");
}

/* It gets what the one that has applied most has. */
static void
on_behind(void *context, uint64_t index)
{
	struct member *member = context;
	uint64_t most = 0;

	for (size_t i = 0; i < MEMBERS; i++) {
		if (member->cluster->members[i].applied > most)
			most = member->cluster->members[i].applied;
	}
	CU_ASSERT_TRUE_FATAL(index > member->applied && index <= most);
	member->applied = member->adopted = most;
	member->skips++;
	replicator_skip(member->replicator, most);
}

static void
on_failure(void *context, const struct error *err)
{
	struct member *member = context;

	fprintf(stderr, "%s: %s\n", member->name, err->text);
	member->failure = *err;
}

static struct transport_filter *
make_network(struct member *member)
{
	struct lossy_transport_options options = {
	    .seed = rng_next(&member->cluster->rng),
	    .loss_percent = member->cluster->loss_percent,
	    .double_percent = member->cluster->loss_percent,
	    .delay_max_ms = member->cluster->loss_percent,
	};

	return lossy_transport_init(
	    &member->network, member->cluster->loop, &options);
}

/* A node */

enum status
member_open(struct member *member, struct error *err)
{
	struct peers peers = {.count = 0};
	struct replicator_options options = {
	    .fs = member->fs,
	    .clock = &clock_system,
	    .directory = member->directory,
	    .name = member->name,
	    .peers = &peers,
	    .listen = member->address,
	    .address = member->link != NULL ? member->link : member->address,
	    .settings = {member->cluster->election_ms, HEARTBEAT_MS, MEMBERS},
	    .applied_index = member->applied,
	    .adopted_index = member->adopted,
	    .segment_bytes = member->cluster->segment_bytes,
	    .spares_max = 1,
	    .log_bytes_min = member->cluster->log_bytes_min,
	    .log_bytes_max = member->cluster->log_bytes_max,
	    .held_bytes_max = member->cluster->held_bytes_max,
	    .pending_bytes_max = (size_t)64 << 20,
	    .waiting_bytes_max = WAITING_BYTES_MAX,
	    .submit_timeout_ms = member->cluster->submit_timeout_ms,
	    .read_timeout_ms = member->cluster->submit_timeout_ms,
	    .handlers = {on_change, on_message, on_behind, on_failure, member},
	    .filter = make_network(member),
	};

	if (member->list[0] != '\0')
		ASSERT_OK(
		    peers_parse(member->list, member->name, &peers, err), err);
	return replicator_create(
	    member->cluster->loop, &options, &member->replicator, err);
}

void
member_start(struct member *member)
{
	struct error err;

	ASSERT_OK(member_open(member, &err), &err);
}

void
member_stop(struct member *member)
{
	replicator_close(member->replicator);
	member->replicator = NULL;
	CU_ASSERT_EQUAL(member->failure.code, STATUS_OK);
}

static enum status
wipe_one(void *context, const char *name, struct error *err)
{
	char path[PATH_BYTES_MAX];

	path_join(path, context, name);
	if (unlink(path) != 0) {
		folder_wipe(path);
		rmdir(path);
	}
	return STATUS_OK;
}

void
folder_wipe(const char *path)
{
	struct error err;

	ASSERT_OK(directory_list(path, wipe_one, (void *)(uintptr_t)path, &err),
	    &err);
}

struct replicator_status
member_status(const struct member *member)
{
	struct replicator_status status;

	replicator_status(member->replicator, &status);
	return status;
}

/* An address that nobody else uses: of this process alone. */
static void
pick_address(struct member *member)
{
	struct sockaddr_in address = {.sin_family = AF_INET};
	socklen_t size = sizeof(address);
	uint32_t host = (uint32_t)getpid() & 0xffff;
	char text[INET_ADDRSTRLEN];
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	CU_ASSERT_TRUE_FATAL(fd >= 0);
	host = 0x7f000000 | (host << 8) | (uint32_t)(member->number + 1);
	address.sin_addr.s_addr = htonl(host);
	CU_ASSERT_EQUAL_FATAL(
	    bind(fd, (struct sockaddr *)&address, sizeof(address)), 0);
	CU_ASSERT_EQUAL_FATAL(
	    getsockname(fd, (struct sockaddr *)&address, &size), 0);
	close(fd);
	inet_ntop(AF_INET, &address.sin_addr, text, sizeof(text));
	snprintf(member->address, sizeof(member->address), "%s:%u", text,
	    ntohs(address.sin_port));
}

static void
set_list(struct member *member)
{
	struct cluster *cluster = member->cluster;
	const struct member *one =
	    &cluster->members[(member->number + 1) % MEMBERS];
	const struct member *two =
	    &cluster->members[(member->number + 2) % MEMBERS];

	snprintf(member->list, sizeof(member->list), "%s=%s,%s=%s", one->name,
	    one->address, two->name, two->address);
}

void
cluster_move(struct cluster *cluster)
{
	for (size_t i = 0; i < MEMBERS; i++)
		pick_address(&cluster->members[i]);
}

struct cluster *
cluster_create(void)
{
	struct cluster *cluster = mem_new(sizeof(*cluster));
	struct error err;

	cluster_detect_silence(false);
	cluster->rng = rng_seeded(suite_seed());
	cluster->loop = loop_create();
	cluster->submit_timeout_ms = LONG_MS;
	cluster->election_ms = ELECTION_MS;
	cluster->held_bytes_max = (size_t)1 << 20;
	cluster->segment_bytes = (uint64_t)1 << 20;
	cluster->log_bytes_min = cluster->log_bytes_max = (uint64_t)1 << 40;
	scratch_init(&cluster->scratch);
	for (size_t i = 0; i < MEMBERS; i++) {
		struct member *member = &cluster->members[i];

		member->cluster = cluster;
		member->number = i;
		member->fs = file_system_real();
		member->name[0] = (char)('a' + i);
		path_join(
		    member->directory, cluster->scratch.path, member->name);
		ASSERT_OK(directory_create(file_system_real(),
			      member->directory, 0750, &err),
		    &err);
		pick_address(member);
	}
	for (size_t i = 0; i < MEMBERS; i++)
		set_list(&cluster->members[i]);
	return cluster;
}

void
cluster_close(struct cluster *cluster)
{
	for (size_t i = 0; i < MEMBERS; i++)
		member_stop(&cluster->members[i]);
	CU_ASSERT_TRUE(cluster_is_answered(cluster));
	for (size_t i = 0; i < cluster->entry_count; i++)
		CU_ASSERT_PTR_NULL(cluster->entries[i].data);
	loop_close(cluster->loop);
	scratch_deinit(&cluster->scratch);
	mem_free(cluster);
}

/* Waiting */

void
cluster_await(struct cluster *cluster, bool (*is_done)(void *context))
{
	CU_ASSERT_TRUE_FATAL(
	    node_loop_await(cluster->loop, is_done, cluster, PATIENCE_MS));
}

void
cluster_await_failover(struct cluster *cluster, bool (*is_done)(void *context))
{
	cluster_detect_silence(true);
	cluster_await(cluster, is_done);
	cluster_detect_silence(false);
}

/* The one that leads and that every node which runs knows; NULL: none. */
struct member *
cluster_leader(struct cluster *cluster)
{
	struct member *leader = NULL;
	uint64_t term = 0;

	for (size_t i = 0; i < MEMBERS; i++) {
		struct member *member = &cluster->members[i];

		if (member->replicator == NULL)
			continue;
		if (member_status(member).role == REPLICATOR_LEADER &&
		    member_status(member).term > term) {
			leader = member;
			term = member_status(member).term;
		}
	}
	return leader;
}

static bool
all_follow(void *context)
{
	struct cluster *cluster = context;
	const struct member *leader = cluster_leader(cluster);

	for (size_t i = 0; leader != NULL && i < MEMBERS; i++) {
		const struct member *member = &cluster->members[i];

		if (member->replicator != NULL &&
		    (member_status(member).leader != member_status(leader).id ||
			member_status(member).term !=
			    member_status(leader).term))
			return false;
	}
	return leader != NULL;
}

bool
cluster_has_applied(void *context)
{
	struct cluster *cluster = context;
	const struct member *leader = cluster_leader(cluster);
	uint64_t last = leader == NULL ? 0 : member_status(leader).last_index;

	for (size_t i = 0; leader != NULL && i < MEMBERS; i++) {
		const struct member *member = &cluster->members[i];

		if (member->replicator != NULL && member->applied < last)
			return false;
	}
	return leader != NULL && last > 1;
}

bool
cluster_is_answered(void *context)
{
	struct cluster *cluster = context;

	return cluster->answered == cluster->entry_count &&
	    cluster->readers_answered == cluster->reader_count;
}

struct member *
cluster_await_leader(struct cluster *cluster)
{
	struct member *leader;

	/* The turn in which it was found may have ended it. */
	do {
		cluster_await(cluster, all_follow);
		leader = cluster_leader(cluster);
	} while (leader == NULL);
	return leader;
}

/* Entries */

void
cluster_on_answer(void *context, enum status status, uint64_t index)
{
	struct handed_in *entry = context;

	CU_ASSERT_PTR_NOT_NULL_FATAL(entry->data);
	mem_free(entry->data);
	entry->data = NULL;
	entry->status = status;
	entry->index = index;
	entry->cluster->answered++;
	if (status == STATUS_OK && index > entry->cluster->acknowledged)
		entry->cluster->acknowledged = index;
}

void
member_propose(struct member *member, struct handed_in *entries, size_t count)
{
	struct submission *submissions[REPLICATOR_PROPOSE_MAX];
	enum status status;

	CU_ASSERT_TRUE_FATAL(count <= REPLICATOR_PROPOSE_MAX);
	for (size_t i = 0; i < count; i++)
		submissions[i] = &entries[i].submission;
	status = replicator_propose(member->replicator, submissions, count);
	for (size_t i = 0; i < count; i++) {
		/* Never answered before that has returned. */
		CU_ASSERT_PTR_NOT_NULL(entries[i].data);
		if (status != STATUS_OK)
			cluster_on_answer(&entries[i], status, 0);
	}
}

static struct handed_in *
fill_entry(struct cluster *cluster, size_t size)
{
	struct handed_in *entry = &cluster->entries[cluster->entry_count++];

	CU_ASSERT_TRUE_FATAL(cluster->entry_count <= ENTRIES_MAX);
	entry->cluster = cluster;
	entry->id = cluster->entry_count;
	entry->data = mem_new(16 + size);
	for (size_t i = 0; i < size; i++)
		entry->data[16 + i] = (uint8_t)rng_next(&cluster->rng);
	u64_store(entry->data, entry->id);
	u64_store(entry->data + 8,
	    checksum64(slice_of(entry->data + 16, size), entry->id));
	entry->submission = (struct submission){
	    .entry = slice_of(entry->data, 16 + size),
	    .on_done = cluster_on_answer,
	    .context = entry,
	};
	return entry;
}

struct handed_in *
member_submit(struct member *member, size_t size)
{
	struct handed_in *entry = fill_entry(member->cluster, size);

	member_propose(member, entry, 1);
	return entry;
}

void
member_submit_many(struct member *member, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		member_submit(member,
		    8 *
			(size_t)cluster_below(
			    member->cluster, DATA_BYTES_MAX / 8));
		if (cluster_below(member->cluster, 8) == 0)
			node_loop_pass(member->cluster->loop, 1);
	}
}

static void
on_index(void *context, enum status status, uint64_t index)
{
	struct reader *reader = context;

	CU_ASSERT_FALSE_FATAL(reader->is_answered);
	reader->is_answered = true;
	reader->status = status;
	reader->index = index;
	reader->cluster->readers_answered++;
	CU_ASSERT_TRUE(status == STATUS_OK ? index >= reader->acknowledged
					   : status == STATUS_UNAVAILABLE);
}

struct reader *
member_read(struct member *member)
{
	struct cluster *cluster = member->cluster;
	struct reader *reader = &cluster->readers[cluster->reader_count++];

	CU_ASSERT_TRUE_FATAL(cluster->reader_count <= ENTRIES_MAX);
	reader->cluster = cluster;
	reader->acknowledged = cluster->acknowledged;
	reader->request =
	    (struct read_request){.on_done = on_index, .context = reader};
	replicator_read(member->replicator, &reader->request);
	CU_ASSERT_FALSE(reader->is_answered);
	return reader;
}

/* What was acknowledged is where it was said to be, and only there. */
size_t
cluster_check(struct cluster *cluster)
{
	static uint64_t places[ENTRIES_MAX + 1];
	size_t acknowledged = 0;

	memset(places, 0, sizeof(places));
	for (uint64_t at = 1; at <= cluster->history_last; at++) {
		uint64_t id = cluster->history[at];

		CU_ASSERT_TRUE_FATAL(id <= cluster->entry_count);
		CU_ASSERT_TRUE(id == 0 || places[id] == 0);
		places[id] = at;
	}
	for (size_t i = 0; i < cluster->entry_count; i++) {
		const struct handed_in *entry = &cluster->entries[i];

		CU_ASSERT_PTR_NULL(entry->data);
		if (entry->status == STATUS_OK) {
			CU_ASSERT_EQUAL(places[entry->id], entry->index);
			acknowledged++;
		} else if (entry->status != STATUS_UNKNOWN) {
			CU_ASSERT_EQUAL(places[entry->id], 0);
		}
	}
	return acknowledged;
}

/* Those from `first` on that did not get there. */
static size_t
count_failed(const struct cluster *cluster, size_t first)
{
	size_t failed = 0;

	for (size_t i = first; i < cluster->entry_count; i++)
		failed += cluster->entries[i].status != STATUS_OK;
	return failed;
}

void
cluster_commit(struct cluster *cluster, size_t count)
{
	while (count > 0) {
		size_t first = cluster->entry_count;

		member_submit_many(cluster_await_leader(cluster), count);
		cluster_await(cluster, cluster_is_answered);
		/* Another may have begun to lead on a busy machine. */
		count = count_failed(cluster, first);
	}
	cluster_await(cluster, cluster_has_applied);
	cluster_check(cluster);
}

void
cluster_commit_size(struct cluster *cluster, size_t count, size_t size)
{
	while (count > 0) {
		size_t first = cluster->entry_count;
		struct member *leader = cluster_await_leader(cluster);

		for (size_t i = 0; i < count; i++)
			(void)fill_entry(cluster, size);
		/* To fill them takes long: what has come meanwhile is first. */
		node_loop_pass(cluster->loop, 1);
		member_propose(leader, &cluster->entries[first], count);
		cluster_await(cluster, cluster_is_answered);
		count = count_failed(cluster, first);
	}
}

void
cluster_form(struct cluster *cluster)
{
	for (size_t i = 0; i < MEMBERS; i++)
		member_start(&cluster->members[i]);
	cluster_await_leader(cluster);
}

struct cluster *
cluster_start(void)
{
	struct cluster *cluster = cluster_create();

	cluster_form(cluster);
	return cluster;
}

void
cluster_cut(struct cluster *cluster, struct member *member, bool is_cut)
{
	for (size_t i = 0; i < MEMBERS; i++) {
		struct member *from = &cluster->members[i];

		for (size_t j = 0; j + 1 < MEMBERS; j++) {
			size_t to = (i + 1 + j) % MEMBERS;

			/* They are listed in this order: see set_list(). */
			if (from->replicator != NULL &&
			    (member == NULL || i == member->number ||
				to == member->number))
				from->network.is_cut[j] = is_cut;
		}
	}
}
