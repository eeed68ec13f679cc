/*
 * session_progress - what a protocol reports of a session before a handover.
 */
#ifndef FRONTEND_CORE_SESSION_SESSION_PROGRESS_H
#define FRONTEND_CORE_SESSION_SESSION_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>

/* Zeroed, the session can be passed at once. */
struct session_progress {
	/* Its request has state that cannot be passed, and must finish here. */
	bool is_in_request;
	bool is_slow; /* a pending write may take seconds, as a script can */
	bool is_in_event; /* it has had a part of a group of changes */
	bool is_blocked; /* its last pending write is a blocked command */
	bool is_parked; /* that command waits, and has no write in flight */
	uint64_t blocked_order; /* 1 and up; the lowest has waited longest */
	/* It depends on messages, so it must be passed together with them. */
	bool needs_messages;
};

#endif
