/*
 * control - questions to the supervisor of a node on this host.
 *
 * Speaks to the UNIX socket "control.sock" in the node's runtime directory;
 * supervisor/PROTOCOL.md lists requests and answers.
 */
#ifndef KVCTL_CONNECT_CONTROL_H
#define KVCTL_CONNECT_CONTROL_H

#include <stdint.h>

#include <jansson.h>

#include "common/base/status.h"
#include "common/os/path.h"

/* In the runtime directory: the TCP port for the node's own system user. */
#define CONTROL_OPERATOR_WORKER "tcp-0"
#define CONTROL_OPERATOR_SOCKET CONTROL_OPERATOR_WORKER ".sock"

/* The installed service's directories. */
#define CONTROL_DATA_DIR_SYSTEM "/var/lib/kvstore"
#define CONTROL_RUNTIME_DIR_SYSTEM "/run/kvstore"

struct kvctl;

/* Returns the data directory of a server that is started here without flags. */
const char *control_default_directory(void);

/* Returns true if KVSTORE_DATA_DIR has named that directory. */
bool control_has_directory_variable(void);

/*
 * Puts the runtime directory of a data directory into `path`. NOT_FOUND: no
 * node has run there. UNAVAILABLE: it is a copy, which has not run yet.
 */
enum status control_read_runtime(const char *directory,
    char path[PATH_BYTES_MAX], struct error *err) MUST_CHECK;

/* Puts the runtime directory of the node into `path`; UNAVAILABLE: none. */
enum status control_find_runtime(const struct kvctl *kvctl,
    char path[PATH_BYTES_MAX], struct error *err) MUST_CHECK;

/* Writes the path of that node's socket for its own system user, if it can. */
bool control_find_operator_socket(
    const struct kvctl *kvctl, char path[PATH_BYTES_MAX]);

/* Returns --data-dir, or the default that goes with that runtime directory. */
const char *
control_data_directory(const struct kvctl *kvctl, const char *runtime);

/*
 * Sends one line and takes the answer, a JSON object, which the caller
 * releases. UNAVAILABLE when no node runs there; UNKNOWN when the request went
 * out and no answer came; INVALID when it was refused.
 */
enum status control_ask(const struct kvctl *kvctl, const char *request,
    json_t **answer, struct error *err) MUST_CHECK;

/* Like control_ask(), for the node of any runtime directory. */
enum status control_ask_at(const char *runtime, uint64_t timeout_ms,
    const char *request, json_t **answer, struct error *err) MUST_CHECK;

/* Returns the endpoint in a reply to `status`, borrowed, or NULL. */
const char *control_find_port(const json_t *status);

/* UNAVAILABLE: says that no node answers there. */
enum status control_no_node(const char *runtime, struct error *err);

#endif
