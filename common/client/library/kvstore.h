/*
 * kvstore.h - the C client of kvstore. Link with -lkvstore.
 *
 *     struct kvstore *store = kvstore_open("localhost:9090");
 *     struct kvstore_bytes value;
 *
 *     if (kvstore_put(store, kvstore_text("k"), kvstore_text("v"), 0) ||
 *         kvstore_get(store, kvstore_text("k"), &value))
 *             fprintf(stderr, "%s\n", kvstore_error(store));
 *     else
 *             printf("%s\n", value.data);
 *     kvstore_close(store);
 *
 * Connection  Opened by the first call, and reopened if it was lost. A call
 *             that was not applied because its node is unreachable is retried
 *             until the timeout, on the next endpoint if there are several.
 * Shards      The endpoints may be those of any shards. A call goes to the
 *             shard of its keys, over a connection that is kept. The keys of a
 *             commit must be on one shard, and a scan, range deletion or watch
 *             needs a prefix with a whole {tag}, or kvstore_set_local().
 *             Otherwise the call fails with KVSTORE_CROSS_SLOT.
 * Failure     KVSTORE_UNKNOWN: a write may or may not have been applied. After
 *             any other failure, including those that later releases add, it
 *             was not applied. Running out of memory aborts the program.
 * Ownership   Arguments are copied. Bytes that a call returns are valid until
 *             the next call with the same store, cursor or batch.
 * Threads     A store, with its cursors and watchers, belongs to one thread at
 *             a time, and so does a batch. Separate stores are independent. A
 *             child of fork() must open its own.
 * Stability   Later releases only add: functions, enum values, and members at
 *             the end of struct kvstore_result and kvstore_event, which only
 *             the library allocates.
 */
#ifndef KVSTORE_H
#define KVSTORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#ifdef __cplusplus
extern "C" {
#endif

struct kvstore;
struct kvstore_batch;
struct kvstore_cursor;
struct kvstore_watcher;

/* The statuses of the binary protocol, by its numbers, and UNKNOWN. */
enum kvstore_status {
	KVSTORE_OK = 0,
	KVSTORE_NOT_FOUND = 1,
	KVSTORE_CONDITION_FAILED = 2,
	KVSTORE_NOT_INTEGER = 3, /* an increment of another value */
	KVSTORE_OVERFLOW = 4, /* an increment beyond 64 bits */
	KVSTORE_INVALID = 5, /* an argument or a setting */
	KVSTORE_UNKNOWN_OPCODE = 6, /* the node's release is too old for it */
	KVSTORE_PROTOCOL_VERSION = 7, /* the same */
	KVSTORE_KEY_SIZE = 8, /* 1 to 65,535 bytes */
	KVSTORE_VALUE_SIZE = 9, /* up to 16 MiB */
	KVSTORE_TOO_LARGE = 10, /* a batch: 65,536 requests, 64 MiB */
	KVSTORE_BUSY = 11, /* try again after retry_after_ms */
	KVSTORE_UNAVAILABLE = 12, /* no node answers, or no majority */
	KVSTORE_NO_SPACE = 13,
	KVSTORE_FORBIDDEN = 14, /* not logged in, or not allowed */
	KVSTORE_INTERNAL = 15, /* the node's log says more */
	KVSTORE_MOVED = 17, /* the shards keep redirecting to each other */
	KVSTORE_CROSS_SLOT = 18, /* the keys may be on several shards */
	KVSTORE_UNKNOWN = 256 /* whether the write was applied */
};

/* Keys and values are arbitrary bytes. Returned bytes are followed by a NUL. */
struct kvstore_bytes {
	const char *data;
	size_t size;
};

static inline struct kvstore_bytes
kvstore_data(const void *data, size_t size)
{
	struct kvstore_bytes bytes = {(const char *)data, size};

	return bytes;
}

/* Of a string, which ends with a NUL. */
static inline struct kvstore_bytes
kvstore_text(const char *text)
{
	return kvstore_data(text, text != NULL ? strlen(text) : 0);
}

/* -- The store and its settings, which hold from the next connection on. -- */

/*
 * `endpoints` is "host:port", "host" for port 9090, the path of a UNIX socket,
 * or a comma-separated list of these; NULL means this host. Never fails: use
 * kvstore_ping() to check that a node answers.
 */
struct kvstore *kvstore_open(const char *endpoints);

/* Here and below, NULL is allowed for what is closed. */
void kvstore_close(struct kvstore *store);

/* Logs in with a password; or with a token, where `user` is NULL. */
void
kvstore_set_user(struct kvstore *store, const char *user, const char *secret);

/*
 * Enables TLS. The arguments are paths of PEM files, and each may be NULL: the
 * CA that signed the node's certificate (NULL: the system's CAs), and a client
 * certificate to log in with, and its key.
 */
void kvstore_set_tls(struct kvstore *store, const char *authority,
    const char *certificate, const char *key);

/* For a whole call, with all that is repeated; 30,000 by default. */
void kvstore_set_timeout(struct kvstore *store, uint64_t timeout_ms);

/* Of all keys from the next call on; 0 by default. */
void kvstore_set_database(struct kvstore *store, unsigned database);

/*
 * Limits scans, range deletions and watches of database 0, from the next one
 * on, to the keys of the endpoints' own shard. All endpoints must then be nodes
 * of one shard. Off by default.
 */
void kvstore_set_local(struct kvstore *store, bool is_local);

/* The consistency of reads in a cluster; by default the node's setting. */
enum kvstore_consistency {
	KVSTORE_CONSISTENCY_DEFAULT = 0,
	KVSTORE_CONSISTENCY_LOCAL = 1, /* what the node has */
	KVSTORE_CONSISTENCY_LEASE = 2, /* the newest, as far as clocks run */
	KVSTORE_CONSISTENCY_QUORUM = 3 /* the newest */
};
void kvstore_set_consistency(
    struct kvstore *store, enum kvstore_consistency consistency);

/* -- Calls: each sends a request and waits for its reply. -- */

/* Whether a node answers and has let the user in. */
enum kvstore_status kvstore_ping(struct kvstore *store);

/* NOT_FOUND, and an empty value, if there is no such key. */
enum kvstore_status kvstore_get(struct kvstore *store, struct kvstore_bytes key,
    struct kvstore_bytes *value);

/* Gets a key's remaining TTL, 0 if it never expires; or returns NOT_FOUND. */
enum kvstore_status
kvstore_ttl(struct kvstore *store, struct kvstore_bytes key, uint64_t *ttl_ms);

/* `ttl_ms`: 0, it never expires; or KVSTORE_KEEP_TTL, as it was. */
#define KVSTORE_KEEP_TTL UINT64_MAX
enum kvstore_status kvstore_put(struct kvstore *store, struct kvstore_bytes key,
    struct kvstore_bytes value, uint64_t ttl_ms);

/* Returns OK even if the key did not exist: see the result's `affected`. */
enum kvstore_status
kvstore_delete(struct kvstore *store, struct kvstore_bytes key);

/*
 * The same, if a condition holds, else CONDITION_FAILED: the key is absent or
 * present, or is as it was when a result had this `sequence`.
 */
#define KVSTORE_IF_ABSENT 0
#define KVSTORE_IF_PRESENT UINT64_MAX
enum kvstore_status
kvstore_put_if(struct kvstore *store, struct kvstore_bytes key,
    struct kvstore_bytes value, uint64_t ttl_ms, uint64_t condition);
enum kvstore_status kvstore_delete_if(
    struct kvstore *store, struct kvstore_bytes key, uint64_t condition);

/* Adds to a decimal number, absent is 0. `sum` may be NULL. */
enum kvstore_status kvstore_increment(struct kvstore *store,
    struct kvstore_bytes key, int64_t delta, int64_t *sum);

/* The key expires `ttl_ms` from now, at least 1. Or NOT_FOUND. */
enum kvstore_status kvstore_expire(
    struct kvstore *store, struct kvstore_bytes key, uint64_t ttl_ms);

/*
 * The same under a condition of kvstore_put_if(), which renews a lock. Every
 * renewal is a write: the result's `sequence` is the condition for the next.
 */
enum kvstore_status kvstore_expire_if(struct kvstore *store,
    struct kvstore_bytes key, uint64_t ttl_ms, uint64_t condition);

/* The key never expires; OK also if there is none. */
enum kvstore_status
kvstore_persist(struct kvstore *store, struct kvstore_bytes key);

/*
 * Deletes the keys from `start` up to but excluding `end`. An empty bound means
 * unbounded. An empty prefix is INVALID.
 */
enum kvstore_status kvstore_delete_range(struct kvstore *store,
    struct kvstore_bytes start, struct kvstore_bytes end);
enum kvstore_status
kvstore_delete_prefix(struct kvstore *store, struct kvstore_bytes prefix);

/* -- What the last call did. -- */

struct kvstore_result {
	enum kvstore_status status;
	uint32_t retry_after_ms; /* BUSY, UNAVAILABLE; 0: not by itself */
	const char *error; /* for people; "" if there is none */
	struct kvstore_bytes value; /* of a get */
	uint64_t sequence; /* of the write, or of what was read; 0: absent */
	uint64_t ttl_ms; /* of a get; 0: it never expires */
	int64_t number; /* of an increment: the sum */
	size_t index; /* of a commit: which request is at fault */
	bool affected; /* of a write: it has changed something */
};

const struct kvstore_result *kvstore_last_result(const struct kvstore *store);

/* Its error. */
const char *kvstore_error(const struct kvstore *store);

/* -- Scans: keys in the order of their bytes. -- */

/*
 *     struct kvstore_cursor *cursor =
 *         kvstore_scan_prefix(store, kvstore_text("user:"));
 *
 *     while (kvstore_next(cursor, &key, &value))
 *             printf("%s: %s\n", key.data, value.data);
 *     if (kvstore_cursor_close(cursor) != KVSTORE_OK)
 *             fprintf(stderr, "%s\n", kvstore_error(store));
 *
 * The store may be used meanwhile. A key that is there all the while comes
 * exactly once. Bounds are those of kvstore_delete_range().
 */
struct kvstore_cursor *kvstore_scan(struct kvstore *store,
    struct kvstore_bytes start, struct kvstore_bytes end);
struct kvstore_cursor *
kvstore_scan_prefix(struct kvstore *store, struct kvstore_bytes prefix);

/* Has a cursor that was just made go from the last key to the first. */
void kvstore_cursor_reverse(struct kvstore_cursor *cursor);

/* False at the end and after a failure. With NULL for `value`, keys alone. */
bool kvstore_next(struct kvstore_cursor *cursor, struct kvstore_bytes *key,
    struct kvstore_bytes *value);

/* The sequence and the ttl of the entry that came last. */
const struct kvstore_result *
kvstore_cursor_result(const struct kvstore_cursor *cursor);

/* Why the scan failed, if it did. To be called before the store is closed. */
enum kvstore_status kvstore_cursor_close(struct kvstore_cursor *cursor);

/* -- Watching: what changes, in the order in which it does. -- */

/*
 *     struct kvstore_watcher *watcher =
 *         kvstore_watch(store, kvstore_text("user:"), NULL);
 *     const struct kvstore_event *event;
 *
 *     while (kvstore_watch_next(watcher, &event, 60000) == KVSTORE_OK)
 *             printf("%s: %s\n", event->cause, event->key.data);
 *     kvstore_watch_close(watcher);
 *
 * A watcher has its own connection, so the store can be used meanwhile. If the
 * connection is lost, or the node hangs or is cut off from its cluster, the
 * watcher resumes after the last event, at another endpoint if necessary.
 * A reported change is already visible to reads.
 */
enum kvstore_event_kind {
	/* Nothing has changed up to here: the first event, and now and then. */
	KVSTORE_EVENT_PLACE = 0,
	/* Changes were missed here: a client with a copy must reload it. */
	KVSTORE_EVENT_GAP = 1,
	KVSTORE_EVENT_PUT = 2, /* the key has a new value, or another ttl */
	KVSTORE_EVENT_DELETE = 3,
	/* The keys from `key` up to, without, `end`; an empty one: no bound. */
	KVSTORE_EVENT_DELETE_RANGE = 4,
	KVSTORE_EVENT_EXPIRED = 5, /* the ttl ran out: the key is gone */
	/* KVSTORE_WATCH_INITIAL: clear the copy; the keys follow as puts. */
	KVSTORE_EVENT_RESET = 6,
	KVSTORE_EVENT_SYNCED = 7 /* the copy is complete again */
};

struct kvstore_event {
	enum kvstore_event_kind kind;
	struct kvstore_bytes key;
	struct kvstore_bytes end; /* of a range */
	/* The value of a put. If it is omitted, fetch it with kvstore_get(). */
	struct kvstore_bytes value;
	bool has_value;
	uint64_t sequence; /* with the value: for kvstore_put_if() */
	uint64_t ttl_ms; /* of a put; 0: it never expires */
	const char *cause; /* the command that did it: "set", "del" */
	/*
	 * The cursor to pass to kvstore_watch() to resume after this event,
	 * also in another process. It is "" for all but the last event of a
	 * commit, so an interrupted commit is delivered again from its start.
	 */
	const char *place;
};

/*
 * Watches the keys that begin with `prefix`, or all keys if it is empty.
 * `after` is the `place` of an event, or NULL to get the changes from now on.
 * Never fails.
 */
struct kvstore_watcher *kvstore_watch(
    struct kvstore *store, struct kvstore_bytes prefix, const char *after);

enum kvstore_watch_flag {
	KVSTORE_WATCH_KEY = 1, /* only the key `prefix` itself */
	/* Without `after`, and instead of a gap, deliver the present keys. */
	KVSTORE_WATCH_INITIAL = 2
};

/* Like kvstore_watch(), with a sum of those flags. */
struct kvstore_watcher *kvstore_watch_with(struct kvstore *store,
    struct kvstore_bytes prefix, const char *after, unsigned flags);

/*
 * Waits for the next event, which is valid until the next call. Returns
 * NOT_FOUND if none arrived within `timeout_ms`, and UNAVAILABLE if no node was
 * current within the time set by kvstore_set_timeout(). After any failure,
 * the next call resumes after the last event.
 */
enum kvstore_status kvstore_watch_next(struct kvstore_watcher *watcher,
    const struct kvstore_event **event, uint64_t timeout_ms);

/* To be called before the store is closed. */
void kvstore_watch_close(struct kvstore_watcher *watcher);

/* -- Batches: many requests at once. -- */

struct kvstore_batch *kvstore_batch_create(void);
void kvstore_batch_close(struct kvstore_batch *batch);

/* Adds a request that does what the call of its name does. */
void kvstore_batch_get(struct kvstore_batch *batch, struct kvstore_bytes key);
void kvstore_batch_put(struct kvstore_batch *batch, struct kvstore_bytes key,
    struct kvstore_bytes value, uint64_t ttl_ms);
void
kvstore_batch_delete(struct kvstore_batch *batch, struct kvstore_bytes key);
void kvstore_batch_increment(
    struct kvstore_batch *batch, struct kvstore_bytes key, int64_t delta);
void kvstore_batch_expire(
    struct kvstore_batch *batch, struct kvstore_bytes key, uint64_t ttl_ms);
void
kvstore_batch_persist(struct kvstore_batch *batch, struct kvstore_bytes key);
void kvstore_batch_delete_range(struct kvstore_batch *batch,
    struct kvstore_bytes start, struct kvstore_bytes end);

/* A condition, as kvstore_put_if() has it: without it nothing is committed. */
void kvstore_batch_check(
    struct kvstore_batch *batch, struct kvstore_bytes key, uint64_t condition);

/*
 * Applies all requests together or none, each on top of the ones before it.
 * Gets see what is committed with them; their results have no sequence and ttl.
 */
enum kvstore_status
kvstore_commit(struct kvstore *store, struct kvstore_batch *batch);

/*
 * Pipelines them: each is for itself, in their order, and none waits for the
 * reply to another. Returns the first failure but NOT_FOUND. Once the first
 * request was sent, only redirected ones are repeated. Requests for different
 * shards may be applied in any order.
 */
enum kvstore_status
kvstore_pipeline(struct kvstore *store, struct kvstore_batch *batch);

/* Returns the result of the request that was added at `index`, from 0. */
const struct kvstore_result *
kvstore_batch_result(const struct kvstore_batch *batch, size_t index);

/* Removes all requests and results, for the next ones. */
void kvstore_batch_clear(struct kvstore_batch *batch);

/* The library's release, such as "0.8.0". */
const char *kvstore_version(void);

#ifdef __cplusplus
}
#endif

#endif
