/*
 * cluster - three nodes in one process, over real connections and on real
 * disks, whoever applies what they hand out, and those who hand in, for tests.
 *
 * Each entry has an id. What a node hands out is checked against what the
 * first one handed out at that index.
 *
 * The timeouts for a silent member are stretched unless a test asks for them,
 * so a busy machine causes no election (common/base/failure_timeout.h).
 */
#ifndef TESTS_SUPPORT_CLUSTER_CLUSTER_H
#define TESTS_SUPPORT_CLUSTER_CLUSTER_H

#include "common/base/rng.h"
#include "common/loop/loop.h"
#include "replicator/node/replicator.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"
#include "tests/support/transport/lossy_transport.h"

#define WAITING_BYTES_MAX ((size_t)32 << 20) /* for a member's disk */
#define MEMBERS 3
#define INDEX_MAX 100000
#define ENTRIES_MAX 20000
#define LONG_MS 600000

/* So many times as long is each timeout, and what is to outlast one. */
#if defined(__SANITIZE_THREAD__)
#define SLOWNESS 5
#else
#define SLOWNESS 1
#endif

struct cluster;

struct member {
	struct cluster *cluster;
	size_t number;
	char name[2];
	char address[32];
	const char *link; /* by which others reach that; NULL: they need none */
	char directory[PATH_BYTES_MAX];
	char list[200]; /* of the others */
	struct file_system *fs; /* borrowed */
	struct replicator *replicator; /* NULL: down */
	struct lossy_transport network;
	uint64_t applied; /* as whoever applies keeps it */
	uint64_t adopted; /* up to there it came from another member */
	unsigned skips; /* times that it did */
	struct error failure;
	unsigned roles; /* times it was told */
};

/* One that was handed in. */
struct handed_in {
	struct submission submission;
	struct cluster *cluster;
	uint64_t id;
	uint8_t *data; /* NULL: answered */
	enum status status;
	uint64_t index;
};

/* One that asked up to where it must see. */
struct reader {
	struct read_request request;
	struct cluster *cluster;
	uint64_t acknowledged; /* the greatest index, when it began */
	bool is_answered;
	enum status status;
	uint64_t index;
};

struct cluster {
	struct loop *loop;
	struct scratch scratch;
	struct rng rng;
	unsigned submit_timeout_ms;
	unsigned election_ms;
	unsigned loss_percent;
	size_t held_bytes_max;
	uint64_t segment_bytes;
	uint64_t log_bytes_min; /* all is kept, unless a test sets both */
	uint64_t log_bytes_max;
	struct member members[MEMBERS];
	uint64_t history[INDEX_MAX]; /* by index: id of the entry; 0: none */
	uint64_t history_last;
	struct handed_in entries[ENTRIES_MAX];
	size_t entry_count;
	size_t answered;
	uint64_t acknowledged; /* the greatest index so far */
	struct reader readers[ENTRIES_MAX];
	size_t reader_count;
	size_t readers_answered;
	/* What a wait is for: */
	struct member *awaited;
	const char *awaited_text;
};

/* Three nodes, down; what is set in it holds for those started later. */
struct cluster *cluster_create(void);

/* Starts all, until they follow one; and both together. */
void cluster_form(struct cluster *cluster);
struct cluster *cluster_start(void);

/* Each node has another port, once started. The lists stay as they are. */
void cluster_move(struct cluster *cluster);

/* Stops all; each entry was answered once. */
void cluster_close(struct cluster *cluster);

uint64_t cluster_below(struct cluster *cluster, uint64_t limit);

/* A node, in its folder, from what was applied on. */
enum status member_open(struct member *member, struct error *err) MUST_CHECK;
void member_start(struct member *member);
void member_stop(struct member *member);
struct replicator_status member_status(const struct member *member);

/* Removes all that is in a folder. */
void folder_wipe(const char *path);

/* Turns the loop until `is_done` of the cluster; it must come. */
void cluster_await(struct cluster *cluster, bool (*is_done)(void *context));
bool cluster_has_applied(void *cluster); /* all that run, all there is */
bool cluster_is_answered(void *cluster); /* each entry */

/* Whether the timeouts for a silent member have their real length. */
void cluster_detect_silence(bool is_detecting);

/* Like cluster_await(), and the members detect silence until it returns. */
void
cluster_await_failover(struct cluster *cluster, bool (*is_done)(void *context));

/* The one that leads in the latest term; NULL: nobody. */
struct member *cluster_leader(struct cluster *cluster);

/* Until all that run follow one. */
struct member *cluster_await_leader(struct cluster *cluster);

/* Hands in an entry of `size` bytes besides its head. */
struct handed_in *member_submit(struct member *member, size_t size);
void member_submit_many(struct member *member, size_t count);
void cluster_on_answer(void *context, enum status status, uint64_t index);

/* Proposes some together, which are answered at once if they are refused. */
void
member_propose(struct member *member, struct handed_in *entries, size_t count);

/* Asks; an index is never before what was acknowledged before. */
struct reader *member_read(struct member *member);

/*
 * What was acknowledged was handed out where it was said to be, what was
 * refused nowhere. Returns how many were acknowledged.
 */
size_t cluster_check(struct cluster *cluster);

/*
 * Hands in so many entries, again where one was not acknowledged, until all
 * were; then waits until all have applied them, and checks.
 */
void cluster_commit(struct cluster *cluster, size_t count);

/* The same with entries of a given size, without the wait. */
void cluster_commit_size(struct cluster *cluster, size_t count, size_t size);

/*
 * Cuts the connections of a node (NULL: all) in both directions, or mends
 * them. Nodes that are down have none.
 */
void cluster_cut(struct cluster *cluster, struct member *member, bool is_cut);

#endif
