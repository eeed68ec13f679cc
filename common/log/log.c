#include "common/log/log.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/log/log_pairs.h"

#define SLOW_INTERVAL_MS 10000
/* "2026-03-01T09:30:00.125Z " */
#define LOG_HEAD_BYTES_MAX 48

static struct {
	char process[64];
	_Atomic enum log_level least;
	bool is_journal;
	_Atomic uint64_t dropped; /* lines nobody was told of */
} sink = {.process = "kvstore", .least = LOG_INFO};

static const struct {
	const char *name;
	int priority; /* syslog's */
} levels[] = {
    [LOG_DEBUG] = {"debug", 7},
    [LOG_INFO] = {"info", 6},
    [LOG_WARN] = {"warn", 4},
    [LOG_ERROR] = {"error", 3},
};

static void
on_check_failed(const char *condition, const char *file, int line)
{
	static const struct timespec moment = {0, 100000000};

	log_event(LOG_ERROR, "check_failed", "condition=\"%s\" place=%s:%d",
	    condition, file, line);
	/* The first process of a container ends whoever carries this line. */
	if (getpid() == 1)
		(void)nanosleep(&moment, NULL);
}

void
log_open(const char *process, enum log_level least)
{
	snprintf(sink.process, sizeof(sink.process), "%s", process);
	sink.least = least;
	sink.is_journal = log_is_journal();
	check_on_failure(on_check_failed);
}

void
log_set_level(enum log_level least)
{
	sink.least = least;
}

bool
log_level_find(const char *word, enum log_level *out)
{
	for (int level = LOG_DEBUG; level <= LOG_ERROR; level++) {
		if (strcmp(word, levels[level].name) == 0) {
			*out = (enum log_level)level;
			return true;
		}
	}
	return false;
}

bool
log_is_journal(void)
{
	const char *stream = getenv("JOURNAL_STREAM");
	char ours[64];
	struct stat info;

	if (stream == NULL || fstat(STDERR_FILENO, &info) != 0)
		return false;
	snprintf(ours, sizeof(ours), "%ju:%ju", (uintmax_t)info.st_dev,
	    (uintmax_t)info.st_ino);
	return strcmp(stream, ours) == 0;
}

static bool
is_leap_year(int year)
{
	return year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
}

/*
 * Writes the time in UTC; returns its size. Not by gmtime_r(), which reads a
 * file at first and takes memory, and lines come from signal handlers, too.
 */
static size_t
write_time(char *out, const struct timespec *time)
{
	static const int days_of[] = {
	    31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
	int second = (int)(time->tv_sec % 86400);
	int day = (int)(time->tv_sec / 86400);
	int year = 1970;
	int month = 0;

	for (; day >= 365 + is_leap_year(year); year++)
		day -= 365 + is_leap_year(year);
	for (; day >= days_of[month] + (month == 1 && is_leap_year(year));
	     month++)
		day -= days_of[month] + (month == 1 && is_leap_year(year));
	return (size_t)snprintf(out, LOG_HEAD_BYTES_MAX,
	    "%04d-%02d-%02dT%02d:%02d:%02d.%03dZ ", year, month + 1, day + 1,
	    second / 3600, second / 60 % 60, second % 60,
	    (int)(time->tv_nsec / 1000000));
}

/* Writes what stands before each line; returns its size. */
static size_t
write_head(char *out, enum log_level level)
{
	struct timespec now = {0};

	if (sink.is_journal)
		return (size_t)snprintf(
		    out, LOG_HEAD_BYTES_MAX, "<%d>", levels[level].priority);
	(void)clock_gettime(CLOCK_REALTIME, &now);
	return write_time(out, &now);
}

/* False if the line does not fit now. */
static bool
write_line(enum log_level level, const char *event, const char *format,
    va_list arguments)
{
	char line[LOG_HEAD_BYTES_MAX + LOG_LINE_BYTES_MAX];
	size_t head = write_head(line, level);
	char *text = line + head;
	ssize_t written;
	size_t used = (size_t)snprintf(text, LOG_LINE_BYTES_MAX,
	    "level=%s process=%s event=%s", levels[level].name, sink.process,
	    event);

	used += log_pairs_format(
	    text + used, LOG_LINE_BYTES_MAX - 2 - used, format, arguments);
	text[used++] = '\n';
	/* One write, so that lines of several processes never mix. */
	do {
		written = write(STDERR_FILENO, line, head + used);
	} while (written < 0 && errno == EINTR);
	return written >= 0;
}

static bool
write_event(enum log_level level, const char *event, const char *format, ...)
{
	va_list arguments;
	bool is_written;

	va_start(arguments, format);
	is_written = write_line(level, event, format, arguments);
	va_end(arguments);
	return is_written;
}

void
log_tell_dropped(void)
{
	uint64_t dropped = atomic_exchange(&sink.dropped, 0);

	if (dropped > 0 &&
	    !write_event(
		LOG_WARN, "log_lines_dropped", "lines=%" PRIu64, dropped))
		atomic_fetch_add(&sink.dropped, dropped);
}

void
log_event(enum log_level level, const char *event, const char *format, ...)
{
	va_list arguments;

	if (level < atomic_load_explicit(&sink.least, memory_order_relaxed))
		return;
	log_tell_dropped();
	va_start(arguments, format);
	if (!write_line(level, event, format, arguments))
		atomic_fetch_add(&sink.dropped, 1);
	va_end(arguments);
}

bool
log_limiter_pass(
    struct log_limiter *limiter, uint64_t now_ms, uint64_t *suppressed)
{
	if (now_ms < limiter->next_ms) {
		limiter->suppressed++;
		return false;
	}
	*suppressed = limiter->suppressed;
	limiter->suppressed = 0;
	limiter->next_ms = now_ms + limiter->interval_ms;
	return true;
}

bool
log_slow_limiter_pass(struct log_slow_limiter *slow, uint64_t now_ms,
    uint64_t duration_ms, uint64_t *suppressed)
{
	slow->limiter.interval_ms = SLOW_INTERVAL_MS;
	if (duration_ms > 2 * slow->logged_ms)
		slow->limiter.next_ms = 0;
	if (!log_limiter_pass(&slow->limiter, now_ms, suppressed))
		return false;
	slow->logged_ms = duration_ms;
	return true;
}
