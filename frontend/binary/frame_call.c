#include "frontend/binary/frame_call.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem_release.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "common/base/limits.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/types/elements.h"
#include "frontend/binary/frame_info.h"
#include "frontend/binary/frame_jump.h"
#include "frontend/binary/frame_pending.h"
#include "frontend/binary/frame_route.h"
#include "frontend/binary/frame_values.h"
#include "frontend/core/store/entity_tags.h"
#include "common/engine/reader/key_level.h"
#include "common/engine/reader/value_view.h"
#include "frontend/core/worker/front.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "common/engine/reader/tcp_store.h"

/* When a client may try a read again that could not be made. */
#define READ_RETRY_MS 100

enum request_class
frame_call_class(const struct frame_request *request)
{
	switch (request->opcode) {
	case FRAME_OPCODE_INFO:
		return (request->flags & FRAME_WITH_SIZE) != 0 ? REQUEST_READ
							       : REQUEST_LOCAL;
	case FRAME_OPCODE_WATCH:
		/* Without a cursor, it starts after all acknowledged writes. */
		return request->value.size == 0 ? REQUEST_READ : REQUEST_LOCAL;
	case FRAME_OPCODE_PING:
	case FRAME_OPCODE_AUTH:
	case FRAME_OPCODE_PUBLISH:
	case FRAME_OPCODE_IMPORT_SOURCE:
	case FRAME_OPCODE_LOG_DELETION:
		return REQUEST_LOCAL;
	case FRAME_OPCODE_SHARD:
	case FRAME_OPCODE_MOVE:
	case FRAME_OPCODE_SIZES:
	case FRAME_OPCODE_BACKUP:
	case FRAME_OPCODE_FENCES:
	case FRAME_OPCODE_GET:
	case FRAME_OPCODE_STAT:
	case FRAME_OPCODE_MULTI_GET:
	case FRAME_OPCODE_SCAN:
	case FRAME_OPCODE_LIST:
	case FRAME_OPCODE_EXPORT:
		return REQUEST_READ;
	default:
		return REQUEST_WRITE;
	}
}

void
frame_read_fail(const struct frame_request *request, const struct error *err,
    struct buffer *out)
{
	struct frame_failure failure = {
	    .status = frame_pending_status(err->code),
	    .text = slice_of_string(err->text)};

	if (failure.status == FRAME_STATUS_UNAVAILABLE ||
	    failure.status == FRAME_STATUS_BUSY)
		failure.retry_after_ms = READ_RETRY_MS;
	frame_reply_failure(
	    out, (uint8_t)request->opcode, request->id, &failure);
}

enum answer
frame_call_refuse(const struct frame_call *call, enum frame_status status,
    uint32_t index, const char *text)
{
	struct frame_failure failure = {
	    .status = status, .index = index, .text = slice_of_string(text)};

	frame_reply_failure(call->out, (uint8_t)call->request->opcode,
	    call->request->id, &failure);
	return ANSWER_REPLIED;
}

static enum answer
fail(struct frame_call *call, const struct error *err)
{
	if (call->types.missing != NULL)
		return ANSWER_DENIED;
	/* It runs again when the disk has read that. */
	if (err->code == STATUS_COLD)
		return ANSWER_WAITS;
	/* Of a value that no reply has room for. */
	if (err->code == STATUS_LIMITED)
		return frame_call_refuse(
		    call, FRAME_STATUS_TOO_LARGE, 0, err->text);
	if (err->code == STATUS_MOVED)
		(void)frame_route_redirect(call->front,
		    (uint8_t)call->request->opcode, call->request->id,
		    err->text, call->out);
	else
		frame_read_fail(call->request, err, call->out);
	return ANSWER_REPLIED;
}

static struct frame_entry
frame_entry_of(const struct frame_call *call, const struct tcp_entry *entry)
{
	bool is_deadline = call->request->flags & FRAME_WITH_DEADLINES;

	return (struct frame_entry){
	    .key = entry->key,
	    .value = entry->value,
	    .sequence = entry->sequence,
	    .ttl_ms = is_deadline ? entry->deadline_ms : entry->ttl_ms,
	    .state = FRAME_KEY_FOUND,
	    .type = (uint8_t)value_type_visible(entry->type),
	};
}

/*
 * Whether the client can do with the value: who does not ask for types would
 * take the bytes of any for a string.
 */
static inline bool
takes(const struct frame_call *call, enum value_type type)
{
	return LIKELY(value_type_is_string(type)) ||
	    (call->request->flags & FRAME_WITH_TYPES) != 0;
}

static enum answer
refuse_type(struct frame_call *call, enum value_type type, uint32_t index)
{
	char text[64];

	snprintf(text, sizeof(text),
	    "the value is not a string: its type is %s", value_type_name(type));
	return frame_call_refuse(call, FRAME_STATUS_WRONG_TYPE, index, text);
}

/* Checks the user's right to a value, unless the reply is wrong_type anyway. */
static inline enum status
check_type(struct frame_call *call, enum value_type type, struct error *err)
{
	if (LIKELY(call->types.hidden == 0) ||
	    (!takes(call, type) && call->request->opcode != FRAME_OPCODE_STAT))
		return STATUS_OK;
	return rights_check_type(&call->types, type, err);
}

/* Of the value, which a head stands for. */
static inline size_t
whole_size(const struct frame_call *call, const struct tcp_entry *entry)
{
	return LIKELY(entry->type == VALUE_STRING)
	    ? entry->value.size
	    : value_size(call->store, entry);
}

/*
 * Has the whole of a large value in the place of its head, if the client can do
 * with it. The rest of the reply is for keys.
 */
static enum status
complete(
    const struct frame_call *call, struct tcp_entry *entry, struct error *err)
{
	size_t bytes_max = call->server->payload_bytes_max;

	if (LIKELY(entry->type == VALUE_STRING) || !takes(call, entry->type))
		return STATUS_OK;
	return value_complete(call->store, entry, bytes_max - bytes_max / 64,
	    (call->request->flags & FRAME_WITH_DEADLINES) != 0,
	    &call->task->whole, err);
}

/* Returns the key if the request counts as a use of it, or else nothing. */
static inline struct slice
key_if_used(const struct frame_request *request, struct slice key)
{
	return request->opcode == FRAME_OPCODE_STAT ||
		(request->flags & (FRAME_KEYS_ONLY | FRAME_NO_TOUCH)) != 0
	    ? SLICE_EMPTY
	    : key;
}

/* Finds a key's entry, with its tag as the sequence. */
static inline enum status
look_up(const struct frame_call *call, struct slice key, struct tcp_entry *out,
    bool *found, struct error *err)
{
	const struct tcp_store *store = call->store;
	bool is_stat = UNLIKELY(call->request->opcode == FRAME_OPCODE_STAT);
	enum status status;

	if (is_stat)
		tcp_store_skip_strings(store, true);
	status = store->ask(
	    store->context, call->request->database, key, out, found, err);
	if (is_stat)
		tcp_store_skip_strings(store, false);
	if (status != STATUS_OK)
		return status;
	LOOKUPS_ADD(store->lookups, call->request->database,
	    key_if_used(call->request, key), *found);
	if (*found && UNLIKELY(out->type == VALUE_HASH) && call->tags != NULL)
		return entity_tags_read(
		    call->tags, &out->value, &out->sequence, err);
	return STATUS_OK;
}

/* GET and STAT. */
static enum answer
run_get(struct frame_call *call)
{
	const struct frame_request *request = call->request;
	struct tcp_entry found;
	struct frame_entry entry;
	struct error err;
	bool is_found;

	if (look_up(call, request->key, &found, &is_found, &err) != STATUS_OK)
		return fail(call, &err);
	if (!is_found)
		return frame_call_refuse(call, FRAME_STATUS_NOT_FOUND, 0, "");
	if (check_type(call, found.type, &err) != STATUS_OK)
		return fail(call, &err);
	if (request->opcode == FRAME_OPCODE_STAT)
		found.value.size = whole_size(call, &found);
	else if (complete(call, &found, &err) != STATUS_OK)
		return fail(call, &err);
	entry = frame_entry_of(call, &found);
	if (request->opcode == FRAME_OPCODE_STAT)
		frame_reply_stat(call->out, request->id, &entry);
	else if (takes(call, found.type))
		frame_reply_get(call->out, request->id, &entry);
	else
		return refuse_type(call, found.type, 0);
	return ANSWER_REPLIED;
}

/*
 * A reply of items is made aside, in the task: while it takes several runs its
 * bytes must not go out, nor stay if it ends in a failure. Goes on with what
 * is there.
 */
static void
list_resume(struct frame_reply_list *list, struct frame_call *call)
{
	struct tcp_task *task = call->task;

	if (!task->is_started) {
		task->is_started = true;
		frame_reply_list_begin(list, &task->gathered,
		    (uint8_t)call->request->opcode, call->request->id);
		return;
	}
	*list = (struct frame_reply_list){.out = &task->gathered,
	    .count_at = FRAME_HEADER_BYTES,
	    .count = task->next};
}

static enum answer
list_finish(struct frame_call *call)
{
	mem_release_move(call->out, buffer_slice(&call->task->gathered));
	return ANSWER_REPLIED;
}

/* Bytes of an item of MULTI_GET beside its value. */
#define VALUE_OVERHEAD_BYTES 21u

/* Tells the store of `first` and the keys behind it. */
static void
prepare(struct frame_call *call, struct slice first, struct slice rest)
{
	struct slice keys[TCP_PREFETCH_MAX] = {first};
	size_t count = 1;

	while (count < TCP_PREFETCH_MAX &&
	    frame_list_next_key(&rest, &keys[count]))
		count++;
	if (count > 1)
		tcp_store_prefetch(
		    call->store, call->request->database, keys, count);
}

/* So that there is one wait for the disk for all of the keys. */
static void
ask_ahead(struct frame_call *call, struct slice keys)
{
	const struct tcp_store *store = call->store;
	size_t left = call->server->payload_bytes_max;
	struct slice key;

	for (uint32_t i = 0;
	     i < TCP_STEPS_MAX && frame_list_next_key(&keys, &key); i++) {
		struct tcp_entry entry;
		struct error ignored;
		size_t size;
		bool found;

		if (store->ask(store->context, call->request->database, key,
			&entry, &found, &ignored) != STATUS_OK ||
		    !found)
			continue;
		size = whole_size(call, &entry);
		if (size > left)
			break;
		left -= size;
		(void)!complete(call, &entry, &ignored);
	}
}

/* Finds what a key has; a value of more bytes is left out. */
static enum status
read_value(struct frame_call *call, struct slice key, size_t bytes_max,
    struct frame_entry *out, struct error *err)
{
	struct tcp_entry found;
	bool is_found;

	*out = (struct frame_entry){.state = FRAME_KEY_ABSENT};
	if (look_up(call, key, &found, &is_found, err) != STATUS_OK)
		return err->code;
	if (!is_found)
		return STATUS_OK;
	if (check_type(call, found.type, err) != STATUS_OK)
		return err->code;
	if (whole_size(call, &found) > bytes_max) {
		*out = frame_entry_of(call, &found);
		out->state = FRAME_KEY_OMITTED;
		return STATUS_OK;
	}
	if (complete(call, &found, err) != STATUS_OK)
		return err->code;
	*out = frame_entry_of(call, &found);
	return STATUS_OK;
}

/* The bytes that the value of the key at `index` may have in a MULTI_GET. */
static size_t
value_room(const struct frame_call *call, const struct frame_reply_list *reply,
    uint32_t index)
{
	size_t taken = frame_reply_list_bytes(reply) +
	    (call->request->count - index) * VALUE_OVERHEAD_BYTES;

	if ((call->request->flags & FRAME_KEYS_ONLY) != 0)
		return 0;
	if (index == 0)
		return SIZE_MAX;
	return u64_excess(call->server->payload_bytes_max, taken);
}

/* A run that has to wait leaves the task as it was, and is made again. */
static enum answer
run_multi_get(struct frame_call *call)
{
	const struct frame_request *request = call->request;
	struct buffer *gathered = &call->task->gathered;
	struct frame_reply_list reply;
	struct slice keys = request->list;
	struct slice key;
	uint32_t done = 0;
	size_t mark;

	list_resume(&reply, call);
	mark = buffer_size(gathered);
	for (uint32_t i = 0; i < request->count; i++) {
		struct frame_entry entry;
		struct error err;

		CHECK(frame_list_next_key(&keys, &key));
		if (i < call->task->next)
			continue;
		if (done++ == TCP_STEPS_MAX) {
			call->task->next = i;
			return ANSWER_AGAIN;
		}
		if ((done - 1) % TCP_PREFETCH_MAX == 0)
			prepare(call, key, keys);
		if (read_value(call, key, value_room(call, &reply, i), &entry,
			&err) != STATUS_OK) {
			gathered->end = gathered->start + mark;
			if (err.code == STATUS_COLD)
				ask_ahead(call, keys);
			return fail(call, &err);
		}
		if (!takes(call, (enum value_type)entry.type))
			return refuse_type(
			    call, (enum value_type)entry.type, i);
		frame_reply_list_add_value(&reply, &entry);
	}
	frame_reply_list_end(&reply);
	return list_finish(call);
}

/* A page of a SCAN under way. */
struct page {
	struct frame_call *call;
	struct key_level level;
	struct frame_reply_list list;
	enum value_type type; /* of a value that the client cannot take */
	size_t bytes; /* of keys and whole values that were come upon */
	size_t bytes_max;
	struct buffer rest; /* where the next begins, if it has ended early */
	struct error failure; /* why it has, unless it is full */
};

/*
 * Whether the entry belongs to the page, with its whole value. That may be more
 * than the scan has counted, or on the disk: then the page ends before it. What
 * is behind that is asked for, as the next page has it.
 */
static bool
has_room(struct page *page, struct tcp_entry *entry)
{
	struct error err;
	bool is_full;

	page->bytes += entry->key.size + whole_size(page->call, entry);
	is_full = page->bytes > page->bytes_max &&
	    (page->list.count > 0 || buffer_size(&page->rest) > 0);
	if (!is_full && complete(page->call, entry, &err) == STATUS_OK)
		return buffer_size(&page->rest) == 0;
	if (buffer_size(&page->rest) == 0) {
		key_level_resume(&page->level, entry->key,
		    (page->call->request->flags & FRAME_REVERSE) != 0, true,
		    &page->rest);
		if (!is_full)
			error_copy(&page->failure, &err);
	}
	return false;
}

static void
add_entry(void *visitor, const struct tcp_entry *found)
{
	struct page *page = visitor;
	uint8_t flags = page->call->request->flags;
	struct tcp_entry whole = *found;
	struct frame_entry entry;

	if (!has_room(page, &whole) ||
	    ((flags & FRAME_KEYS_ONLY) == 0 &&
		key_level_common_prefix(&page->level, found->key).size == 0 &&
		check_type(page->call, found->type, &page->failure) !=
		    STATUS_OK))
		return;
	entry = frame_entry_of(page->call, &whole);
	if ((flags & FRAME_WITH_TYPES) == 0) {
		entry.type = VALUE_STRING;
		if (!value_type_is_string(found->type) &&
		    (flags & FRAME_KEYS_ONLY) == 0)
			page->type = found->type;
	}
	frame_reply_list_add_entry(&page->list, &entry);
}

/* A limit of a scan: what the request says, within what is allowed. */
static uint32_t
scan_limit(uint32_t wanted, uint32_t standard, uint32_t max)
{
	if (wanted == 0)
		return standard;
	return wanted < max ? wanted : max;
}

static enum answer
run_scan(struct frame_call *call)
{
	const struct frame_request *request = call->request;
	struct tcp_task *task = call->task;
	struct buffer resume = task->resume;
	struct tcp_range range = {
	    .database = request->database,
	    .start = request->start,
	    .end = request->end,
	    .is_reverse = request->flags & FRAME_REVERSE,
	    .keys_only = request->flags & FRAME_KEYS_ONLY,
	    .steps_max = TCP_STEPS_MAX,
	    .entries_max = scan_limit(request->count_max,
		FRAME_SCAN_COUNT_DEFAULT, FRAME_SCAN_COUNT_MAX),
	    .bytes_max = scan_limit(request->bytes_max,
		FRAME_SCAN_BYTES_DEFAULT, FRAME_SCAN_BYTES_MAX),
	};
	struct page page = {.call = call,
	    .level = {request->prefix_size, request->value},
	    .bytes_max = range.bytes_max};
	struct error err;
	bool is_end;
	enum status status;

	if (task->is_started)
		*(range.is_reverse ? &range.end : &range.start) =
		    buffer_slice(&resume);
	list_resume(&page.list, call);
	task->resume = (struct buffer){0};
	status = key_level_scan(&page.level, call->store, &range,
	    &(struct key_level_visitor){
		add_entry, &page, &task->resume, &is_end},
	    &err);
	buffer_deinit(&resume);
	if (buffer_size(&page.rest) > 0) {
		buffer_deinit(&task->resume);
		task->resume = page.rest;
		is_end = false;
	}
	if (status != STATUS_OK)
		return fail(call, &err);
	if (call->types.missing != NULL)
		return ANSWER_DENIED;
	if (page.list.count == 0 && page.failure.code != STATUS_OK &&
	    page.failure.code != STATUS_COLD)
		return fail(call, &page.failure);
	if (!value_type_is_string(page.type))
		return refuse_type(call, page.type, 0);
	if (page.list.count == 0 && !is_end)
		return ANSWER_AGAIN;
	frame_reply_list_end_scan(
	    &page.list, !is_end, buffer_slice(&task->resume));
	return list_finish(call);
}

static const struct {
	uint8_t frame;
	uint32_t command;
} write_flags[] =
    {
	{FRAME_IF_ABSENT, COMMAND_IF_ABSENT},
	{FRAME_IF_PRESENT, COMMAND_IF_PRESENT},
	{FRAME_IF_SEQUENCE, COMMAND_IF_SEQUENCE},
	{FRAME_KEEP_TTL, COMMAND_KEEP_DEADLINE},
	{FRAME_RETURN_OLD, COMMAND_RETURN_OLD},
},
  expire_flags[] = {
      {FRAME_IF_NO_TTL, COMMAND_EXPIRE_IF_NONE},
      {FRAME_IF_TTL, COMMAND_EXPIRE_IF_SOME},
      {FRAME_IF_LATER, COMMAND_EXPIRE_IF_GREATER},
      {FRAME_IF_SOONER, COMMAND_EXPIRE_IF_LESS},
};

static void
set_expiry(const struct frame_request *request, struct command *command)
{
	if (request->ttl_ms == 0 && !(request->flags & FRAME_TTL_IS_DEADLINE))
		return;
	command->flags |= request->flags & FRAME_TTL_IS_DEADLINE
	    ? COMMAND_EXPIRY_ABSOLUTE
	    : COMMAND_EXPIRY_RELATIVE;
	command->expiry_ms = (int64_t)request->ttl_ms;
}

struct command
frame_call_command(const struct frame_request *request, uint8_t database)
{
	struct command command = {.database = database, .key = request->key};

	switch (request->opcode) {
	case FRAME_OPCODE_PUT:
		command.op = COMMAND_PUT;
		if (UNLIKELY(request->flags & FRAME_OPAQUE)) {
			command.op = COMMAND_EXTENSION;
			command.delta = EXTENSION_PUT_ANY_TYPE;
		}
		command.value = request->value;
		set_expiry(request, &command);
		break;
	case FRAME_OPCODE_DELETE:
		command.op = COMMAND_DELETE;
		break;
	case FRAME_OPCODE_CHECK:
		command.op = COMMAND_CHECK;
		break;
	case FRAME_OPCODE_INCREMENT:
		command.op = COMMAND_INCREMENT;
		command.delta = request->delta;
		break;
	case FRAME_OPCODE_ELEMENTS:
		command.op = COMMAND_ELEMENTS;
		command.delta = elements_rules(request->value);
		command.value = request->value;
		break;
	case FRAME_OPCODE_SLOTS:
	case FRAME_OPCODE_STEP:
		command.op = COMMAND_SLOTS;
		command.key = slice_of_string(SLOTS_KEY);
		command.delta = request->opcode == FRAME_OPCODE_STEP
		    ? request->delta
		    : SLOTS_ASSIGN;
		command.value = request->value;
		break;
	case FRAME_OPCODE_EXPIRE:
		command.op = COMMAND_EXPIRE;
		set_expiry(request, &command);
		for (size_t i = 0; i < 4; i++)
			if (request->flags & expire_flags[i].frame)
				command.flags |= expire_flags[i].command;
		return command;
	case FRAME_OPCODE_PERSIST:
		command.op = COMMAND_PERSIST;
		return command;
	default:
		CHECK(request->opcode == FRAME_OPCODE_DELETE_RANGE);
		command.op = COMMAND_DELETE_RANGE;
		command.key = request->start;
		command.value = request->end;
		if (request->start.size + request->end.size == 0)
			command.key = key_space_start(database);
		return command;
	}
	for (size_t i = 0; i < 5; i++)
		if (request->flags & write_flags[i].frame)
			command.flags |= write_flags[i].command;
	if (request->flags & FRAME_IF_SEQUENCE)
		command.sequence = request->sequence;
	return command;
}

/* Notes what the reply has to know. */
static void
note(struct frame_pending *pending, const struct command *command)
{
	pending->returns_old |= (command->flags & COMMAND_RETURN_OLD) != 0;
	pending->reads_whole |= command->op == COMMAND_ELEMENTS &&
	    elements_mutation_op(command->value) == ELEMENTS_READ &&
	    elements_named(command->value).elements.size == 0;
}

static bool
add_command(struct frame_call *call, const struct frame_request *request)
{
	struct command command =
	    frame_call_command(request, call->request->database);

	if (UNLIKELY(command.op == COMMAND_SLOTS) && call->front != NULL)
		return frame_jump_add_slots(
		    call->batch, call->front->reader, &command);
	note(call->pending, &command);
	if (call->tags != NULL)
		entity_tags_require(call->tags, &command);
	return batch_builder_add(call->batch, &command);
}

/* Adds the request's commands to the open group; false if there is no room. */
static bool
add_commands(struct frame_call *call)
{
	const struct frame_request *request = call->request;
	struct slice list = request->list;
	struct frame_request item;

	if (request->opcode != FRAME_OPCODE_BATCH)
		return add_command(call, request);
	while (frame_list_next_command(&list, &item))
		if (!add_command(call, &item))
			return false;
	return true;
}

static enum answer
run_write(struct frame_call *call)
{
	uint32_t index = 0;
	struct error err;

	if (frame_values_check(call->request, &index, &err) != STATUS_OK)
		return frame_call_refuse(
		    call, FRAME_STATUS_INVALID, index, err.text);
	*call->pending = (struct frame_pending){
	    .id = call->request->id, .opcode = (uint8_t)call->request->opcode};
	if (!add_commands(call)) {
		batch_builder_discard_group(call->batch);
		if (call->batch->end.group_count > 0)
			return ANSWER_FULL;
		return frame_call_refuse(call, FRAME_STATUS_TOO_LARGE, 0,
		    "the request exceeds the batch size limit of 64 MiB");
	}
	batch_builder_end_group(call->batch);
	return ANSWER_QUEUED;
}

enum answer
frame_call_run(struct frame_call *call)
{
	switch (call->request->opcode) {
	case FRAME_OPCODE_PING:
		frame_reply_ping(
		    call->out, call->request->id, call->request->value);
		return ANSWER_REPLIED;
	case FRAME_OPCODE_LOG_DELETION: /* the session has logged it */
		frame_reply_bytes(call->out, FRAME_OPCODE_LOG_DELETION,
		    call->request->id, SLICE_EMPTY);
		return ANSWER_REPLIED;
	case FRAME_OPCODE_INFO:
		return frame_info_run(call);
	case FRAME_OPCODE_GET:
	case FRAME_OPCODE_STAT:
		return run_get(call);
	case FRAME_OPCODE_MULTI_GET:
		return run_multi_get(call);
	case FRAME_OPCODE_SCAN:
	case FRAME_OPCODE_LIST:
		return run_scan(call);
	default:
		return run_write(call);
	}
}
