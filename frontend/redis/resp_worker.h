/*
 * resp_worker - creates and destroys the Redis state of one worker process:
 * statistics, pub/sub, client tracking and blocked clients.
 *
 * These modules all use struct resp_server, so the code that wires them
 * together is here, above them.
 */
#ifndef FRONTEND_REDIS_RESP_WORKER_H
#define FRONTEND_REDIS_RESP_WORKER_H

struct resp_server;
struct tcp_shared;

struct resp_server *resp_worker_open(struct tcp_shared *tcp);

/* NULL is allowed. */
void resp_worker_close(struct resp_server *server);

/* Call when the settings of the worker have changed. */
void resp_worker_reconfigure(struct resp_server *server);

#endif
