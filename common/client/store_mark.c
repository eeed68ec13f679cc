#include "common/client/store_mark.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/engine/command/key_space.h"
#include "common/engine/command/system_keys.h"
#include "common/os/random.h"
#include "common/protocols/binary/frame_format.h"

/* A short disk admits the keys under SHARD_KEY_PREFIX. */
#define MARK_KEY_PREFIX SHARD_KEY_PREFIX "mark/"
#define MARK_TTL_MS 60000u

void
store_mark_init(struct store_mark *mark)
{
	uint64_t number;

	random_fill(&number, sizeof(number));
	snprintf(mark->key, sizeof(mark->key), MARK_KEY_PREFIX "%016" PRIx64,
	    number);
}

struct frame_request
store_mark_write(const struct store_mark *mark)
{
	return (struct frame_request){.opcode = FRAME_OPCODE_PUT,
	    .database = SYSTEM_DATABASE,
	    .ttl_ms = MARK_TTL_MS,
	    .key = slice_of_string(mark->key)};
}

struct frame_request
store_mark_read(const struct store_mark *mark)
{
	return (struct frame_request){.opcode = FRAME_OPCODE_GET,
	    .flags = FRAME_CONSISTENCY_QUORUM,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(mark->key)};
}
