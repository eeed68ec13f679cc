/*
 * script_batch - carries scripts through the write sink, for a frontend whose
 * scripts conflict with other writers.
 *
 * By itself such a batch changes nothing: each of its groups has a condition
 * that never holds. The first group has the scripts, and any others are
 * placeholders. A sink that runs the scripts replaces the batch with their
 * outcome, under the same number, so they take effect once
 * (common/sequencer/README.md).
 *
 * Ownership  Decoded values borrow the batch or the reply.
 */
#ifndef COMMON_PROTOCOLS_WORKERS_SCRIPT_BATCH_H
#define COMMON_PROTOCOLS_WORKERS_SCRIPT_BATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

/* Of the scripts in one batch. */
#define SCRIPT_BATCH_BYTES_MAX (64u << 10)

/*
 * In the reply of an outcome, a byte of these flags stands for the commit of
 * each set. A leader of release 0.7.0 leaves it out.
 */
enum script_set_flag {
	/* Set N has replaced placeholder N. Otherwise it is in group 0. */
	SCRIPT_SET_HAS_GROUP = 1,
	/* It shares a written key with another batch of its round. */
	SCRIPT_SET_IS_CONTENDED = 2,
};

struct batch;
struct batch_builder;
struct command;
struct reply_cursor;
struct reply_group;

/*
 * Adds the first group. `scripts` are those of a SCRIPT (script_message.h),
 * without its number. This and the next two return false if there is no room.
 */
bool script_batch_add(struct batch_builder *batch, struct slice scripts);

/* Adds a group that always fails. */
bool script_batch_add_placeholder(struct batch_builder *batch);

/* Ends the first group of an outcome with commands that return `reply`. */
bool script_batch_add_reply(struct batch_builder *batch, struct slice reply);

/* A quick test of an encoded batch. False means that it has no scripts. */
bool script_batch_may_be(struct slice bytes);

/* Returns false unless this is a script batch. */
bool script_batch_find(const struct batch *batch, struct slice *scripts);

/* Returns true if the group failed as sent, so the scripts have not run. */
bool script_batch_is_untouched(const struct reply_group *group);

/* Finds the reply to the scripts, if an outcome's first group was applied. */
bool script_batch_reply(const struct reply_group *group,
    struct reply_cursor results, struct slice *reply);

/* Identifies a set in a round, by its batch's place and its first script. */
uint32_t script_set_id(uint32_t place, uint32_t script);

/*
 * Returns the condition by which a worker's commit depends on an earlier set of
 * its round. It borrows its key from `key`.
 */
struct command script_dependency_encode(uint32_t set_id, struct buffer *key);

/* Returns false for any other command. */
bool script_dependency_decode(const struct command *command, uint32_t *set_id);

#endif
