/*
 * server_status - the supervisor's status, as a file in the runtime directory.
 * Frontends read it, because they may not use the control socket.
 *
 * The file is {"written_ms":N,"expires_ms":N,"status":STATUS}. The times are of
 * the monotonic clock, and STATUS is the reply to the request `status`.
 */
#ifndef COMMON_IPC_SERVER_STATUS_H
#define COMMON_IPC_SERVER_STATUS_H

#define SERVER_STATUS_NAME "status.json"
#define SERVER_STATUS_BYTES_MAX (1u << 20)

#endif
