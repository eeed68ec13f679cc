/*
 * bus - requests and broadcasts between the client-facing workers of a node.
 *
 * A client connects to any worker of a port, but sees the node as one server.
 * So a command that concerns all clients, such as CLIENT LIST, is sent to all
 * workers, including the sender. Each worker listens on its own socket,
 * NAME.bus in the runtime directory. A request opens one connection to each of
 * them:
 *
 *   question   a sized list of sized words (common/codec/append.h)
 *   answer     sized parts, ended by an empty one
 *   events     also sized, until the sender disconnects; only for "trace" and
 *              "messages"
 *
 * The word "trace" subscribes to the worker's request trace (trace.h), and
 * "messages" to what its clients publish (messages.h). The role handles all
 * other words. A long answer is built one part per loop iteration, so that no
 * client waits for all of it. The parts of all workers are concatenated as they
 * arrive.
 *
 * Failure    A worker that is silent for BUS_WAIT_MS counts as missing, and is
 *            not awaited again until it has replied. So a hung worker costs
 *            that delay once, and a late one is back as soon as it answers. A
 *            worker that has just exited has no clients, and does not count as
 *            missing. A request for events is connected to new or restarted
 *            workers within BUS_LOOK_MS.
 * Ownership  The sender closes its request, at any time except in on_event.
 * Threads    All on the loop's thread.
 * Limits     BUS_QUESTIONS_MAX requests may wait for answers.
 */
#ifndef FRONTEND_CORE_BUS_H
#define FRONTEND_CORE_BUS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/failure_timeout.h"
#include "common/base/slice.h"

#define BUS_WAIT_MS failure_timeout(SILENCE_OF_WORKER, 1000)
#define BUS_LOOK_MS 1000u
#define BUS_QUESTIONS_MAX 16u

struct bus;
struct bus_question;
struct front;
struct session;

struct bus_request {
	const char *role; /* of the workers that are asked; NULL: any */
	const char *word;
	const struct slice *arguments; /* borrowed for the call alone */
	uint32_t count;
	struct session *session; /* woken when there are answers */
	/* NULL if the request has no events, and ends with its answers. */
	void (*on_event)(struct session *session, struct slice event);
};

struct bus_answers {
	struct buffer bytes; /* the answers of all workers */
	unsigned missing; /* workers */
};

/* Requests to this worker wait until bus_start(). */
struct bus *bus_create(struct front *front);
void bus_start(struct bus *bus);

/* After all questions were closed. NULL is allowed. */
void bus_close(struct bus *bus);

/*
 * Sends a request. Returns NULL if too many are pending: the session is then
 * woken when one completes.
 */
struct bus_question *
bus_ask(struct bus *bus, const struct bus_request *request);

/* Sends a request without waiting for its answers. */
void bus_broadcast(struct bus *bus, const struct bus_request *request);

/* Returns NULL while answers are pending, or if `question` is NULL. */
const struct bus_answers *
bus_question_answers(const struct bus_question *question);

/*
 * Sends an answered request again after a delay. The old answers stay until
 * then, and the new ones wake the session.
 */
void bus_question_repeat(struct bus_question *question, uint64_t delay_ms);

/* Returns the arguments of the request, each sized. */
struct slice bus_question_arguments(const struct bus_question *question);

/* While the request is held, its events queue at their senders. */
void bus_question_hold(struct bus_question *question, bool is_held);

/* NULL is allowed. */
void bus_question_close(struct bus_question *question);

#endif
