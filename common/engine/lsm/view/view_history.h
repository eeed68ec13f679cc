/*
 * view_history - keeps every state of the store readable, from some sequence on
 * (README.md, "Earlier states").
 *
 * Failure    A state is lost if the owner calls no view_history_advance() for
 *            longer than a flush waits, if it needs over VIEW_HISTORY_VIEWS_MAX
 *            views, or if the store installs the tables of another replica.
 * Ownership  A history borrows its reader, which has no other history.
 * Threads    That of the reader.
 */
#ifndef COMMON_ENGINE_LSM_VIEW_VIEW_HISTORY_H
#define COMMON_ENGINE_LSM_VIEW_VIEW_HISTORY_H

#include <stdint.h>

/* Each but the newest keeps flushed memtables in memory. */
#define VIEW_HISTORY_VIEWS_MAX 4u

struct view_history;
struct view_reader;

/* Begins at the reader's last refresh, which must have succeeded. */
struct view_history *view_history_create(struct view_reader *reader);

/* Accepts NULL. */
void view_history_close(struct view_history *history);

/* Adds the states up to the reader's last refresh. */
void view_history_extend(struct view_history *history);

/*
 * Like view_history_extend(), and lets `storaged` flush those states. Gives up
 * the states before `oldest`. Call every few milliseconds.
 */
void view_history_advance(struct view_history *history, uint64_t oldest);

/*
 * Returns a reader at `sequence`, or NULL if the history lacks that state. Its
 * time is the store clock of that state, but at least `earliest_ms`. The reader
 * is borrowed until the next call.
 */
struct view_reader *view_history_read_at(
    struct view_history *history, uint64_t sequence, uint64_t earliest_ms);

#endif
