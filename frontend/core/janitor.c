#include "frontend/core/janitor.h"

#include <stdbool.h>

#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/command/batch.h"
#include "common/command/key_space.h"
#include "common/loop/loop.h"
#include "common/lsm/view/view_reader.h"
#include "common/lsm/view/view_scan.h"
#include "common/metrics/metrics.h"
#include "common/types/elements.h"
#include "common/types/large.h"
#include "frontend/core/cold_reads.h"
#include "frontend/core/element_rules.h"
#include "frontend/core/front.h"
#include "frontend/core/key_reader.h"
#include "frontend/core/reads.h"
#include "frontend/core/session_requests.h"
#include "frontend/write_client/write_client.h"

/* Between rounds, and where there is nothing left to do. */
#define BUSY_MS 20
#define IDLE_MS 1000
/* Until the store is asked again to go over to other rules. */
#define REFUSED_MS 5000

/* A round looks at so many versions, and deletes so many buckets. */
#define LOOKS_MAX 64u
#define BUCKETS_PER_ROUND COLLECTION_BUCKETS_MAX

/* One with more is deleted as a range, of which a memtable takes 128. */
#define LISTED_BUCKETS_MAX 8192u

struct janitor {
	struct write_waiter waiter; /* first */
	struct front *front;
	struct key_reader keys;
	struct loop_timer *timer;
	struct cold_wait cold;
	uint64_t rounds;
	/* Where the list goes on; empty: from its beginning. */
	struct buffer resume;
	struct buffer lists; /* of the round, sized: one for each COLLECT */
	size_t bucket_count; /* that they delete */
	size_t last_count; /* lists that end a version */
	bool has_range;
	bool asks_for_rules; /* the write under way does */
	uint64_t pause_ms; /* until the next round */
};

static void
run_later(struct janitor *janitor, uint64_t ms)
{
	loop_timer_start(janitor->timer, ms);
}

static void
forget_lists(struct janitor *janitor)
{
	buffer_deinit(&janitor->lists);
	janitor->bucket_count = 0;
	janitor->last_count = 0;
	janitor->has_range = false;
}

/* Looking */

enum verdict {
	IS_OWNED,
	IS_GARBAGE,
	/*
	 * Its key has expired. Where a node alone has its clock set, that may
	 * come back (common/command/TIME.md), until it is gone from the disk.
	 */
	IS_HIDDEN,
};

static bool
has_version(const struct entry *entry, uint64_t version)
{
	struct large large;

	return entry->kind == ENTRY_PUT && entry->type != VALUE_STRING &&
	    large_open(entry->value, &large) && large.version == version;
}

static enum status
judge(struct janitor *janitor, uint64_t version, enum verdict *out,
    struct error *err)
{
	struct large_key key = large_owner_key(version);
	struct view_reader *view = janitor->keys.view;
	struct entry entry;
	struct slice owner;
	enum lookup lookup;
	bool found;

	*out = IS_GARBAGE;
	if (key_reader_ask(&janitor->keys, ELEMENTS_DATABASE,
		large_key_slice(&key), &entry, &found, err) != STATUS_OK)
		return err->code;
	if (!found)
		return STATUS_OK;
	arena_deinit(&janitor->keys.memory);
	owner = arena_dup(&janitor->keys.memory, entry.value);
	if (view_reader_get(view, owner, &entry, &lookup, err) != STATUS_OK)
		return err->code;
	if (lookup == LOOKUP_FOUND) {
		*out = has_version(&entry, version) ? IS_OWNED : IS_GARBAGE;
		return STATUS_OK;
	}
	if (janitor->front->reads != NULL)
		return STATUS_OK;
	if (view_reader_find(view, owner, &entry, &lookup, err) != STATUS_OK)
		return err->code;
	if (lookup == LOOKUP_FOUND && has_version(&entry, version))
		*out = IS_HIDDEN;
	return STATUS_OK;
}

/*
 * Reads a page of keys, which may have none where there are others behind it;
 * STATUS_COLD if these are on the disk.
 */
static enum status
read_page(struct janitor *janitor, const struct key_range *range,
    size_t entries_max, struct view_scan **scan, struct view_scan_page *page,
    struct error *err)
{
	const struct view_scan_limits limits = {.entries_max = entries_max,
	    .bytes_max = SIZE_MAX,
	    .steps_max = 2 * entries_max,
	    .keys_only = true};

	if (key_reader_scan(&janitor->keys, ELEMENTS_DATABASE, range, scan,
		err) != STATUS_OK)
		return err->code;
	if (view_scan_read(*scan, &limits, page, err) == STATUS_OK &&
	    (page->count > 0 || page->is_end ||
		!cold_reads_miss(janitor->front->cold)))
		return STATUS_OK;
	if (page->count == 0 && !page->is_end)
		(void)error_set(err, STATUS_COLD, "it is on the disk");
	view_scan_close(*scan);
	return err->code;
}

/* Finds what is left of its buckets, as far as the round may delete them. */
static enum status
find_buckets(struct janitor *janitor, struct collection *collection,
    struct buffer *buckets, struct error *err)
{
	struct large_key start = large_bucket_key(collection->version, 0);
	struct large_key end = large_owner_key(collection->version + 1);
	const struct key_range range = {
	    large_key_slice(&start), large_key_slice(&end)};
	size_t room = BUCKETS_PER_ROUND - janitor->bucket_count;
	struct view_scan_page page = {0};
	struct view_scan *scan;

	if (read_page(janitor, &range, LISTED_BUCKETS_MAX, &scan, &page, err) !=
	    STATUS_OK)
		return err->code;
	collection->has_all = page.count == LISTED_BUCKETS_MAX;
	collection->is_last =
	    collection->has_all || (page.is_end && page.count <= room);
	janitor->has_range |= collection->has_all;
	for (size_t i = 0; !collection->has_all && i < page.count && i < room;
	     i++) {
		uint32_t bucket;

		if (!large_bucket_take(
			key_reader_strip(&janitor->keys, ELEMENTS_DATABASE,
			    page.entries[i].key),
			&bucket))
			continue;
		u32_append(buckets, bucket);
		janitor->bucket_count++;
	}
	view_scan_close(scan);
	return STATUS_OK;
}

static void
add_list(struct janitor *janitor, const struct collection *collection)
{
	struct buffer list = {0};

	elements_collect(&list, collection);
	sized_append(&janitor->lists, buffer_slice(&list));
	buffer_deinit(&list);
	janitor->last_count += collection->is_last;
}

/* Adds a COLLECT for a version that is due. */
static enum status
look_at(struct janitor *janitor, struct slice key, struct error *err)
{
	struct collection collection = {0};
	struct buffer buckets = {0};
	enum verdict verdict;

	if (!large_due_take(key, &collection.due_ms, &collection.version))
		return STATUS_OK;
	if (judge(janitor, collection.version, &verdict, err) != STATUS_OK ||
	    (verdict == IS_GARBAGE &&
		find_buckets(janitor, &collection, &buckets, err) !=
		    STATUS_OK)) {
		buffer_deinit(&buckets);
		return err->code;
	}
	collection.buckets = buffer_slice(&buckets);
	if (verdict != IS_HIDDEN)
		add_list(janitor, &collection);
	buffer_deinit(&buckets);
	return STATUS_OK;
}

/* Looks at what is due next. */
static enum status
look(struct janitor *janitor, struct error *err)
{
	struct large_key first = large_due_key(0, 0);
	struct large_key end =
	    large_due_key(view_reader_now_ms(janitor->keys.view) + 1, 0);
	struct key_range range = {
	    large_key_slice(&first), large_key_slice(&end)};
	struct view_scan_page page = {0};
	struct buffer resume = {0};
	struct view_scan *scan;
	enum status status = STATUS_OK;
	size_t done = 0;

	if (buffer_size(&janitor->resume) > 0)
		range.start = buffer_slice(&janitor->resume);
	if (read_page(janitor, &range, LOOKS_MAX, &scan, &page, err) !=
	    STATUS_OK)
		return err->code;
	while (status == STATUS_OK && done < page.count &&
	    janitor->bucket_count < BUCKETS_PER_ROUND && !janitor->has_range)
		status = look_at(janitor,
		    key_reader_strip(&janitor->keys, ELEMENTS_DATABASE,
			page.entries[done++].key),
		    err);
	/* One that is not done with comes again. */
	if (status == STATUS_OK && (done < page.count || !page.is_end))
		buffer_append_slice(&resume,
		    key_reader_strip(&janitor->keys, ELEMENTS_DATABASE,
			done < page.count ? page.entries[done].key
					  : view_scan_resume_key(scan)));
	view_scan_close(scan);
	buffer_deinit(&janitor->resume);
	janitor->resume = resume;
	return status;
}

/* Writing */

/* Has these lists applied, each as a group; what fails comes again. */
static bool
send(struct janitor *janitor)
{
	struct write_client *client = janitor->front->write_client;
	struct slice lists = buffer_slice(&janitor->lists);
	struct command command = {.op = COMMAND_ELEMENTS,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string("janitor"),
	    .delta = LARGE_RULES};
	struct batch_builder *batch;
	struct error ignored;
	bool has_one = false;

	if (lists.size == 0 ||
	    write_client_begin(client, &batch, &ignored) != STATUS_OK)
		return false;
	while (sized_take(&lists, &command.value)) {
		if (!batch_builder_add(batch, &command)) {
			batch_builder_discard_group(batch);
			break;
		}
		batch_builder_end_group(batch);
		has_one = true;
	}
	if (has_one)
		(void)write_client_commit(client, &janitor->waiter);
	return has_one;
}

static void
on_result(struct write_waiter *waiter, const struct write_result *result)
{
	struct janitor *janitor = (struct janitor *)waiter;
	bool was_refused =
	    janitor->asks_for_rules && result->outcome != WRITE_JUDGED;

	if (result->outcome == WRITE_JUDGED)
		metrics_add(METRIC_LARGE_COLLECTED, 0, 0, janitor->last_count);
	janitor->asks_for_rules = false;
	run_later(janitor, was_refused ? REFUSED_MS : janitor->pause_ms);
}

/* Rounds */

/* STATUS_COLD: what is needed is on the disk. */
static enum status
run_round(struct janitor *janitor, struct error *err)
{
	unsigned rules;

	janitor->pause_ms = IDLE_MS;
	if (view_reader_refresh(janitor->keys.view, err) != STATUS_OK ||
	    element_rules_find(janitor->keys.view, &rules, err) != STATUS_OK)
		return err->code;
	if (rules == ELEMENTS_RULES) {
		janitor->asks_for_rules =
		    element_rules_ask(janitor->front, &janitor->waiter);
		if (!janitor->asks_for_rules)
			run_later(janitor, IDLE_MS);
		return STATUS_OK;
	}
	if (rules > ELEMENTS_RULES && look(janitor, err) != STATUS_OK)
		return err->code;
	if (!janitor->has_range && buffer_size(&janitor->resume) > 0)
		janitor->pause_ms = BUSY_MS;
	if (!send(janitor))
		run_later(janitor, janitor->pause_ms);
	return STATUS_OK;
}

static void
run(void *context)
{
	struct janitor *janitor = context;
	struct front *front = janitor->front;
	struct error err;

	forget_lists(janitor);
	if (front->stage != FRONT_SERVES)
		return;
	if (front->reads != NULL && !reads_leads(front->reads)) {
		run_later(janitor, IDLE_MS);
		return;
	}
	if (run_round(janitor, &err) == STATUS_OK) {
		cold_reads_pass(front->cold);
		return;
	}
	if (err.code != STATUS_COLD ||
	    !cold_reads_await(front->cold, &janitor->cold, ++janitor->rounds))
		run_later(janitor, IDLE_MS);
}

/* The disk has read what was missing. */
static void
on_read(struct cold_wait *wait)
{
	run((struct janitor *)((char *)wait - offsetof(struct janitor, cold)));
}

struct janitor *
janitor_start(struct front *front)
{
	struct janitor *janitor = mem_new(sizeof(*janitor));

	janitor->waiter.on_result = on_result;
	janitor->front = front;
	janitor->keys.view = front->reader;
	janitor->cold.on_read = on_read;
	janitor->timer = loop_timer_create(front->loop, run, janitor);
	run_later(janitor, IDLE_MS);
	return janitor;
}

void
janitor_close(struct janitor *janitor)
{
	if (janitor == NULL)
		return;
	cold_reads_release(&janitor->cold);
	loop_timer_close(janitor->timer);
	forget_lists(janitor);
	buffer_deinit(&janitor->resume);
	key_reader_deinit(&janitor->keys);
	mem_free(janitor);
}
