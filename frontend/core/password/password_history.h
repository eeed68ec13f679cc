/*
 * password_history - the last passwords that a configuration has applied, so
 * that a node which has missed a change does not repeat it later.
 *
 * It is the value of PASSWORD_HISTORY_KEY: stored secrets, each by
 * sized_append(), the newest last.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_CORE_PASSWORD_PASSWORD_HISTORY_H
#define FRONTEND_CORE_PASSWORD_PASSWORD_HISTORY_H

#include "common/base/buffer.h"
#include "common/base/status.h"

struct key_reader;

/* Replaces `history`. Leaves out what is malformed. */
enum status password_history_read(struct key_reader *reader,
    struct buffer *history, struct error *err) MUST_CHECK;

/* Adds the first of `hashes`, if there is one, and drops the oldest. */
void password_history_add(struct buffer *history, struct slice hashes);

#endif
