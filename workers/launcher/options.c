#include "workers/launcher/options.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "common/base/text.h"

#define USE_CLUSTER                                                            \
	"this image runs a single node; for replication, form a cluster with " \
	"the image kvstore"

/* The first match counts. */
static const struct redis_option options[] = {
    {.kind = OPTION_TRANSLATED,
	.patterns =
	    "acl-pubsub-default aclfile appenddirname appendfilename "
	    "appendonly bind daemonize databases dbfilename dir loglevel "
	    "maxclients "
	    "maxmemory maxmemory-policy notify-keyspace-events port "
	    "pidfile protected-mode "
	    "requirepass timeout tls-auth-clients tls-cert-file "
	    "tls-key-file tls-port tls-protocols unixsocket unixsocketperm "
	    "user"},

    {"replicaof slaveof", OPTION_REFUSED,
	USE_CLUSTER
	", or copy a running Redis with 'kvctl import redis://HOST'",
	"no one"},
    {"min-replicas-to-write min-slaves-to-write", OPTION_REFUSED, USE_CLUSTER,
	"0"},
    {"cluster-enabled", OPTION_REFUSED,
	"there is no sharding; for clients in cluster mode, set "
	"KVSTORE_TCP_CLUSTER_ADDR",
	"no"},
    {"sentinel", OPTION_REFUSED,
	"every node serves Sentinel's protocol itself; set "
	"KVSTORE_TCP_SENTINEL_ADDR=:26379",
	NULL},
    {"rename-command", OPTION_REFUSED,
	"to deny commands, set REDIS_DISABLE_COMMANDS, or set a password and "
	"run 'ACL SETUSER default -COMMAND'",
	NULL},
    {"loadmodule", OPTION_REFUSED,
	"modules are not supported, except the built-in JSON and search", NULL},

    {.kind = OPTION_IGNORED,
	.patterns = "appendfsync",
	.advice =
	    "every write is synced, unless KVSTORE_JOURNAL_SYNC=interval"},
    {.kind = OPTION_IGNORED,
	.patterns = "save rdb* aof-* auto-aof-* no-appendfsync-on-rewrite "
		    "stop-writes-on-bgsave-error",
	.advice = "every write is stored on disk; SAVE, BGSAVE and valid "
		  "'save' rules write the RDB file"},
    {.kind = OPTION_IGNORED,
	.patterns = "lua-time-limit busy-reply-threshold",
	.advice = "scripts are aborted after KVSTORE_SCRIPTS_TIMEOUT"},
    {.kind = OPTION_IGNORED,
	.patterns = "slowlog-* latency-monitor-threshold",
	.advice = "use CONFIG SET"},
    {.kind = OPTION_IGNORED,
	.patterns = "logfile log-* syslog-*",
	.advice = "the log goes to standard error"},
    {.kind = OPTION_IGNORED,
	.patterns =
	    "*-max-listpack-* *-max-ziplist-* acl* active* always-show-logo "
	    "array-* availability-zone bind-source-addr client-* cluster-* "
	    "commandlog-* crash-* debug-* disable-thp "
	    "dual-channel-* dynamic-hz enable-* events-per-io-thread "
	    "extended-redis-compatibility hash-seed hide-user-data-from-log "
	    "hll-* hz ignore-warnings import-mode io-threads* jemalloc-* "
	    "key-* latency-tracking* lazy* lfu-* list-* loading-* "
	    "locale-collate lookahead lua-* master* max-new-* maxmemory-* "
	    "min-replicas-* min-slaves-* mptcp oom-* prefetch-* "
	    "primary* proc-title-template propagation-* proto-max-bulk-len "
	    "rdma-* repl* sanitize-dump-payload set-* shutdown-* slave-* "
	    "slot-migration-* socket-mark-id stream-* supervised tcp-* tls-* "
	    "tracking-* unixsocketgroup use-exit-on-panic vset-* "
	    "watchdog-period *cpulist",
	.advice = "kvstore has no such setting"},
};

const struct redis_option *
options_find(const char *name)
{
	for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
		struct slice rest = slice_of_string(options[i].patterns);
		struct slice word;
		char pattern[64];

		while (rest.size > 0) {
			(void)text_cut(&rest, ' ', &word);
			snprintf(pattern, sizeof(pattern), "%.*s",
			    (int)word.size, (const char *)word.data);
			if (fnmatch(pattern, name, 0) == 0)
				return &options[i];
		}
	}
	return NULL;
}

bool
options_is_built_in(const char *path)
{
	const char *slash = strrchr(path, '/');
	struct slice name = slice_of_string(slash != NULL ? slash + 1 : path);

	/* Redis has rejson.so and redisearch.so, and Valkey libjson.so. */
	(void)text_take(&name, "lib");
	(void)(text_take(&name, "redi") || text_take(&name, "re"));
	return slice_equal(name, slice_of_string("json.so")) ||
	    slice_equal(name, slice_of_string("search.so"));
}
