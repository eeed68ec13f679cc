#include "workers/indexer/backlogs.h"

#include "common/os/clock.h"
#include "common/protocols/search/definition.h"

#define PUBLISH_MS 10U
#define QUERIED_MS 60000U
#define LIST_AFTER_MS 50U
/* A paced import catches up now and then, and its loads must survive that. */
#define UNLIST_AFTER_MS 2000U
#define LAG_MS_MAX 500U
#define SAMPLE_MS (LAG_MS_MAX / (BACKLOG_SAMPLES - 1))
/* A shorter time may be mostly a stay at a target, without any progress. */
#define RATE_MS_MIN 200U

_Static_assert(BACKLOG_PREFIX_BYTES / SEARCH_PREFIXES_MAX >= 1,
    "a backlog has room for the size of each prefix");

void
backlogs_init(struct backlogs *backlogs, const char *runtime_directory)
{
	backlogs->page = backlog_page_map(&backlogs->file, runtime_directory);
	backlogs->page->listed = 0;
}

void
backlogs_deinit(struct backlogs *backlogs)
{
	if (backlogs->page != NULL)
		backlogs->page->listed = 0;
	backlog_page_unmap(&backlogs->file, backlogs->page);
}

/* Writes would wait in vain for an index that is being built, or has failed. */
static bool
deserves_pacing(const struct index *index, uint64_t now_ms)
{
	return index->is_built && index->range_count == 0 &&
	    index->failure.code == STATUS_OK && index->queried_ms != 0 &&
	    now_ms < index->queried_ms + QUERIED_MS;
}

static bool
is_behind(const struct index *index, uint64_t now_ms)
{
	return index_pending_bytes(index) > 0 && index->behind_since_ms != 0 &&
	    now_ms >= index->behind_since_ms + LIST_AFTER_MS;
}

static void
describe_index(struct backlog *backlog, const struct index *index)
{
	size_t offset = 0;

	backlog->index_hash = index->hash;
	backlog->database = (uint8_t)index->database;
	backlog->type = (uint8_t)index_value_type(index);
	backlog->local_load = backlog->heaviest_load = 0;
	backlog->prefix_count = 0;
	for (size_t i = 0; i < index->span_count; i++)
		backlog_add_prefix(
		    backlog, index->spans[i].start, index->span_count, &offset);
}

/* Returns false if all places are taken. */
static bool
list_index(struct backlogs *backlogs, struct index *index, uint64_t now_ms)
{
	for (unsigned i = 0; i < BACKLOGS_MAX; i++) {
		if (backlogs->listed[i].index != NULL)
			continue;
		backlogs->listed[i] =
		    (struct listed_index){.index = index, .behind_ms = now_ms};
		index->is_listed = true;
		describe_index(&backlogs->page->backlogs[i], index);
		return true;
	}
	return false;
}

static void
add_sample(struct listed_index *listed, struct backlog_sample sample)
{
	struct backlog_sample *samples = listed->samples;

	if (listed->sample_count > 0 &&
	    sample.time_ms <
		samples[listed->sample_count - 1].time_ms + SAMPLE_MS)
		return;
	if (listed->sample_count == BACKLOG_SAMPLES)
		memmove(samples, samples + 1,
		    --listed->sample_count * sizeof(*samples));
	samples[listed->sample_count++] = sample;
}

/*
 * The age alone would react late: a loader that is ten times as fast as the
 * index adds five seconds of work before its first change is 500 ms old.
 */
static bool
measure_lag(struct listed_index *listed, uint64_t now_ms)
{
	const struct index *index = listed->index;
	const struct backlog_sample *oldest = &listed->samples[0];
	int64_t pending = (int64_t)index_pending_bytes(index);
	int64_t done = (int64_t)index->noted_bytes - pending;
	int64_t elapsed_ms;

	if (!is_behind(index, now_ms)) {
		listed->sample_count = 0;
		return false;
	}
	listed->behind_ms = now_ms;
	add_sample(listed,
	    (struct backlog_sample){now_ms, (int64_t)index->noted_bytes, done});
	elapsed_ms = (int64_t)(now_ms - oldest->time_ms);
	if (elapsed_ms >= LAG_MS_MAX && done < oldest->noted_bytes)
		return true;
	return elapsed_ms >= RATE_MS_MIN && done > oldest->done_bytes &&
	    pending * elapsed_ms > (done - oldest->done_bytes) * LAG_MS_MAX;
}

static void
update_listed(struct backlogs *backlogs, uint64_t now_ms)
{
	struct backlog_page *page = backlogs->page;
	uint32_t listed_bits = 0;
	uint32_t paced_bits = 0;

	for (unsigned i = 0; i < BACKLOGS_MAX; i++) {
		struct listed_index *listed = &backlogs->listed[i];

		if (listed->index == NULL)
			continue;
		if (measure_lag(listed, now_ms))
			paced_bits |= 1U << i;
		if (backlogs->is_enabled &&
		    deserves_pacing(listed->index, now_ms) &&
		    now_ms < listed->behind_ms + UNLIST_AFTER_MS) {
			page->backlogs[i].total_load = listed->index->load;
			listed_bits |= 1U << i;
		} else {
			listed->index->is_listed = false;
			listed->index = NULL;
		}
	}
	page->paced = paced_bits & listed_bits;
	page->listed = listed_bits;
	page->published_ms = now_ms;
}

void
backlogs_publish(struct backlogs *backlogs, struct index_shared *shared)
{
	uint64_t now_ms = clock_monotonic_ms(&clock_system);
	struct index *index;

	if (now_ms < backlogs->published_ms + PUBLISH_MS)
		return;
	backlogs->published_ms = now_ms;
	TAILQ_FOREACH(index, &shared->busy, busy_link)
		if (backlogs->is_enabled && !index->is_listed &&
		    is_behind(index, now_ms) &&
		    deserves_pacing(index, now_ms) &&
		    !list_index(backlogs, index, now_ms))
			break;
	update_listed(backlogs, now_ms);
}
