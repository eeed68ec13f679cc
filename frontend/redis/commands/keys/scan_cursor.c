#include "frontend/redis/commands/keys/scan_cursor.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/codec/append.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/system_keys.h"
#include "frontend/redis/commands/keys/cursor_cache.h"
#include "frontend/core/call/resp_selection.h"
#include "common/engine/reader/tcp_store.h"

#define NUMBER_MIN (UINT64_C(1) << RESP_POSITION_BITS)
#define POSITION_SHIFT (RESP_POSITION_BITS - SCAN_CURSOR_POSITION_BITS)
#define POSITION_MASK ((UINT64_C(1) << SCAN_CURSOR_POSITION_BITS) - 1)

#define VALUE_VERSION 1
#define ENTRY_KEY_BYTES 32

_Static_assert(
    SCAN_CURSOR_ID_BITS + SCAN_CURSOR_POSITION_BITS + 1 == RESP_POSITION_BITS,
    "stored cursors are the even numbers from 2^53 to 2^54");

uint64_t
scan_cursor_number(uint64_t id, uint64_t position)
{
	return NUMBER_MIN +
	    2 * (id << SCAN_CURSOR_POSITION_BITS | position >> POSITION_SHIFT);
}

bool
scan_cursor_split(uint64_t number, uint64_t *id, uint64_t *position)
{
	uint64_t bits = (number - NUMBER_MIN) / 2;

	if (number < NUMBER_MIN || number >= 2 * NUMBER_MIN || number % 2 != 0)
		return false;
	*id = bits >> SCAN_CURSOR_POSITION_BITS;
	*position = (bits & POSITION_MASK) << POSITION_SHIFT;
	return true;
}

static struct slice
format_key(unsigned database, uint64_t id, char key[ENTRY_KEY_BYTES])
{
	snprintf(key, ENTRY_KEY_BYTES, SCAN_CURSOR_KEY_PREFIX "%u/%010" PRIx64,
	    database, id);
	return slice_of_string(key);
}

static void
encode_value(const struct scan_cursor *cursor, struct buffer *out)
{
	buffer_append_byte(out, VALUE_VERSION);
	u64_append(out, cursor->parent);
	u64_append(out, cursor->keys_left);
	sized_append(out, cursor->start);
	sized_append(out, cursor->end);
}

static bool
decode_value(struct slice bytes, struct scan_cursor *out)
{
	uint8_t version;

	return u8_take(&bytes, &version) && version == VALUE_VERSION &&
	    u64_take(&bytes, &out->parent) &&
	    u64_take(&bytes, &out->keys_left) &&
	    sized_take(&bytes, &out->start) && sized_take(&bytes, &out->end);
}

enum status
scan_cursor_find(const struct tcp_store *store, struct cursor_cache *cache,
    struct scan_cursor *out, bool *found, struct error *err)
{
	char key[ENTRY_KEY_BYTES];
	struct tcp_entry entry;

	if (store->ask(store->context, SYSTEM_DATABASE,
		format_key(out->database, out->id, key), &entry, found,
		err) != STATUS_OK)
		return err->code;
	*found = (*found && decode_value(entry.value, out)) ||
	    cursor_cache_find(cache, out);
	return STATUS_OK;
}

bool
scan_cursor_add(struct batch_builder *batch, const struct scan_cursor *cursor)
{
	char key[ENTRY_KEY_BYTES];
	struct buffer value = {0};
	struct command command = {.op = COMMAND_PUT,
	    .flags = COMMAND_EXPIRY_RELATIVE,
	    .database = SYSTEM_DATABASE,
	    .key = format_key(cursor->database, cursor->id, key),
	    .expiry_ms = SCAN_CURSOR_TTL_MS};
	bool has_room;

	encode_value(cursor, &value);
	command.value = buffer_slice(&value);
	has_room = batch_builder_add(batch, &command);
	buffer_deinit(&value);
	if (!has_room || cursor->obsolete == 0)
		return has_room;
	command = (struct command){.op = COMMAND_EXPIRE,
	    .flags = COMMAND_EXPIRY_RELATIVE,
	    .database = SYSTEM_DATABASE,
	    .key = format_key(cursor->database, cursor->obsolete, key),
	    .expiry_ms = SCAN_CURSOR_USED_TTL_MS};
	return batch_builder_add(batch, &command);
}

void
scan_cursor_encode(const struct scan_cursor *cursor, struct buffer *out)
{
	buffer_append_byte(out, cursor->database);
	u64_append(out, cursor->id);
	u64_append(out, cursor->obsolete);
	encode_value(cursor, out);
}

bool
scan_cursor_decode(struct slice bytes, struct scan_cursor *out)
{
	return u8_take(&bytes, &out->database) && u64_take(&bytes, &out->id) &&
	    u64_take(&bytes, &out->obsolete) && decode_value(bytes, out);
}
