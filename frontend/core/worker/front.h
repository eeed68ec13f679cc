/*
 * front - a frontend process: the store as it reads it, the way that its
 * writes take, its clients, and the limits of all that.
 *
 * A role (http, tcp) says which protocols its port speaks; sessions (session.h)
 * do the rest. Reading needs no other process: the reader is refreshed once for
 * all requests that came together. In a cluster a read may have to wait,
 * besides, until this node has applied what it must see (reads.h). Writes go
 * through the write client, whose results come back in the order of submission.
 *
 * Failure    What fails for one request is its answer; a worker ends only
 *            when its settings or sockets are of no use at the start.
 * Threads    All on the loop's thread.
 * Limits     struct front_limits.
 */
#ifndef FRONTEND_CORE_WORKER_FRONT_H
#define FRONTEND_CORE_WORKER_FRONT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/attributes.h"
#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/command/batch.h"
#include "common/log/log.h"
#include "common/engine/quota/usage_page.h"
#include "frontend/core/worker/client_limits.h"
#include "frontend/core/worker/memory_quota.h"
#include "frontend/core/worker/pause_page.h"
#include "frontend/core/worker/request_monitor.h"
#include "frontend/core/worker/tally.h"

struct access_log;
struct adoption;
struct bridge_port;
struct bus;
struct cold_reads;
struct connection_share;
struct evictor;
struct expiries;
struct configured_password;
struct token_monitor;
struct front;
struct front_shard;
struct identities;
struct collector;
struct messages;
struct net_options;
struct queued_reads;
struct refusals;
struct reservations;
struct session;
struct session_protocol;
struct settings;
struct pin_timer;
struct snapshots;
struct spool_file;
struct state_coder;
struct stream;
struct trace;
struct watch;
struct worker;
struct worker_page;
struct write_quota;
struct write_status;

/* What the settings allow. */
struct front_limits {
	unsigned databases;
	size_t key_bytes_max;
	size_t value_bytes_max;
	size_t batch_bytes_max; /* of one group; also of one request's body */
	unsigned connections_max;
	uint64_t idle_ms; /* silence while a request is awaited; 0: for ever */
	uint64_t request_ms; /* silence in the middle of one */
	uint64_t park_ms; /* until a write has a result at the latest */
	size_t park_bytes_max; /* of the writes without a result */
};

/* Why a connection from another host is refused. The safest remedy is first. */
#define FRONT_REFUSAL                                                     \
	"connections from other hosts are refused; to admit them with a " \
	"login, set KVSTORE_PASSWORD_FILE; to admit anyone, set "         \
	"KVSTORE_AUTH_ACCESS=open, or put the lines 'auth:' and "         \
	"'  access: open' into the server's configuration file"

/* The same in the image kvstore:redis. */
#define FRONT_IMAGE_REFUSAL                                                   \
	"connections from other hosts are refused; start the container with " \
	"REDIS_PASSWORD; without a password, KVSTORE_AUTH_OTHER_HOSTS=tcp "   \
	"opens the Redis port to anyone, and KVSTORE_AUTH_ACCESS=open all "   \
	"ports"

#define FRONT_TLS_REFUSAL                                                    \
	"this port requires TLS: connect with https://, rediss:// or kvctl " \
	"--tls"

/* Of the name of a worker, as "tcp-0". */
#define FRONT_WORKER_BYTES_MAX 32

/* Two for each of three ports, the UNIX socket, and the operator's socket. */
#define FRONT_LISTENERS 8

/* What a port speaks; a constant table. */
struct front_role {
	const char *name; /* the setting `role` */
	/* Of all connections; or NULL, and their first byte tells it. */
	const struct session_protocol *protocol;
	const struct session_protocol *(*protocol_of)(uint8_t first);
	/* Of those at the cluster port, if it has one. */
	const struct session_protocol *cluster_protocol;
	const struct session_protocol *sentinel_protocol; /* likewise */
	const struct session_protocol *bridge_protocol; /* bridge_port.h */
	struct slice refusal; /* for connections beyond connections_max */
	const char *host_refusal; /* for those from other hosts: one sentence */
	/* Pages alone: no store is opened, and nobody logs in. */
	bool has_no_store;
	/*
	 * After STOP so long requests that were on their way are still taken;
	 * then those who are silent are ended.
	 */
	uint64_t late_ms;
	/*
	 * Returns what its protocols share, and sets what a client may send.
	 * Who may come is set already: it may let in others.
	 */
	void *(*open)(struct front *front, struct net_options *options);
	/* Applies new settings, and sets what a client may send. */
	void (*reconfigure)(struct front *front, struct net_options *options);
	void (*on_tick)(struct front *front); /* once a second; or NULL */
	/* Writes that a size limit has held may be retried; or NULL. */
	void (*on_quota_room)(void *context);
	/* `pause` has changed. NULL if the role opens no `pause_page`. */
	void (*on_pause)(void *context);
	void (*close)(void *context);
	/*
	 * Answers what a worker asks (bus.h): adds a part, and moves *place,
	 * at first 0, to where the next one begins, or back if there is none.
	 * False: it does not know the word. NULL: it knows none.
	 */
	bool (*answer)(void *context, const struct slice *words, uint32_t count,
	    uint64_t *place, struct buffer *part);
	/* Passes what its protocols share (front_handover.h); or NULL. */
	void (*code)(void *context, struct state_coder *coder);
	/* Returns true if that state can be passed without a loss; or NULL. */
	bool (*is_settled)(void *context);
};

/* Each follows the one before it. */
enum front_stage {
	FRONT_SERVES,
	FRONT_STOPS, /* no connection is accepted any more */
	FRONT_ENDS_IDLE, /* sessions end that ask for nothing ... */
	FRONT_ENDS_ALL, /* ... and those in the middle of a request */
};

/* For session_stop.c. */
struct front_stop {
	bool has_begun; /* also while it is only announced */
	bool
	    is_upgrade; /* new clients wait from STOP until this worker exits */
	uint64_t begun_ms;
	uint64_t total_ms; /* for how long sessions are spared from then on */
	uint64_t session_ms; /* and for how long one of them */
};

/* The progress of a handover to a successor (front_handover.h). */
enum front_passing {
	FRONT_KEEPS_SESSIONS, /* there is no successor, as far as is known */
	FRONT_EXPECTS_SUCCESSOR, /* an upgrade is announced */
	FRONT_PREPARES_FIRST_BATCH,
	FRONT_PASSES_REST,
};

/* For front_pass.c. The counts are of sessions. */
struct front_pass {
	uint64_t begun_ms;
	bool is_full; /* the kernel takes no more descriptors */
	uint64_t failed_ms; /* since when sending fails; 0: it does not */
	uint64_t passed;
	uint64_t closed;
	uint64_t reported_closed; /* to the successor */
	uint64_t refused; /* of the predecessor's */
};

TAILQ_HEAD(session_list, session);

/* See frontend/core/session/admin_log.h. */
enum admin_event {
	ADMIN_FLUSH,
	ADMIN_DELETION,
	ADMIN_USER,
	ADMIN_SETTING,
	ADMIN_EVENT_COUNT
};

struct admin_budget {
	uint64_t end_ms; /* of the current period */
	unsigned line_count;
	uint64_t suppressed;
};

/* Protocols use it; front_port.c and sessions alone change it. */
struct front {
	struct loop *loop;
	const struct settings *settings;
	struct front_limits limits;
	const struct front_role *role;
	void *context; /* what role->open() returned */
	enum front_stage stage;
	struct front_stop stop;
	enum front_passing passing;
	struct front_pass pass;
	bool is_adopting; /* it awaits its predecessor's first batch */
	struct adoption *adoption; /* NULL before ADOPT */
	uint64_t inherited_number_max; /* the predecessor's last stream */
	struct view_reader *reader; /* NULL, as what follows: has_no_store */
	struct cold_reads *cold;
	struct pin_timer *pin_timer; /* of the reader */
	struct snapshots *snapshots; /* of large replies */
	struct queued_reads *queued_reads;
	struct identities *identities;
	struct configured_password *configured_password; /* or NULL */
	struct token_monitor *token_monitor; /* or NULL */
	struct admin_budget admin_budgets[ADMIN_EVENT_COUNT];
	struct expiries *expiries; /* NULL: likewise */
	struct collector *collector; /* NULL: in another worker */
	struct evictor
	    *evictor; /* NULL, unless this worker has the collector */
	struct access_log *access_log;
	struct write_quota *write_quota;
	struct write_pacing *write_pacing;
	struct backlog_page *backlogs;
	struct write_client *write_client;
	struct write_status *write_status;
	uint64_t
	    noted_fences; /* for write_fence.c: a bit for each, per batch */
	/* Of what clients write: commits.h. NULL: nobody follows it. */
	void (*on_commit)(void *context, struct batch_cursor commands,
	    struct session *writer);
	void *follower;
	int64_t blocked_count; /* clients: on keys, or by CLIENT PAUSE */
	struct reads *reads; /* NULL: the node stands alone */
	struct front_shard *shard;
	bool is_sharded; /* requests must pass routing_check() */
	struct net *net;
	struct tls *tls; /* NULL: clients speak in the clear */
	uint64_t certificate_end_s; /* since 1970; 0 without one */
	struct bus *bus; /* NULL: no other worker has a say */
	struct messages *messages; /* NULL: its clients say nothing to others */
	struct reservations *reservations; /* NULL: likewise */
	struct watch *watch; /* NULL: nobody has followed the store */
	struct tally tally;
	struct trace *trace; /* NULL: nobody follows what is asked */
	uint64_t started_ms;
	/* For sessions. */
	struct session_list sessions;
	struct session_list busy; /* whose requests take several runs */
	struct session_list yielded; /* session_turns.h */
	struct loop_timer *busy_timer;
	struct loop_timer *output_timer; /* while one of those sends much */
	struct memory_quota requests; /* large ones */
	struct memory_quota replies; /* that wait for their clients */
	struct memory_quota chunks; /* of streamed replies: reply_source.h */
	struct log_limiter abort_log; /* for those that fail */
	struct spool_file *spool; /* for slow clients; NULL if unavailable */
	struct loop_timer *spool_timer; /* runs while a quota is exhausted */
	struct memory_quota copies; /* of spooled requests, for scripts */
	size_t event_bytes; /* sent since session_limit_events() added up */
	struct buffer aside; /* for replies that are lost */
	bool is_fresh; /* the reader was refreshed for what has come */
	bool has_rested; /* the reader may lack its pin */
	bool needs_room; /* some session waits for it, or for reserved keys */
	bool has_reservations;
	struct worker_page *worker_page; /* NULL: the role has none */
	struct pause_page *pause_page; /* likewise */
	enum front_pause pause; /* front_pause.h */
	uint64_t pause_start_ns;
	uint64_t pause_end_ms;
	/* For front_port.c. */
	struct worker *worker;
	struct listener
	    *listeners[FRONT_LISTENERS]; /* NULL where there is none */
	struct bridge_port *bridge_port; /* or NULL */
	struct connection_share *share; /* NULL: no other has this port */
	int operator_fd; /* the last one's own socket; -1: there is none */
	struct log_limiter host_log; /* of refused hosts */
	uint16_t public_port; /* admits other hosts in any case; 0: none */
	bool is_open_to_all;
	bool needs_names; /* auth.access is `users` */
	bool needs_tls; /* of other hosts */
	struct loop_timer *tick;
	struct loop_timer *drain_timer;
	struct loop_timer *end_timer;
	struct loop_timer *pause_timer;
	struct log_limiter refresh_log;
	struct damage_reporter *damage; /* NULL before the first tick */
	/* Totals that the metrics were last told. */
	uint64_t told_received;
	uint64_t told_sent;
	uint64_t told_refused;
	uint64_t told_view;
	/* For sessions, and large. */
	struct refusals *refusals;
	struct client_limits client_limits;
	struct usage_reader usage;
	struct request_monitor monitor;
};

/* Counts a client that blocks (1) or resumes (-1), for INFO and the metrics. */
void front_count_blocked(struct front *front, int change);

/*
 * Refreshes the reader, for callers that read in order to prepare a write. The
 * data may change again before that write is applied.
 */
enum status front_refresh(struct front *front, struct error *err) MUST_CHECK;

/* Refreshes the store's reader, so that it includes the change `sequence`. */
enum status front_refresh_to(
    struct front *front, uint64_t sequence, struct error *err) MUST_CHECK;

/* Call once the reader is open: pin_timer.h. */
void front_start_pin_timer(struct front *front);

/* Returns the size limit of one request to a TCP worker. */
size_t front_command_bytes_max(const struct front *front);

/* Applies auth.other_hosts, after auth.access. */
void front_limit_other_hosts(struct front *front);

/*
 * True if this connection comes from where none may come from: whatever it asks
 * is answered with front_refusal().
 */
bool front_refuses(const struct front *front, const struct stream *stream);

/* Returns true if the connection is refused only because it lacks TLS. */
bool front_misses_tls(const struct front *front, const struct stream *stream);

/*
 * Why the connection may not be here, now that its first byte has come: one
 * sentence. NULL: it may. A refused host is logged.
 */
const char *front_refusal(struct front *front, const struct stream *stream);

/*
 * Listens in the runtime directory, by this worker's name with that ending. The
 * one before it, which ends, loses the name and keeps its connections.
 */
enum status front_listen(const struct front *front, const char *ending, int *fd,
    struct error *err) MUST_CHECK;

/* Connects to such a socket of a worker; -1 with errno if none listens. */
int front_connect(
    const struct front *front, const char *worker, const char *ending);

/* Whether `file` is such a socket of a worker of that role, and of which. */
bool front_worker_of(const char *file, const char *role, const char *ending,
    char out[FRONT_WORKER_BYTES_MAX]);

#endif
