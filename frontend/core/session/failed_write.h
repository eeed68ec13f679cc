/*
 * failed_write - what a session does when its oldest write has an error.
 *
 * For session_requests.c.
 */
#ifndef FRONTEND_CORE_SESSION_FAILED_WRITE_H
#define FRONTEND_CORE_SESSION_FAILED_WRITE_H

#include <stdbool.h>

struct session;
struct write_result;

/* Returns true if the write gets another attempt; its reply stays pending. */
bool
failed_write_handle(struct session *session, const struct write_result *result);

#endif
