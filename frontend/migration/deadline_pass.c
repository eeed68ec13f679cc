#include "frontend/migration/deadline_pass.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/buffer.h"
#include "common/types/value_type.h"
#include "frontend/client/failover.h"
#include "frontend/migration/batch_writer.h"
#include "frontend/migration/deadline.h"
#include "frontend/migration/held_fields.h"
#include "frontend/migration/redis_client.h"
#include "frontend/protocol/frame_format.h"
#include "frontend/protocol/frame_reply.h"
#include "frontend/protocol/frame_request.h"

#define PAGE_KEYS 10000
/* Keys that one script changes. */
#define SCRIPT_KEYS 500

/*
 * By the same rule as deadline_of(). Numbers are exact: a double has them up to
 * 2^53.
 */
static const char script[] =
    "local hold, horizon, changed = tonumber(ARGV[1]), tonumber(ARGV[2]), 0 "
    "for i = 1, #KEYS do "
    "local now = redis.call('PEXPIRETIME', KEYS[i]) "
    "if now > 0 then "
    "local wanted = now % hold "
    "if wanted < horizon then wanted = wanted + hold end "
    "if wanted ~= now then "
    "redis.call('PEXPIREAT', KEYS[i], string.format('%.0f', wanted)) "
    "changed = changed + 1 end end end "
    "return changed";

static bool
is_wrong(const struct deadline_pass *pass, uint64_t deadline_ms)
{
	return deadline_ms != 0 &&
	    deadline_of(deadline_ms % DEADLINE_HOLD_MS, pass->horizon_ms) !=
	    deadline_ms;
}

/* Has the node look at these keys once more, and change them. */
static enum status
change(const struct deadline_pass *pass, struct redis_client *client,
    const struct slice *keys, size_t count, struct error *err)
{
	struct slice words[SCRIPT_KEYS + 5] = {
	    slice_of_string("EVAL"), slice_of(script, sizeof(script) - 1)};
	const struct redis_reply *reply;
	char numbers[3][24];

	snprintf(numbers[0], sizeof(numbers[0]), "%zu", count);
	snprintf(numbers[1], sizeof(numbers[1]), "%" PRIu64, DEADLINE_HOLD_MS);
	/* Each number is one that a double has. */
	snprintf(numbers[2], sizeof(numbers[2]), "%" PRIu64,
	    pass->horizon_ms < DEADLINE_HOLD_MS ? pass->horizon_ms
						: DEADLINE_HOLD_MS);
	words[2] = slice_of_string(numbers[0]);
	memcpy(words + 3, keys, count * sizeof(keys[0]));
	words[3 + count] = slice_of_string(numbers[1]);
	words[4 + count] = slice_of_string(numbers[2]);
	redis_client_send(client, words, count + 5);
	if (redis_client_receive(client, &reply, err) != STATUS_OK)
		return err->code;
	if (reply->type == REDIS_REPLY_INTEGER)
		return STATUS_OK;
	return error_set(err, STATUS_UNAVAILABLE,
	    "the node cannot update the deadlines: %.*s", (int)reply->text.size,
	    (const char *)reply->text.data);
}

static enum status
change_page(const struct deadline_pass *pass, struct redis_client *client,
    struct slice list, struct error *err)
{
	struct slice keys[SCRIPT_KEYS];
	struct frame_entry entry;
	size_t count = 0;

	while (frame_reply_next_entry(&list, &entry)) {
		if (is_wrong(pass, entry.ttl_ms) &&
		    key_range_has(&pass->range, entry.key))
			keys[count++] = entry.key;
		if (count < SCRIPT_KEYS)
			continue;
		if (change(pass, client, keys, count, err) != STATUS_OK)
			return err->code;
		count = 0;
	}
	return count == 0 ? STATUS_OK : change(pass, client, keys, count, err);
}

static enum status
release_fields(const struct deadline_pass *pass, struct redis_client *client,
    struct slice list, struct error *err)
{
	struct slice hashes[HELD_FIELDS_KEYS_MAX];
	struct frame_entry entry;
	size_t count = 0;

	while (frame_reply_next_entry(&list, &entry)) {
		if (entry.type == VALUE_HASH &&
		    key_range_has(&pass->range, entry.key))
			hashes[count++] = entry.key;
		if (count < HELD_FIELDS_KEYS_MAX)
			continue;
		if (held_fields_release(client, hashes, count, err) !=
		    STATUS_OK)
			return err->code;
		count = 0;
	}
	return held_fields_release(client, hashes, count, err);
}

struct page_job {
	const struct deadline_pass *pass;
	const struct frame_request *request;
	struct frame_reply *page;
};

/* Reads the page of the request, and corrects its deadlines. */
static enum status
correct_page(void *context, struct redis_client *client, struct error *err)
{
	const struct page_job *job = context;
	const struct deadline_pass *pass = job->pass;
	const struct frame_request *request = job->request;
	struct frame_reply *page = job->page;
	const struct redis_reply *reply;

	if (failover_call(pass->nodes, request, page, err) != STATUS_OK)
		return err->code;
	redis_client_send_line(client, "SELECT %u", request->database);
	if (redis_client_receive(client, &reply, err) != STATUS_OK)
		return err->code;
	if (change_page(pass, client, page->list, err) != STATUS_OK)
		return err->code;
	return pass->releases_fields
	    ? release_fields(pass, client, page->list, err)
	    : STATUS_OK;
}

enum status
deadline_pass_run(const struct deadline_pass *pass, struct error *err)
{
	struct frame_request request = {
	    .opcode = FRAME_OPCODE_SCAN,
	    .flags = FRAME_KEYS_ONLY | FRAME_WITH_DEADLINES | FRAME_WITH_TYPES |
		frame_consistency_flag(CONSISTENCY_QUORUM),
	    .start = pass->range.start,
	    .end = pass->range.end,
	    .count_max = PAGE_KEYS,
	};
	unsigned database = pass->first_database;
	struct buffer next = {0};

	while (database <= pass->last_database) {
		struct frame_reply page;
		struct page_job job = {pass, &request, &page};

		request.database = (uint8_t)database;
		if ((pass->on_page != NULL &&
			pass->on_page(pass->context, err) != STATUS_OK) ||
		    batch_writer_call(pass->writer, correct_page, &job, err) !=
			STATUS_OK)
			break;
		buffer_clear(&next, SIZE_MAX);
		buffer_append_slice(
		    &next, page.more ? page.next : pass->range.start);
		request.start = buffer_slice(&next);
		database += !page.more;
	}
	buffer_deinit(&next);
	return database > pass->last_database ? STATUS_OK : err->code;
}
