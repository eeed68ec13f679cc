/*
 * log - one line per event on stderr: time, level, process, event, key=value
 * pairs.
 *
 *     2026-03-01T09:30:00.125Z level=info process=http-0 event=ready
 *
 * Where systemd's journal receives stderr, it has a time of its own: there the
 * line begins with its priority instead, "<6>level=info ...".
 *
 * error: a person must act; warn: handled but degraded; info: lifecycle;
 * debug: the rest. Users' values never appear. Keys appear only in crash_loop,
 * and the first segment of a prefix in prefix_delete.
 *
 * Nobody waits for a stderr that does not block, as all processes of a node
 * have it (supervisor/output/log_relay.h): lines that do not fit are dropped,
 * counted, and told of by "event=log_lines_dropped" as soon as there is room.
 *
 * Threads  All functions but log_open() may be called from any thread.
 */
#ifndef COMMON_LOG_LOG_H
#define COMMON_LOG_LOG_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/attributes.h"

enum log_level {
	LOG_DEBUG,
	LOG_INFO,
	LOG_WARN,
	LOG_ERROR,
};

/*
 * Names this process and sets the least level that is written. From then on
 * a failed CHECK is logged like any event.
 */
void log_open(const char *process, enum log_level least);

void log_set_level(enum log_level least);

/* Finds a level by its word ("info"); false if there is none. */
bool log_level_find(const char *word, enum log_level *out);

/*
 * Writes one line, of at most 1 KiB. `format` has every key, and may be "":
 * an argument can only be part of a value, and is escaped (log_pairs.h).
 */
void log_event(enum log_level level, const char *event, const char *format, ...)
    PRINTF_LIKE(3, 4);

/*
 * Tells of dropped lines, if there are any and there is room: for who may have
 * nothing to log for long.
 */
void log_tell_dropped(void);

/* True if stderr is the stream that $JOURNAL_STREAM names. */
bool log_is_journal(void);

/* Lets a repeating warning through at most once per `interval_ms`. */
struct log_limiter {
	uint64_t interval_ms;
	uint64_t next_ms;
	uint64_t suppressed;
};

/*
 * True if the event may be written at `now_ms` (any monotonic clock); then
 * *suppressed is the number of events held back since the last one.
 */
bool log_limiter_pass(
    struct log_limiter *limiter, uint64_t now_ms, uint64_t *suppressed);

/* Zeroed at first. Limits the reports of one kind of slow operation. */
struct log_slow_limiter {
	struct log_limiter limiter;
	uint64_t logged_ms; /* the duration in the last report */
};

/*
 * Like log_limiter_pass(), for one report in 10 s. A duration of twice the last
 * reported one passes sooner, so a short event does not hide a long one.
 */
bool log_slow_limiter_pass(struct log_slow_limiter *slow, uint64_t now_ms,
    uint64_t duration_ms, uint64_t *suppressed);

#endif
