/*
 * metrics_segment - the metrics of one worker in shared memory.
 *
 * The supervisor creates a segment for each worker before it first starts it,
 * hands the descriptor to the worker (which counts in it, metrics.h) and to
 * the exporter (which reads it), and notes in it whether the worker is up. A
 * worker's death changes nothing in it, and nobody waits for anybody.
 *
 * What has no place in a segment is in the worker's series file
 * (metrics_series.h), which readers take in by metrics_segment_refresh().
 *
 * Failure    What is no segment is refused at open; its size is sealed, so
 *            that a mapping never faults.
 * Ownership  The descriptor is the creator's to close, at any time.
 * Threads    A reader and the noting of state may run beside the writer.
 */
#ifndef COMMON_METRICS_METRICS_SEGMENT_H
#define COMMON_METRICS_METRICS_SEGMENT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/metrics/metric_info.h"

struct metric_histogram {
	uint64_t count;
	uint64_t sum; /* nanoseconds, or plain */
	uint64_t buckets[METRIC_BUCKET_COUNT];
};

struct metrics_worker {
	char name[METRICS_NAME_BYTES_MAX + 1];
	enum metric_place place;
	bool up;
	uint32_t pid; /* 0: there is no process */
	uint64_t restarts;
	uint32_t failures; /* the exits that were not planned */
	uint64_t started_ms; /* since 1970; 0: never */
};

struct metrics_segment;

/* Creates a zeroed segment for a worker; *fd is close-on-exec. */
enum status metrics_segment_create(const char *name, enum metric_place place,
    int *fd, struct error *err) MUST_CHECK;

/* Maps a segment; `writable` for the supervisor, which notes state. */
enum status metrics_segment_open(int fd, bool writable,
    struct metrics_segment **out, struct error *err) MUST_CHECK;

/* Notes the state of the worker (the name and place stay). */
void metrics_segment_note(struct metrics_segment *segment, bool up,
    uint32_t pid, uint64_t restarts, uint64_t started_ms);

void
metrics_segment_note_failures(struct metrics_segment *segment, uint32_t count);

void metrics_segment_worker(
    const struct metrics_segment *segment, struct metrics_worker *out);

/* The name of a value of the label PEER; "": there is no such peer. */
void metrics_segment_peer(const struct metrics_segment *segment, unsigned peer,
    char name[METRIC_PEER_BYTES_MAX + 1]);

/* Takes in what the worker has counted beside its segment until now. */
void metrics_segment_refresh(
    struct metrics_segment *segment, const char *runtime_directory);

/* A counter or gauge; 0 where the worker's build does not have it. */
uint64_t metrics_segment_value(const struct metrics_segment *segment,
    enum metric metric, unsigned first, unsigned second);

/* `count` is the sum of the buckets that are read with it. */
void metrics_segment_histogram(const struct metrics_segment *segment,
    enum metric metric, unsigned first, unsigned second,
    struct metric_histogram *out);

/* Unmaps. NULL is allowed. */
void metrics_segment_close(struct metrics_segment *segment);

#endif
