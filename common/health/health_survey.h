/*
 * health_survey - decides from the pages of a node's workers whether its
 * requests stall or fail. README.md has the rules.
 *
 * Threads  Pure.
 */
#ifndef COMMON_HEALTH_HEALTH_SURVEY_H
#define COMMON_HEALTH_HEALTH_SURVEY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/health/health_page.h"

#define HEALTH_FINDING_BYTES_MAX 128
#define HEALTH_WORKER_BYTES_MAX 32

enum health_trouble {
	HEALTH_OK,
	HEALTH_HANGS, /* a worker that these requests need makes no progress */
	HEALTH_STALLS,
	HEALTH_FAILS, /* at least half of the requests */
	HEALTH_FAILS_IN_PART,
	HEALTH_LACKS_SPACE, /* most failures are refusals for disk space */
};

struct health_finding {
	enum health_trouble trouble;
	char text[HEALTH_FINDING_BYTES_MAX]; /* "" if HEALTH_OK */
};

/* The longest time of some kind, and its worker. */
struct health_delay {
	uint64_t ms;
	char worker[HEALTH_WORKER_BYTES_MAX];
};

/* Begins zeroed. Only `indexer_hangs` is public. */
struct health_survey {
	struct {
		struct health_delay silence;
		struct health_delay wait;
		struct health_figures sum;
	} classes[HEALTH_CLASSES];
	bool has_script_worker;
	bool script_worker_hangs;
	bool indexer_hangs;
};

/* Adds a worker that is running. `now_ms` is monotonic. */
void health_survey_add(struct health_survey *survey, const char *worker,
    const struct health_record *record, uint64_t now_ms);

struct health_finding
health_survey_find(const struct health_survey *survey, enum health_class class);

/* Returns "reads", "writes" or "scripts". */
const char *health_class_name(enum health_class class);

#endif
