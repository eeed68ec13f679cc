#include "frontend/core/eviction/deadline_feed.h"

#include "common/base/buffer.h"
#include "common/engine/feed/feed_reader.h"

void
deadline_feed_init(struct deadline_feed *feed, const char *runtime_directory)
{
	*feed = (struct deadline_feed){0};
	path_join(feed->folder, runtime_directory, "shard-0");
}

static void
close_reader(struct deadline_feed *feed)
{
	feed_reader_close(feed->reader);
	feed->reader = NULL;
	lasting_ranges_deinit(&feed->ranges);
}

void
deadline_feed_stop(struct deadline_feed *feed)
{
	close_reader(feed);
	feed_close(feed->feed);
	feed->feed = NULL;
}

/* Returns false at a gap, and at a handover, which reveals keys. */
static bool
apply_changes(struct deadline_feed *feed, uint64_t sequence)
{
	struct change change = {0};
	struct buffer name = {0};
	enum feed_result result;
	uint64_t ignored;

	do {
		result = feed_reader_next(feed->reader, &change, &ignored);
		if (result == FEED_CHANGE && change_is_handover(&change))
			result = FEED_GAP;
		if (result != FEED_CHANGE || change.kind != CHANGE_PUT ||
		    change.deadline_ms == 0)
			continue;
		buffer_clear(&name, SIZE_MAX);
		buffer_append_byte(&name, change.database);
		buffer_append_slice(&name, change.key);
		lasting_ranges_exclude(&feed->ranges, buffer_slice(&name));
	} while (result == FEED_CHANGE && change.sequence <= sequence);
	buffer_deinit(&name);
	return result != FEED_GAP;
}

struct lasting_ranges *
deadline_feed_follow(struct deadline_feed *feed, uint64_t sequence)
{
	struct error ignored;
	uint64_t start;

	if (feed->feed != NULL && !feed_is_current(feed->feed))
		deadline_feed_stop(feed);
	if (feed->feed == NULL &&
	    feed_open(feed->folder, &feed->feed, &ignored) != STATUS_OK)
		return NULL;
	if (feed->reader != NULL && !apply_changes(feed, sequence))
		close_reader(feed);
	if (feed->reader == NULL &&
	    (!feed_is_live(feed->feed, &start) ||
		!feed_reader_open(feed->feed, start, &feed->reader)))
		return NULL;
	return &feed->ranges;
}
