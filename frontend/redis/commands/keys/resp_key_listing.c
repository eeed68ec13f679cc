/*
 * KEYS. The command scans a snapshot in bounded steps and gathers the matches.
 * If they become too many, it starts over as a deferred reply
 * (resp_deferred.h): one pass counts the matches for the array header, and a
 * second pass sends them. In a MULTI it cannot yield, so it defers at once.
 */
#include "common/codec/glob.h"
#include "frontend/redis/commands/replies/resp_deferred.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/replies/resp_long_read.h"
#include "common/protocols/resp/resp_writer.h"
#include "common/engine/reader/tcp_store.h"

/* A smaller reply is not worth the second pass. */
#define GATHERED_BYTES_MIN (1u << 20)

struct matcher {
	struct slice pattern;
	bool matches_all;
	struct buffer *out; /* NULL: the matches are only counted */
	uint64_t *count;
};

struct keys_part {
	struct resp_part part; /* first */
	bool has_header;
	uint64_t count;
};

static struct matcher
matcher_of(struct slice pattern, struct buffer *out, uint64_t *count)
{
	return (struct matcher){
	    pattern, slice_equal(pattern, slice_of_string("*")), out, count};
}

static void
match_key(void *context, const struct tcp_entry *entry)
{
	struct matcher *matcher = context;

	if (!matcher->matches_all &&
	    !glob_matches(matcher->pattern, entry->key))
		return;
	if (matcher->out != NULL)
		resp_write_bulk(matcher->out, entry->key);
	++*matcher->count;
}

/* Scans from the part's position, and advances it. */
static enum status
scan_page(struct resp_part *part, const struct tcp_store *store,
    struct matcher *matcher, bool *is_end, struct error *err)
{
	struct slice prefix = glob_prefix(matcher->pattern);
	struct buffer start = part->position;
	struct buffer end = {0};
	struct tcp_range range = {.database = part->database,
	    .start = buffer_size(&start) > 0 ? buffer_slice(&start) : prefix,
	    .keys_only = true,
	    .steps_max = TCP_STEPS_MAX,
	    .entries_max = SIZE_MAX,
	    .bytes_max = REPLY_CHUNK_BYTES};
	enum status status;

	buffer_append_prefix_end(&end, prefix);
	range.end = buffer_slice(&end);
	part->position = (struct buffer){0};
	status = store->scan(store->context, &range, match_key, matcher,
	    &part->position, is_end, err);
	buffer_deinit(&start);
	buffer_deinit(&end);
	return status;
}

static enum status
step_keys(struct resp_part *part, const struct tcp_store *store,
    struct buffer *out, bool *is_end, struct error *err)
{
	struct keys_part *keys = (struct keys_part *)part;
	struct matcher matcher = matcher_of(buffer_slice(&part->arguments),
	    keys->has_header ? out : NULL, &keys->count);

	if (keys->has_header)
		return scan_page(part, store, &matcher, is_end, err);
	if (scan_page(part, store, &matcher, &keys->has_header, err) !=
	    STATUS_OK) {
		/* No byte of the reply has been sent yet. */
		resp_read_fail(err, out);
		*is_end = true;
	} else if (keys->has_header) {
		resp_write_array(out, keys->count);
	}
	return STATUS_OK;
}

static enum answer
gather_keys(struct resp_call *call)
{
	struct slice pattern = call->arguments[1];
	struct tcp_task *task = call->task;
	struct matcher matcher =
	    matcher_of(pattern, &task->gathered, &task->count);
	const struct resp_part_options options = {
	    .size = sizeof(struct keys_part),
	    .step = step_keys,
	    .arguments = pattern};
	size_t bytes;
	struct error err;
	bool is_end;

	if (!glob_is_allowed(pattern))
		return resp_refuse(call, GLOB_ERROR_LIMIT);
	if (!call->may_move && resp_can_defer(call)) {
		(void)resp_defer(call, &options);
		return ANSWER_REPLIED;
	}
	task->is_started = true;
	if (resp_scan_prefix(call, glob_prefix(pattern), match_key, &matcher,
		&is_end, &err) != STATUS_OK)
		return resp_reply_failure(call, &err);
	bytes = buffer_size(&task->gathered);
	if (bytes > RESP_REPLY_BYTES_MAX)
		return resp_refuse_limit(call,
		    "ERR the reply would have over %u bytes, the limit in a "
		    "script or a transaction with writes; use SCAN",
		    RESP_REPLY_BYTES_MAX);
	if (is_end)
		return resp_reply_items(call, task->count, &task->gathered);
	if (bytes <= GATHERED_BYTES_MIN || bytes <= resp_inline_bytes(call) ||
	    !resp_can_defer(call))
		return ANSWER_AGAIN;
	(void)resp_defer(call, &options);
	return ANSWER_REPLIED;
}

enum answer
resp_run_keys(struct resp_call *call)
{
	return resp_long_read_run(call, SNAPSHOT_SCAN, gather_keys);
}
