#include "frontend/core/eviction/limit_guard.h"

#include <stdio.h>

#include "common/base/check.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/system_keys.h"
#include "frontend/core/eviction/quota_keys.h"
#include "common/engine/reader/key_reader.h"

static enum status
add_check(struct key_reader *reader, const char *key,
    struct batch_builder *writes, uint64_t *version, struct error *err)
{
	struct command check = {.op = COMMAND_CHECK,
	    .flags = COMMAND_IF_ABSENT,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(key)};
	struct entry entry;
	bool found;

	if (key_reader_get(reader, SYSTEM_DATABASE, check.key, &entry, &found,
		err) != STATUS_OK)
		return err->code;
	if (found) {
		check.flags = COMMAND_IF_SEQUENCE;
		check.sequence = entry.sequence;
		*version += entry.sequence;
	}
	CHECK(batch_builder_add(writes, &check));
	return STATUS_OK;
}

enum status
limit_guard_add(const struct quota_keys *keys, unsigned number,
    struct batch_builder *writes, uint64_t *version, struct error *err)
{
	char key[sizeof(LIMIT_KEY_PREFIX "4294967295")];

	*version = 1;
	if (number == SHARED_LIMIT &&
	    (add_check(keys->reader, LIMIT_KEY_PREFIX MAXMEMORY_NAME, writes,
		 version, err) != STATUS_OK ||
		add_check(keys->reader, LIMIT_KEY_PREFIX MAXMEMORY_POLICY_NAME,
		    writes, version, err) != STATUS_OK))
		return err->code;
	/* A limit of its own also takes a database out of `maxmemory`. */
	for (unsigned i = 0; i < SHARED_LIMIT; i++) {
		if (i != number && !keys->has_database[i])
			continue;
		snprintf(key, sizeof(key), LIMIT_KEY_PREFIX "%u", i);
		if (add_check(keys->reader, key, writes, version, err) !=
		    STATUS_OK)
			return err->code;
	}
	batch_builder_end_group(writes);
	return STATUS_OK;
}
