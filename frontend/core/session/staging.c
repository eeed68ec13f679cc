#include "frontend/core/session/staging.h"

#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/growth.h"
#include "common/engine/command/key_space.h"
#include "common/os/random.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/value_parts.h"
#include "frontend/core/session/session_requests.h"
#include "frontend/core/session/staged_key.h"
#include "frontend/core/worker/front.h"
#include "frontend/write_client/write_submit.h"

/* A smaller value is applied in one step. */
#define STAGED_BYTES_MIN (256u << 10)
/*
 * If the smaller collections of a group have more in total, they are staged
 * too, unless they are inline. Otherwise they could exceed the store's limit on
 * rewritten bytes, which counts a new collection two to four times.
 */
#define UNSTAGED_BYTES_MAX (2u << 20)
/* Approximate size of a piece: applying it takes a few milliseconds. */
#define PIECE_BYTES (64u << 10)

struct staging {
	struct write_waiter waiter; /* first */
	struct front *front;
	struct buffer bytes; /* of `commands` */
	struct batch commands; /* only their bytes and their count */
	size_t bytes_min; /* of a value that is staged */
	bool is_removal; /* they have growth_removal_marker() */
	/*
	 * Pieces are cut on demand: cutting all at once would stall the loop.
	 */
	struct batch_cursor cursor; /* the commands that are not begun */
	const uint8_t *run_end;
	struct staged_key key; /* of the run's value */
	enum value_type type;
	bool goes_on; /* a piece of it is written */
	struct buffer rest; /* unwritten elements of the begun commands */
	struct buffer piece; /* encoded as a mutation */
	struct buffer pieces; /* of the next group: key, size and mutation */
	uint64_t random; /* in the keys */
	void (*on_done)(void *context, const struct write_result *failure);
	void *context;
};

/*
 * A run is a REPLACE and the PUTs after it, which build one value. If `first`
 * begins a run of at least `bytes_min`, consumes the rest of the run and
 * returns true.
 */
static bool
take_run(
    const struct command *first, size_t bytes_min, struct batch_cursor *cursor)
{
	struct batch_cursor end = *cursor;
	size_t bytes = first->value.size;
	struct command command;
	bool group_end;

	if (first->op != COMMAND_ELEMENTS ||
	    elements_mutation_op(first->value) != ELEMENTS_REPLACE)
		return false;
	for (struct batch_cursor next = end;
	     batch_cursor_next(&next, &command, &group_end) &&
	     command.op == COMMAND_ELEMENTS && command.flags == 0 &&
	     elements_continue(command.value) &&
	     elements_list_type(command.value) ==
		 elements_list_type(first->value) &&
	     command.database == first->database &&
	     slice_equal(command.key, first->key);
	     end = next)
		bytes += command.value.size;
	if (bytes >= bytes_min)
		*cursor = end;
	return bytes >= bytes_min;
}

/* Advances `cursor` to the next such run. Returns its end, or NULL. */
static const uint8_t *
find_run(struct batch_cursor *cursor, size_t bytes_min, struct command *first)
{
	bool group_end;

	for (struct batch_cursor next = *cursor;
	     batch_cursor_next(&next, first, &group_end); *cursor = next)
		if (take_run(first, bytes_min, &next))
			return next.next;
	return NULL;
}

/* Returns the size from which the values of these commands are staged. */
static size_t
staged_bytes_min(const struct batch *commands)
{
	struct batch_cursor cursor = batch_cursor_at_start(commands);
	size_t unstaged_bytes = 0;
	struct command first;
	const uint8_t *end;

	if (commands->commands.size <= UNSTAGED_BYTES_MAX)
		return STAGED_BYTES_MIN;
	while ((end = find_run(&cursor, SMALL_BYTES_MAX, &first)) != NULL) {
		size_t bytes = (size_t)(end - first.value.data);

		if (bytes < STAGED_BYTES_MIN)
			unstaged_bytes += bytes;
		cursor.next = end;
	}
	return unstaged_bytes > UNSTAGED_BYTES_MAX ? SMALL_BYTES_MAX
						   : STAGED_BYTES_MIN;
}

bool
staging_helps(const struct batch *commands)
{
	struct batch_cursor cursor = batch_cursor_at_start(commands);
	struct command first;

	return commands->commands.size >= STAGED_BYTES_MIN &&
	    find_run(&cursor, staged_bytes_min(commands), &first) != NULL;
}

/* The key under which the value of the run that begins so is staged. */
static struct staged_key
key_of(const struct staging *staging, const struct command *first)
{
	return staged_key_make(staging->random,
	    (uint64_t)(first->value.data - staging->bytes.data));
}

/* Advances to the next run to be staged. Returns false if there is none. */
static bool
begin_run(struct staging *staging)
{
	struct command first;

	staging->run_end =
	    find_run(&staging->cursor, staging->bytes_min, &first);
	if (staging->run_end == NULL)
		return false;
	staging->key = key_of(staging, &first);
	staging->type = elements_list_type(first.value);
	staging->goes_on = false;
	return true;
}

/* Gets the mutation of the run's next command. Returns false at its end. */
static bool
take_list(struct staging *staging, struct slice *out)
{
	struct command command;
	bool group_end;

	if (staging->run_end == NULL ||
	    staging->cursor.next >= staging->run_end ||
	    !batch_cursor_next(&staging->cursor, &command, &group_end))
		return false;
	*out = command.value;
	return true;
}

/* Fills the empty piece with what comes next of the run, if anything does. */
static void
cut_run(struct staging *staging)
{
	struct buffer *piece = &staging->piece;
	struct buffer *rest = &staging->rest;
	struct value_parts parts;
	struct slice list;

	/* Mutations that maintain a trailer cannot be regrouped. */
	if (type_layout(staging->type)->has_trailer) {
		if (take_list(staging, &list))
			buffer_append_slice(piece, list);
		return;
	}
	while (buffer_size(rest) < PIECE_BYTES && take_list(staging, &list))
		buffer_append_slice(rest, elements_named(list).elements);
	if (buffer_size(rest) == 0)
		return;
	value_parts_init_chunk(&parts,
	    (struct packed){staging->type, 0, buffer_slice(rest)}, PIECE_BYTES,
	    !staging->goes_on, false);
	staging->goes_on = value_parts_next(&parts, piece);
	buffer_consume(rest, buffer_size(rest) - parts.rest.elements.size);
}

/* Builds the next piece. Returns false if there is none. */
static bool
cut_piece(struct staging *staging)
{
	buffer_clear(&staging->piece, 2 * (size_t)PIECE_BYTES);
	do
		cut_run(staging);
	while (buffer_size(&staging->piece) == 0 && begin_run(staging));
	return buffer_size(&staging->piece) > 0;
}

/* Builds the next group, which small pieces share. False if there is none. */
static bool
cut(struct staging *staging)
{
	struct buffer *pieces = &staging->pieces;

	buffer_clear(pieces, 2 * (size_t)PIECE_BYTES);
	while (
	    buffer_size(pieces) < PIECE_BYTES / 4 * 3 && cut_piece(staging)) {
		buffer_append_slice(pieces, staged_key_slice(&staging->key));
		sized_append(pieces, buffer_slice(&staging->piece));
	}
	return buffer_size(pieces) > 0;
}

static bool
add_pieces(struct batch_builder *batch, const void *source)
{
	const struct staging *staging = source;
	const struct command marker = growth_removal_marker();
	struct slice rest = buffer_slice(&staging->pieces);
	struct slice mutation;
	struct slice name;

	while (bytes_take(&rest, STAGED_KEY_BYTES, &name) &&
	    sized_take(&rest, &mutation)) {
		struct command command;
		struct staged_key key;

		memcpy(key.bytes, name.data, name.size);
		command = staged_key_mutation(&key, mutation);
		if (elements_mutation_op(mutation) == ELEMENTS_REPLACE)
			command = staged_key_expiring(command);
		if (!batch_builder_add(batch, &command))
			return false;
	}
	return !staging->is_removal || batch_builder_add(batch, &marker);
}

static enum status
send_pieces(struct staging *staging, struct error *err)
{
	return write_submit(staging->front->write_client, add_pieces, staging,
	    &staging->waiter, err);
}

static bool
has_removal_marker(struct batch_cursor commands)
{
	struct command command;
	bool group_end;

	while (batch_cursor_next(&commands, &command, &group_end))
		if (growth_is_removal_marker(&command))
			return true;
	return false;
}

struct write_result
staging_failure(const struct write_result *step)
{
	if (step->outcome != WRITE_UNKNOWN)
		return *step;
	return (struct write_result){.outcome = WRITE_NOT_APPLIED,
	    .status = STATUS_TIMEOUT,
	    .reason = "the store did not confirm a step in the preparation of "
		      "a large value"};
}

static void
on_result(struct write_waiter *waiter, const struct write_result *result)
{
	struct staging *staging = (struct staging *)waiter;
	struct write_result failure;
	struct error err;

	if (result->outcome != WRITE_EVALUATED ||
	    result->group.result != GROUP_APPLIED) {
		failure = staging_failure(result);
		staging->on_done(staging->context, &failure);
	} else if (!cut(staging)) {
		staging->on_done(staging->context, NULL);
	} else if (send_pieces(staging, &err) != STATUS_OK) {
		failure = (struct write_result){.outcome = WRITE_NOT_APPLIED,
		    .status = err.code,
		    .reason = err.text};
		staging->on_done(staging->context, &failure);
	}
}

struct staging *
staging_start(struct front *front, const struct batch *commands,
    void (*on_done)(void *context, const struct write_result *failure),
    void *context, struct error *err)
{
	struct staging *staging = mem_new(sizeof(*staging));

	staging->waiter.on_result = on_result;
	staging->front = front;
	staging->on_done = on_done;
	staging->context = context;
	random_fill(&staging->random, sizeof(staging->random));
	buffer_append_slice(&staging->bytes, commands->commands);
	staging->commands.command_count = commands->command_count;
	staging->commands.commands = buffer_slice(&staging->bytes);
	staging->cursor = batch_cursor_at_start(&staging->commands);
	staging->bytes_min = staged_bytes_min(&staging->commands);
	staging->is_removal = has_removal_marker(staging->cursor);
	CHECK(begin_run(staging) && cut(staging));
	if (send_pieces(staging, err) == STATUS_OK)
		return staging;
	staging_close(staging);
	return NULL;
}

void
staging_close(struct staging *staging)
{
	if (staging == NULL)
		return;
	buffer_deinit(&staging->piece);
	buffer_deinit(&staging->pieces);
	buffer_deinit(&staging->rest);
	buffer_deinit(&staging->bytes);
	mem_free(staging);
}

/* Moves the value of a run to its key, with the deadline that it is to have. */
static bool
add_move(const struct staging *staging, const struct command *first,
    struct batch_builder *batch)
{
	bool expires =
	    (first->flags &
		(COMMAND_EXPIRY_ABSOLUTE | COMMAND_EXPIRY_RELATIVE)) != 0;
	const struct staged_key key = key_of(staging, first);
	struct command copy = {.op = COMMAND_COPY,
	    .flags = first->flags &
		~(uint32_t)(COMMAND_EXPIRY_ABSOLUTE | COMMAND_EXPIRY_RELATIVE),
	    .database = first->database,
	    .source_database = SYSTEM_DATABASE,
	    .key = first->key,
	    .value = staged_key_slice(&key),
	    .sequence = first->sequence};
	const struct command gone = staged_key_command(COMMAND_DELETE, &key);
	struct command lasts = {
	    .op = expires ? COMMAND_EXPIRE : COMMAND_PERSIST,
	    .flags = first->flags & ~copy.flags,
	    .database = first->database,
	    .key = first->key,
	    .expiry_ms = first->expiry_ms};

	return batch_builder_add(batch, &copy) &&
	    batch_builder_add(batch, &gone) && batch_builder_add(batch, &lasts);
}

const struct batch *
staging_commands(const struct staging *staging)
{
	return &staging->commands;
}

bool
staging_moves(const struct staging *staging, const struct command *command,
    struct batch_cursor rest)
{
	return staging != NULL && take_run(command, staging->bytes_min, &rest);
}

bool
staging_add(const struct staging *staging, const struct command *command,
    struct batch_cursor *rest, struct batch_builder *batch)
{
	return staging != NULL && take_run(command, staging->bytes_min, rest)
	    ? add_move(staging, command, batch)
	    : batch_builder_add_valid(batch, command);
}
