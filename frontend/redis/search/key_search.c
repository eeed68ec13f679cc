#include "frontend/redis/search/key_search.h"

#include <stddef.h>

#include "common/base/arena.h"
#include "common/base/mem.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/engine/reader/tcp_reader.h"
#include "common/loop/loop.h"
#include "frontend/core/session/session.h"
#include "frontend/core/store/cold_reads.h"

struct key_search {
	struct key_search_options options;
	struct arena memory; /* of the prefixes */
	size_t finished_count; /* of the prefixes */
	struct buffer resume; /* in the next prefix; empty: at its start */
	uint64_t progress; /* counts the pages that have advanced the search */
	struct cold_wait cold;
	bool has_key;
};

static void
note_key(void *context, const struct tcp_entry *entry)
{
	struct key_search *search = context;

	search->has_key = true;
}

static enum status
read_page(struct key_search *search, struct error *err)
{
	const struct key_search_options *options = &search->options;
	const struct tcp_store store = tcp_reader_store(options->reader);
	struct slice prefix = options->prefixes[search->finished_count];
	struct tcp_range range = {.database = options->database,
	    .start = buffer_size(&search->resume) > 0
		? buffer_slice(&search->resume)
		: prefix,
	    .keys_only = true,
	    .steps_max = VIEW_SCAN_STEPS_DEFAULT,
	    .entries_max = 1};
	struct buffer resume = {0};
	struct buffer end = {0};
	bool is_end = false;
	enum status status;

	buffer_append_prefix_end(&end, prefix);
	range.end = buffer_slice(&end);
	status = store.scan(
	    store.context, &range, note_key, search, &resume, &is_end, err);
	if (status == STATUS_OK) {
		search->finished_count += is_end;
		search->progress +=
		    is_end || !slice_equal(buffer_slice(&resume), range.start);
		buffer_clear(&search->resume, SIZE_MAX);
		buffer_append_slice(&search->resume, buffer_slice(&resume));
	}
	buffer_deinit(&resume);
	buffer_deinit(&end);
	return status;
}

static enum key_search_result
result_of(const struct key_search *search)
{
	if (search->has_key)
		return KEY_SEARCH_FOUND;
	return search->finished_count == search->options.prefix_count
	    ? KEY_SEARCH_NONE
	    : KEY_SEARCH_UNFINISHED;
}

enum status
key_search_step(
    struct key_search *search, enum key_search_result *out, struct error *err)
{
	struct cold_reads *cold = search->options.front->cold;
	enum status status = read_page(search, err);

	*out = result_of(search);
	if (*out == KEY_SEARCH_UNFINISHED && cold_reads_miss(cold)) {
		if (cold_reads_await(cold, &search->cold, search->progress))
			return STATUS_OK;
		/* The pages are evicted again and again, or are unreadable. */
		cold_reads_let_wait(cold, true);
		status = read_page(search, err);
		cold_reads_let_wait(cold, false);
		*out = result_of(search);
	}
	cold_reads_pass(cold);
	if (status == STATUS_OK && *out == KEY_SEARCH_UNFINISHED)
		loop_timer_start(search->options.timer, 0);
	return status;
}

static void
on_read(struct cold_wait *wait)
{
	struct key_search *search = (struct key_search *)((char *)wait -
	    offsetof(struct key_search, cold));

	loop_timer_start(search->options.timer, 0);
}

struct key_search *
key_search_create(const struct key_search_options *options)
{
	struct key_search *search = mem_new(sizeof(*search));
	struct slice *prefixes;

	*search =
	    (struct key_search){.options = *options, .cold.on_read = on_read};
	prefixes = arena_new(
	    &search->memory, options->prefix_count * sizeof(*prefixes));
	for (size_t i = 0; i < options->prefix_count; i++)
		prefixes[i] = arena_dup(&search->memory, options->prefixes[i]);
	search->options.prefixes = prefixes;
	return search;
}

void
key_search_close(struct key_search *search)
{
	if (search == NULL)
		return;
	cold_reads_release(&search->cold);
	buffer_deinit(&search->resume);
	arena_deinit(&search->memory);
	mem_free(search);
}
