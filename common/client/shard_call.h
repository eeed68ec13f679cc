/*
 * shard_call - asks a node about its shard, and sends it the steps of a move.
 */
#ifndef COMMON_CLIENT_SHARD_CALL_H
#define COMMON_CLIENT_SHARD_CALL_H

#include "common/engine/shard/shard_report.h"
#include "common/protocols/binary/frame_request.h"

struct client;
struct command;

/*
 * `flags` may have FRAME_WITH_MAP, FRAME_WITH_EMPTINESS and a consistency.
 * Fails like client_call(), and then leaves *out zeroed. STATUS_INVALID: the
 * node refuses the client. STATUS_CORRUPT: the reply is malformed.
 */
enum status shard_call(struct client *client, uint8_t flags,
    struct shard_report *out, struct error *err) MUST_CHECK;

/*
 * Gets the bytes of move_status_read() for the source with that instance id.
 * They are borrowed like a reply. `flags` may have a consistency.
 */
enum status shard_call_move(struct client *client, uint8_t flags,
    uint64_t instance_id, struct slice *out, struct error *err) MUST_CHECK;

/* `step` is from move_step_encode(), and may have COMMAND_IF_SEQUENCE. */
struct frame_request shard_step_request(const struct command *step);

/*
 * Fails like client_call(). STATUS_CONFLICT: the step is stale, or its
 * condition does not hold. STATUS_INVALID: a retry would be refused too.
 */
enum status shard_call_step(struct client *client, const struct command *step,
    struct error *err) MUST_CHECK;

#endif
