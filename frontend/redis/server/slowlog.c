#include "frontend/redis/server/slowlog.h"

#include <stdio.h>

#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/os/clock.h"
#include "frontend/core/trace/trace_words.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/client_address.h"
#include "frontend/redis/server/resp_state.h"

void
slowlog_init(struct slowlog *slowlog)
{
	*slowlog = (struct slowlog){
	    .count_max = SLOWLOG_COUNT_MAX,
	    .threshold_us = SLOWLOG_THRESHOLD_US,
	};
	TAILQ_INIT(&slowlog->all);
}

static void
drop_last(struct slowlog *slowlog)
{
	struct slow_command *last = TAILQ_LAST(&slowlog->all, slow_commands);

	TAILQ_REMOVE(&slowlog->all, last, link);
	slowlog->count--;
	slowlog->bytes -= buffer_size(&last->record);
	buffer_deinit(&last->record);
	mem_free(last);
}

void
slowlog_clear(struct slowlog *slowlog)
{
	while (slowlog->count > 0)
		drop_last(slowlog);
}

void
slowlog_trim(struct slowlog *slowlog)
{
	while (slowlog->count > slowlog->count_max ||
	    slowlog->bytes > SLOWLOG_BYTES_MAX)
		drop_last(slowlog);
}

static void
append_argument(
    struct buffer *record, const struct resp_call *call, uint32_t index)
{
	struct slice argument = call->arguments[index];
	struct buffer text = {0};
	size_t left;

	if (resp_is_secret(call->arguments, index))
		argument = slice_of_string(TRACE_REDACTED);
	if (argument.size <= SLOWLOG_ARGUMENT_BYTES_MAX) {
		resp_write_bulk(record, argument);
		return;
	}
	left = argument.size - SLOWLOG_ARGUMENT_BYTES_MAX;
	buffer_append(&text, argument.data, SLOWLOG_ARGUMENT_BYTES_MAX);
	buffer_printf(&text, "... (%zu more bytes)", left);
	resp_write_bulk(record, buffer_slice(&text));
	buffer_deinit(&text);
}

void
slowlog_add(struct slowlog *slowlog, const struct resp_call *call,
    uint64_t number_base, uint64_t elapsed_us)
{
	struct slow_command *slow;
	char peer[RESP_ADDRESS_BYTES_MAX];
	uint32_t count = call->count;
	uint64_t now_ms = clock_wall_ms(&clock_system);
	uint64_t number;
	struct buffer *record;

	if (slowlog->count_max == 0)
		return;
	number = number_base + slowlog->last_number++;
	slow = mem_new(sizeof(*slow));
	record = &slow->record;
	resp_client_peer(resp_of(call)->session, peer);
	u64_append(record, now_ms);
	u64_append(record, number);
	resp_write_array(record, 6);
	resp_write_integer(record, (int64_t)number);
	resp_write_integer(record, (int64_t)(now_ms / 1000));
	resp_write_integer(record, (int64_t)elapsed_us);
	if (count > SLOWLOG_ARGUMENTS_MAX)
		count = SLOWLOG_ARGUMENTS_MAX;
	resp_write_array(record, count);
	for (uint32_t i = 0; i < count; i++) {
		char more[40];

		if (i + 1 < count || count == call->count) {
			append_argument(record, call, i);
			continue;
		}
		snprintf(more, sizeof(more), "... (%u more arguments)",
		    call->count - count + 1);
		resp_write_bulk_string(record, more);
	}
	resp_write_bulk_string(record, peer);
	resp_write_bulk(record, buffer_slice(&call->session->name));
	TAILQ_INSERT_HEAD(&slowlog->all, slow, link);
	slowlog->count++;
	slowlog->bytes += buffer_size(record);
	slowlog_trim(slowlog);
}
