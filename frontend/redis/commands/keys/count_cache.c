#include "frontend/redis/commands/keys/count_cache.h"

#include "common/base/mem.h"
#include "common/engine/command/key_space.h"
#include "common/engine/lsm/view/view_description.h"
#include "common/engine/lsm/view/view_reader.h"

#define EXPIRING_AGE_MS_MAX 100

struct cached_count {
	struct store_version version;
	struct key_count count;
	uint64_t stale_ms; /* if its keys may expire */
	bool is_present;
	bool is_exact;
};

struct count_cache {
	struct view_reader *reader;
	struct cached_count databases[SYSTEM_DATABASE + 1];
};

struct count_cache *
count_cache_create(struct view_reader *reader)
{
	struct count_cache *cache = mem_new(sizeof(*cache));

	cache->reader = reader;
	return cache;
}

void
count_cache_close(struct count_cache *cache)
{
	mem_free(cache);
}

struct store_version
store_version_of(struct view_reader *reader)
{
	const struct view_description *view = view_reader_describe(reader);

	if (view == NULL)
		return (struct store_version){0};
	return (struct store_version){
	    .sequence = view_reader_sequence(reader),
	    .incarnation = view->incarnation,
	    .view = view->number,
	    .range_sequence = view_reader_newest_range(reader),
	    .now_ms = view_reader_now_ms(reader),
	};
}

struct store_version
count_cache_version(const struct count_cache *cache)
{
	return cache != NULL ? store_version_of(cache->reader)
			     : (struct store_version){0};
}

void
count_cache_add(struct count_cache *cache, unsigned database,
    const struct store_version *version, const struct key_count *count,
    bool is_exact)
{
	if (cache != NULL)
		cache->databases[database] =
		    (struct cached_count){.version = *version,
			.count = *count,
			.stale_ms = version->now_ms + EXPIRING_AGE_MS_MAX,
			.is_present = true,
			.is_exact = is_exact};
}

void
count_cache_add_exact(struct count_cache *cache, unsigned database,
    const struct store_version *version, const struct key_count *count,
    uint64_t stale_ms)
{
	count_cache_add(cache, database, version, count, true);
	if (cache != NULL)
		cache->databases[database].stale_ms = stale_ms;
}

bool
count_cache_find(const struct count_cache *cache, unsigned database,
    const struct store_version *now, struct key_count *out, bool *is_exact)
{
	const struct cached_count *cached;
	uint64_t writes;
	bool may_expire;

	if (cache == NULL || !cache->databases[database].is_present)
		return false;
	cached = &cache->databases[database];
	writes = now->sequence - cached->version.sequence;
	may_expire =
	    cached->count.expiring > 0 || cached->count.has_field_deadlines;
	if (now->incarnation != cached->version.incarnation ||
	    now->view != cached->version.view ||
	    now->range_sequence != cached->version.range_sequence ||
	    writes > cached->count.keys / COUNT_DRIFT_DIVISOR ||
	    (may_expire &&
		(now->now_ms < cached->version.now_ms ||
		    now->now_ms >= cached->stale_ms)))
		return false;
	*out = cached->count;
	*is_exact = cached->is_exact && writes == 0 && !may_expire;
	return true;
}
