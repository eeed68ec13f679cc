/*
 * token_monitor - finds the next token to expire, for a metric and for
 * common/ipc/token_expiry.h.
 *
 * Of a user's tokens with a time to live only the last one counts, because the
 * others have been rotated. Disabled users and expired tokens do not count.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_CORE_PASSWORD_TOKEN_MONITOR_H
#define FRONTEND_CORE_PASSWORD_TOKEN_MONITOR_H

struct front;
struct token_monitor;

/* Call before the sandbox is entered. */
struct token_monitor *token_monitor_create(struct front *front);

/* Reads a page of users, if a pass is due. Call once a second. Accepts NULL. */
void token_monitor_tick(struct token_monitor *monitor);

/* Accepts NULL. */
void token_monitor_close(struct token_monitor *monitor);

#endif
