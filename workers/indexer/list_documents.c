/*
 * This lists the store, and not the segments, so that an index can be dropped
 * with its documents while it is being built, or cannot grow.
 */
#include "common/protocols/resp/resp_writer.h"
#include "workers/indexer/search/segment/segment_add.h"
#include "workers/indexer/index.h"
#include "workers/indexer/index_commands.h"

/* Checking large documents takes long, and other queries are waiting. */
#define PAGE_MS 10U

struct document_listing {
	uint64_t sequence_max;
	struct slice cursor;
};

static void
parse(struct search_command *command, struct arguments *args)
{
	struct document_listing *listing = command->state;

	listing->sequence_max =
	    arguments_take_count(args, "the sequence", 0, INT64_MAX);
	listing->cursor = arguments_take(args, "the cursor");
	/* The frontend's wait is that of the whole deletion. */
	command->query.timeout_ms = UINT64_MAX;
}

/* As in Redis, a document that cannot be indexed is not deleted. */
static bool
can_index(struct index *index, struct slice key, struct error *err)
{
	struct segment *trial = segment_create(
	    &index->shared->writer.pool, &(struct segment_identity){0});
	struct source *source =
	    &index_aim(index, &index->shared->source)->source;
	bool is_indexed;

	if (source->open(source, key, err))
		segment_add(trial, &index->definition, &index->analyzer, source,
		    key, err);
	is_indexed = trial->indexed_count > 0;
	segment_release(trial);
	return is_indexed;
}

static void
write_page(struct search_command *command, const struct key_page *page,
    struct slice next)
{
	const struct document_listing *listing = command->state;
	uint64_t until_ms = clock_monotonic_ms(command->setup.clock) + PAGE_MS;
	struct buffer *out = &command->reply.bytes;
	struct buffer header = {0};
	size_t count = 0;

	for (size_t i = 0; i < page->count && budget_is_ok(&command->budget);
	     i++) {
		const struct stored_key *stored = &page->keys[i];

		if (i > 0 &&
		    clock_monotonic_ms(command->setup.clock) > until_ms) {
			next = stored->key;
			break;
		}
		if (stored->sequence > listing->sequence_max ||
		    !can_index(command->setup.context, stored->key,
			&command->budget.error))
			continue;
		resp_write_bulk(out, stored->key);
		resp_write_integer(out, (int64_t)stored->sequence);
		count++;
	}
	resp_write_array(&header, 1 + 2 * count);
	resp_write_bulk(&header, next);
	reply_insert(out, 0, &header);
}

static bool
step(struct search_command *command)
{
	const struct document_listing *listing = command->state;
	const struct index *index = command->setup.context;
	size_t span = index->span_count - 1;
	struct key_range range;
	struct key_page page;

	while (span > 0 &&
	    slice_compare(listing->cursor, index->spans[span].start) < 0)
		span--;
	range = index->spans[span];
	if (slice_compare(listing->cursor, range.start) > 0)
		range.start = listing->cursor;
	store_source_list(index_aim(index, &index->shared->source), &range,
	    &page, &command->budget.error);
	write_page(command, &page,
	    buffer_size(&page.resume) == 0 && span + 1 < index->span_count
		? index->spans[span + 1].start
		: buffer_slice(&page.resume));
	key_page_deinit(&page);
	return true;
}

const struct command_type list_documents = {
    sizeof(struct document_listing), false, parse, step, NULL};
