#include "storaged/commit/index_feed.h"

#include "common/base/arithmetic.h"
#include "common/codec/append.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/feed/feed_format.h"
#include "common/engine/feed/feed_writer.h"
#include "common/os/random.h"
#include "common/os/small_file.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "storaged/options/shard_config.h"

#define RING_BYTES_MAX (4U << 20)
/* In the file, for the sequence: a power cut may lose visible writes. */
#define UNSYNCED UINT64_MAX

/* The lineage holds in a store that is recovered up to `sequence`. */
static bool
write_lineage(const struct index_feed *feed, uint64_t sequence)
{
	const struct shard_config *config = feed->config;
	struct buffer bytes = {0};
	struct error ignored;

	buffer_append(&bytes, feed->lineage, sizeof(feed->lineage));
	u64_append(&bytes, sequence);
	/* On a full disk, no file is right too: it begins a new lineage. */
	return small_file_replace(config->options.fs, config->directory,
		   STORE_LINEAGE, &bytes, &ignored) == STATUS_OK ||
	    store_mark_remove(config->options.fs, config->directory,
		STORE_LINEAGE, &ignored) == STATUS_OK;
}

static bool
find_lineage(struct index_feed *feed, uint64_t sequence, bool is_continued)
{
	const struct engine_options *options = &feed->config->options;
	uint64_t wanted = options->sync == ENGINE_SYNC_ALWAYS ? 0 : UNSYNCED;
	const size_t size = sizeof(feed->lineage) + sizeof(sequence);
	struct buffer bytes = {0};
	bool is_stored = false;
	struct error ignored;

	random_fill(feed->lineage, sizeof(feed->lineage));
	if (small_file_read(options->fs, feed->config->directory, STORE_LINEAGE,
		size, &bytes, &ignored) == STATUS_OK &&
	    buffer_size(&bytes) == size &&
	    (is_continued ||
		u64_load(bytes.data + STORE_ID_BYTES) <= sequence)) {
		memcpy(feed->lineage, bytes.data, STORE_ID_BYTES);
		is_stored = u64_load(bytes.data + STORE_ID_BYTES) == wanted;
	}
	buffer_deinit(&bytes);
	return is_stored || write_lineage(feed, wanted);
}

/* All keys pass, until the indexer has read the definitions at `sequence`. */
static void
suspend_filter(struct index_feed *feed, uint64_t sequence)
{
	feed->defined_sequence = sequence;
	feed->filter.sequence = 0;
	memset(feed->filter.nodes, KEY_FILTER_ENDS, SYSTEM_DATABASE);
}

void
index_feed_open(struct index_feed *feed, const struct shard_config *config,
    uint64_t sequence, bool is_continued)
{
	struct feed_writer_options options = {
	    .folder = config->runtime_directory,
	    .name = INDEX_FEED_NAME,
	    .store_id = feed->lineage,
	    .bytes = u64_max(FEED_BYTES_MIN,
		u64_min(config->options.feed_bytes, RING_BYTES_MAX))};
	struct error ignored;

	feed->config = config;
	suspend_filter(feed, sequence);
	if (find_lineage(feed, sequence, is_continued) &&
	    feed_writer_open(&options, sequence, &feed->ring, &ignored) ==
		STATUS_OK)
		feed->is_live = feed_writer_is_live(feed->ring);
}

void
index_feed_close(struct index_feed *feed, uint64_t sequence)
{
	if (feed->ring != NULL &&
	    feed->config->options.sync != ENGINE_SYNC_ALWAYS)
		(void)write_lineage(feed, sequence);
	feed_writer_close(feed->ring);
}

void
index_feed_put(struct index_feed *feed, const struct key_spaces *spaces,
    const struct entry *entry)
{
	unsigned database = (unsigned)key_space_database(spaces, entry->key);
	struct slice key;

	if (database > SYSTEM_DATABASE)
		return;
	key = key_space_strip(spaces, database, entry->key);
	if (database == SYSTEM_DATABASE &&
	    slice_starts_with(key, slice_of_string(INDEX_KEY_PREFIX)))
		suspend_filter(feed, entry->sequence);
	else if (!key_filter_passes(&feed->filter, (uint8_t)database, key))
		return;
	feed_writer_add(feed->ring,
	    &(struct change){.sequence = entry->sequence,
		.database = (uint8_t)database,
		.key = key});
}

void
index_feed_delete_range(struct index_feed *feed,
    const struct key_spaces *spaces, const struct range_tombstone *range)
{
	if (key_space_database(spaces, range->start) != (int)ELEMENTS_DATABASE)
		feed_writer_add(feed->ring,
		    &(struct change){.sequence = range->sequence,
			.kind = CHANGE_DELETE_RANGE,
			.key = range->start,
			.value = range->end});
}

/* The indexer polls, so the time stands still, and no reader is woken. */
void
index_feed_publish(struct index_feed *feed, uint64_t sequence)
{
	if (feed->ring != NULL)
		feed_writer_publish(feed->ring, sequence, 0);
}

void
index_feed_tick(struct index_feed *feed, uint64_t sequence, uint64_t now_ms)
{
	struct buffer bytes = {0};
	struct error ignored;

	/* The runtime directory may have been full: the next commit retries. */
	if (feed->ring == NULL)
		feed->config = NULL;
	if (feed->ring == NULL ||
	    feed_writer_tick(feed->ring, now_ms, &ignored) != STATUS_OK)
		return;
	/*
	 * Definitions, and writes not published yet, were missed while it was
	 * off.
	 */
	if (!feed->is_live) {
		suspend_filter(feed, sequence);
		feed_writer_add_gap(feed->ring, sequence);
	}
	feed->is_live = feed_writer_is_live(feed->ring);
	if (feed->is_live && feed->filter.sequence == 0 &&
	    small_file_read(file_system_real(),
		feed->config->options.runtime_directory, KEY_FILTER_PATH,
		sizeof(feed->filter), &bytes, &ignored) == STATUS_OK &&
	    buffer_size(&bytes) == sizeof(feed->filter) &&
	    u64_load(bytes.data) >= feed->defined_sequence)
		memcpy(&feed->filter, bytes.data, sizeof(feed->filter));
	buffer_deinit(&bytes);
}
