/*
 * Compares a value that is too large for one reply, piece by piece, so that
 * neither server is blocked for long. Concurrent writes cause no false
 * difference, but an element that they move into a piece which is already
 * compared is not checked.
 */
#include <inttypes.h>
#include <string.h>

#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/codec/checksum.h"
#include "kvctl/migrate/live/live_compare_chunks.h"
#include "kvctl/migrate/target/deadline.h"
#include "common/client/redis/redis_client.h"

/* The size that a piece aims at, and the size at which it is read again. */
#define PIECE_BYTES (1u << 20)
#define PIECE_BYTES_MAX (32u << 20)
#define PIECE_ELEMENTS_MAX 4096u
/* Holds a cursor of HSCAN, or the id of a stream entry. */
#define CURSOR_BYTES 48
/* Replies to MULTI, two commands and EXEC. */
#define READ_REPLIES 4
/* In a reply to HPEXPIRETIME. */
#define FIELD_IS_ABSENT (-2)

struct large_piece {
	struct comparison *comparison;
	struct slice key;
	enum value_kind kind;
	/* The start of the piece, and its size in elements or string bytes. */
	uint64_t offset;
	char cursor[CURSOR_BYTES];
	uint64_t count;

	/* The source's reply. */
	struct stream_point point;
	uint64_t length; /* of the whole value */
	uint64_t size_bytes;
	uint64_t digest;
	char next_cursor[CURSOR_BYTES];
	bool is_last;
	struct buffer members; /* of a hash or a set, by sized_append() */
	uint32_t member_count;
	/* A second round reads the deadlines of the same fields. */
	bool reads_deadlines;
	int64_t *deadlines; /* the source's reply to HPEXPIRETIME */

	const struct redis_reply *node_reply; /* borrowed */
	bool is_gone; /* the value was replaced, or has expired */
	bool is_equal;
};

/* The two servers iterate these types in different orders. */
static bool
is_unordered(enum value_kind kind)
{
	return kind == KIND_HASH || kind == KIND_SET;
}

/* Queues MULTI and the command that returns the value's length. */
static void
send_length(const struct large_piece *piece, struct redis_client *client)
{
	redis_client_send_line(client, "MULTI");
	redis_client_send_on(client, piece->key, "%s",
	    value_kind_command(piece->kind, READ_LENGTH));
}

/* Queues the lookup of the members that the source has returned. */
static void
send_members(const struct large_piece *piece, struct redis_client *client)
{
	struct slice *words =
	    mem_new_array(piece->member_count + 2, sizeof(*words));
	struct slice rest = buffer_slice(&piece->members);
	size_t count = 1;

	words[0] = piece->key;
	while (sized_take(&rest, &words[count]))
		count++;
	if (piece->reads_deadlines)
		redis_client_send_with(client, words, count,
		    "HPEXPIRETIME @ FIELDS %zu", count - 1);
	else
		redis_client_send_with(client, words, count, "%s",
		    count == 1                     ? "EXISTS"
			: piece->kind == KIND_HASH ? "HMGET"
						   : "SMISMEMBER");
	mem_free(words);
}

static void
send_range(const struct large_piece *piece, struct redis_client *client)
{
	enum value_kind kind = piece->kind;

	if (is_unordered(kind))
		redis_client_send_on(client, piece->key,
		    "%s @ %s COUNT %" PRIu64,
		    kind == KIND_HASH ? "HSCAN" : "SSCAN", piece->cursor,
		    piece->count);
	else if (kind == KIND_STREAM)
		/* Pieces overlap by an entry: "(" needs Redis 6.2. */
		redis_client_send_on(client, piece->key,
		    "XRANGE @ %s + COUNT %" PRIu64, piece->cursor,
		    piece->count + 1);
	else
		redis_client_send_on(client, piece->key,
		    "%s @ %" PRIu64 " %" PRIu64 "%s",
		    kind == KIND_STRING     ? "GETRANGE"
			: kind == KIND_LIST ? "LRANGE"
					    : "ZRANGE",
		    piece->offset, piece->offset + piece->count - 1,
		    kind == KIND_ZSET ? " WITHSCORES" : "");
}

/* -- The source -- */

/* Keeps the members of a reply to HSCAN or SSCAN, and digests their values. */
static bool
parse_scan(struct large_piece *piece, const struct redis_reply *reply)
{
	const struct redis_reply *cursor = redis_reply_first(reply);
	const struct redis_reply *items;

	if (reply->count != 2)
		return false;
	text_copy(piece->next_cursor, CURSOR_BYTES, cursor->text);
	piece->is_last = redis_reply_is(cursor, "0");
	items = redis_reply_next(cursor);
	for (uint32_t i = 1; i < items->span; i++) {
		if (piece->kind == KIND_HASH && i % 2 == 0) {
			piece->digest =
			    checksum64(items[i].text, piece->digest);
		} else {
			sized_append(&piece->members, items[i].text);
			piece->member_count++;
		}
	}
	return true;
}

/* Continues at the id of the last entry of a reply to XRANGE. */
static bool
parse_entries(struct large_piece *piece, const struct redis_reply *reply)
{
	const struct redis_reply *entry = redis_reply_first(reply);

	piece->is_last = reply->count <= piece->count;
	if (piece->is_last)
		return true;
	for (uint32_t i = 1; i < reply->count; i++)
		entry = redis_reply_next(entry);
	if (entry->count != 2)
		return false;
	text_copy(piece->next_cursor, CURSOR_BYTES, entry[1].text);
	return true;
}

static bool
parse_deadlines(struct large_piece *piece, const struct redis_reply *reply)
{
	if (reply->span != piece->member_count + 1)
		return false;
	piece->deadlines = mem_resize(
	    piece->deadlines, piece->member_count * sizeof(*piece->deadlines));
	for (uint32_t i = 0; i < piece->member_count; i++)
		piece->deadlines[i] = reply[1 + i].integer;
	return true;
}

/* Returns false if the reply to the piece's command is malformed. */
static bool
parse_content(struct large_piece *piece, const struct redis_reply *reply)
{
	if (piece->reads_deadlines)
		return parse_deadlines(piece, reply);
	buffer_clear(&piece->members, PIECE_BYTES);
	piece->member_count = 0;
	piece->digest = 0;
	piece->size_bytes = 0;
	for (uint32_t i = 0; i < reply->span; i++)
		piece->size_bytes += reply[i].text.size;
	if (is_unordered(piece->kind))
		return parse_scan(piece, reply);
	piece->digest = value_digest(piece->kind, READ_ELEMENTS, reply, false);
	if (piece->kind == KIND_STREAM)
		return parse_entries(piece, reply);
	piece->is_last = piece->offset + piece->count >= piece->length;
	return true;
}

static enum status
fail_reply(
    const char *server, const struct redis_reply *reply, struct error *err)
{
	if (reply->type != REDIS_REPLY_ERROR)
		return error_set(err, STATUS_INVALID,
		    "a large value cannot be compared: the %s's reply is "
		    "malformed",
		    server);
	return error_set(err, STATUS_INVALID,
	    "a large value cannot be compared: the %s replied: %.*s", server,
	    (int)reply->text.size, (const char *)reply->text.data);
}

static enum status
read_source(struct large_piece *piece, struct error *err)
{
	struct redis_client *client = piece->comparison->source;
	const struct redis_reply *reply;
	const struct redis_reply *length;

	send_length(piece, client);
	if (piece->reads_deadlines)
		send_members(piece, client);
	else
		send_range(piece, client);
	if (comparison_exec(piece->comparison, 2, &piece->point, &reply, err) !=
	    STATUS_OK)
		return err->code;
	length = redis_reply_first(reply);
	reply = redis_reply_next(length);
	piece->is_gone =
	    (reply->type == REDIS_REPLY_ERROR &&
		slice_starts_with(reply->text, slice_of_string("WRONGTYPE"))) ||
	    (length->type == REDIS_REPLY_INTEGER && length->integer == 0);
	if (piece->is_gone)
		return STATUS_OK;
	piece->length = (uint64_t)length->integer;
	if (reply->type == REDIS_REPLY_ERROR || !parse_content(piece, reply))
		return fail_reply("source", reply, err);
	return STATUS_OK;
}

/* -- The node -- */

static enum status
read_node(void *context, struct redis_client *client, struct error *err)
{
	struct large_piece *piece = context;

	redis_client_send_line(client, "SELECT %u", piece->comparison->target);
	send_length(piece, client);
	if (is_unordered(piece->kind))
		send_members(piece, client);
	else
		send_range(piece, client);
	redis_client_send_line(client, "EXEC");
	return comparison_receive(
	    client, 1 + READ_REPLIES, &piece->node_reply, err);
}

static bool
has_same_deadlines(
    const struct large_piece *piece, const struct redis_reply *reply)
{
	for (uint32_t i = 0; i < piece->member_count; i++) {
		int64_t theirs = piece->deadlines[i];
		int64_t ours = reply[1 + i].integer;

		if (theirs > 0 && ours > 0) {
			theirs = (int64_t)field_deadline_true(
			    (uint64_t)theirs, false);
			ours =
			    (int64_t)field_deadline_true((uint64_t)ours, true);
		}
		/* The source hides an expired field before it deletes it. */
		if (theirs != ours && theirs != FIELD_IS_ABSENT)
			return false;
	}
	return true;
}

static bool
is_same_content(
    const struct large_piece *piece, const struct redis_reply *reply)
{
	uint64_t digest = 0;

	if (!is_unordered(piece->kind))
		return value_digest(piece->kind, READ_ELEMENTS, reply, true) ==
		    piece->digest;
	if (reply->span != piece->member_count + 1)
		return false;
	if (piece->reads_deadlines)
		return has_same_deadlines(piece, reply);
	for (uint32_t i = 1; i < reply->span; i++) {
		if (piece->kind == KIND_HASH &&
		    reply[i].type == REDIS_REPLY_TEXT)
			digest = checksum64(reply[i].text, digest);
		else if (piece->kind == KIND_HASH || reply[i].integer != 1)
			return false;
	}
	return digest == piece->digest;
}

/* -- The whole value -- */

static enum status
compare_round(struct large_piece *piece, struct error *err)
{
	const struct redis_reply *reply;
	const struct redis_reply *length;
	bool is_reached = false;

	while (!is_reached) {
		if (read_source(piece, err) != STATUS_OK)
			return err->code;
		if (piece->is_gone)
			return STATUS_OK;
		/* The node limits the size of a reply. */
		if (piece->size_bytes > PIECE_BYTES_MAX && piece->count > 1)
			piece->count = 1;
		else if (comparison_reach(piece->comparison, &piece->point,
			     &is_reached, err) != STATUS_OK)
			return err->code;
	}
	if (node_link_run(comparison_link(piece->comparison, piece->key),
		read_node, piece, err) != STATUS_OK)
		return err->code;
	length = redis_reply_first(piece->node_reply);
	reply = redis_reply_next(length);
	piece->is_equal = length->type == REDIS_REPLY_INTEGER &&
	    (uint64_t)length->integer == piece->length;
	if (piece->is_equal && reply->type == REDIS_REPLY_ERROR)
		return fail_reply("node", reply, err);
	piece->is_equal = piece->is_equal && is_same_content(piece, reply);
	return STATUS_OK;
}

static enum status
compare_piece(struct large_piece *piece, struct error *err)
{
	piece->reads_deadlines = false;
	if (compare_round(piece, err) != STATUS_OK)
		return err->code;
	piece->reads_deadlines = piece->kind == KIND_HASH && piece->is_equal &&
	    !piece->is_gone && piece->member_count > 0 &&
	    piece->comparison->live->facts.expires_fields;
	return piece->reads_deadlines ? compare_round(piece, err) : STATUS_OK;
}

/* Moves to the next piece, whose size adapts to the size of the elements. */
static void
advance_piece(struct large_piece *piece)
{
	piece->offset += piece->count;
	memcpy(piece->cursor, piece->next_cursor, sizeof(piece->cursor));
	if (piece->kind == KIND_STRING)
		return;
	if (piece->size_bytes > 2 * PIECE_BYTES)
		piece->count = (piece->count + 1) / 2;
	else if (piece->size_bytes < PIECE_BYTES / 2 &&
	    piece->count <= PIECE_ELEMENTS_MAX / 2)
		piece->count *= 2;
}

enum status
comparison_large(struct comparison *comparison, const struct compared_key *key,
    bool *is_equal, struct error *err)
{
	struct large_piece piece = {.comparison = comparison,
	    .key = key->key,
	    .kind = key->kind,
	    .cursor = "0",
	    .count = key->kind == KIND_STRING ? PIECE_BYTES : 1,
	    .is_equal = true};
	uint64_t first_length;
	enum status status;

	status = compare_piece(&piece, err);
	/* Stop at this length, even if clients append faster than we read. */
	first_length = piece.length;
	while (status == STATUS_OK && piece.is_equal && !piece.is_last &&
	    !piece.is_gone &&
	    (is_unordered(key->kind) ||
		piece.offset + piece.count < first_length)) {
		advance_piece(&piece);
		status = compare_piece(&piece, err);
	}
	*is_equal = piece.is_equal;
	buffer_deinit(&piece.members);
	mem_free(piece.deadlines);
	return status;
}
