#include "common/health/health_survey.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/failure_timeout.h"

/* With the delay of the samples, each is reported within ten seconds. */
#define STALL_MS failure_timeout(SILENCE_OF_WORKER, 5000)
#define FAILING_MS failure_timeout(SILENCE_OF_WORKER, 4000)

#define FAILURES_MIN 3
#define REQUESTS_PER_FAILURE_MAX 100

static bool
has_role(const char *worker, const char *role)
{
	size_t size = strcspn(worker, "-");

	return size == strlen(role) && strncmp(worker, role, size) == 0;
}

static void
keep_longest(struct health_delay *delay, uint64_t ms, const char *worker)
{
	if (ms <= delay->ms)
		return;
	delay->ms = ms;
	snprintf(delay->worker, sizeof(delay->worker), "%s", worker);
}

static void
add_silence(struct health_survey *survey, const char *worker, uint64_t ms)
{
	bool is_frontend = has_role(worker, "http") || has_role(worker, "tcp");

	if (is_frontend)
		keep_longest(
		    &survey->classes[HEALTH_READS].silence, ms, worker);
	if (is_frontend || has_role(worker, "storaged") ||
	    has_role(worker, "replicator"))
		keep_longest(
		    &survey->classes[HEALTH_WRITES].silence, ms, worker);
	if (has_role(worker, "script")) {
		survey->has_script_worker = true;
		survey->script_worker_hangs |= ms >= STALL_MS;
	}
	if (has_role(worker, "indexer"))
		survey->indexer_hangs = ms >= STALL_MS;
}

void
health_survey_add(struct health_survey *survey, const char *worker,
    const struct health_record *record, uint64_t now_ms)
{
	add_silence(survey, worker, u64_excess(now_ms, record->progress_ms));
	for (size_t i = 0; i < HEALTH_CLASSES; i++) {
		const struct health_figures *figures = &record->classes[i];
		struct health_figures *sum = &survey->classes[i].sum;

		keep_longest(
		    &survey->classes[i].wait, figures->waited_ms, worker);
		sum->request_count += figures->request_count;
		/* A failover may fail many requests, but only at one moment. */
		if (figures->failing_ms < FAILING_MS)
			continue;
		sum->failure_count += figures->failure_count;
		sum->no_space_count += figures->no_space_count;
	}
}

static struct health_finding
find_failures(const struct health_figures *sum)
{
	uint64_t failed = sum->failure_count;
	/* A reply that breaks off may have been counted before the window. */
	uint64_t total = u64_max(sum->request_count, failed);
	struct health_finding finding = {HEALTH_OK};

	if (failed < FAILURES_MIN || failed < total / REQUESTS_PER_FAILURE_MAX)
		return finding;
	if (sum->no_space_count > failed / 2)
		finding.trouble = HEALTH_LACKS_SPACE;
	else
		finding.trouble = failed >= total - failed
		    ? HEALTH_FAILS
		    : HEALTH_FAILS_IN_PART;
	snprintf(finding.text, sizeof(finding.text),
	    "%" PRIu64 " of %" PRIu64 " have failed in the last %d s, %s",
	    failed, total, HEALTH_WINDOW_S,
	    finding.trouble == HEALTH_LACKS_SPACE ? "for lack of disk space"
						  : "for a cause in the node");
	return finding;
}

struct health_finding
health_survey_find(const struct health_survey *survey, enum health_class class)
{
	const struct health_delay *silence = &survey->classes[class].silence;
	const struct health_delay *wait = &survey->classes[class].wait;
	struct health_finding finding =
	    find_failures(&survey->classes[class].sum);
	/* Workers that make progress are running a client's long scripts. */
	bool is_excused = class == HEALTH_SCRIPTS &&
	    survey->has_script_worker && !survey->script_worker_hangs;

	if (silence->ms >= STALL_MS) {
		finding.trouble = HEALTH_HANGS;
		snprintf(finding.text, sizeof(finding.text),
		    "stalled: %s has made no progress for %" PRIu64 " s",
		    silence->worker, silence->ms / 1000);
	} else if (wait->ms >= STALL_MS && !is_excused) {
		finding.trouble = HEALTH_STALLS;
		snprintf(finding.text, sizeof(finding.text),
		    "stalled: %s could serve none for %" PRIu64 " s",
		    wait->worker, wait->ms / 1000);
	}
	return finding;
}

const char *health_class_name(enum health_class class)
{
	static const char *const names[HEALTH_CLASSES] = {
	    "reads", "writes", "scripts"};

	return names[class];
}
