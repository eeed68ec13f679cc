#include "common/engine/shard/slot.h"

#include <stdlib.h>
#include <string.h>

#define MOVED_SLOT_TEXT "this shard does not serve slot "
#define MOVED_DATABASE_TEXT "only shard 1 serves the databases other than 0"

/* Returns the size of `key` up to the end of its hash tag; 0 without a tag. */
static size_t
measure_tagged_prefix(struct slice key)
{
	struct slice tag = key.size > 0 ? key_tag(key) : key;

	return tag.size < key.size
	    ? (size_t)(tag.data - key.data) + tag.size + 1
	    : 0;
}

int
slot_of_prefix(unsigned database, struct slice prefix)
{
	return database != 0 || measure_tagged_prefix(prefix) > 0
	    ? slot_of_key(database, prefix)
	    : SLOT_EVERY;
}

int
slot_of_range(unsigned database, struct slice start, struct slice end)
{
	size_t size = measure_tagged_prefix(start);
	bool is_within = size > 0 && end.size >= size &&
	    memcmp(start.data, end.data, size - 1) == 0 &&
	    (end.data[size - 1] == '}' ||
		(end.data[size - 1] == '}' + 1 && end.size == size));

	return database != 0 || is_within ? slot_of_key(database, start)
					  : SLOT_EVERY;
}

enum status
slot_set_moved(struct error *err, int slot)
{
	return slot == SLOT_OTHER_DATABASES
	    ? error_set(err, STATUS_MOVED, MOVED_DATABASE_TEXT)
	    : error_set(err, STATUS_MOVED, MOVED_SLOT_TEXT "%d", slot);
}

int
slot_parse_moved(const char *message)
{
	const char *found = strstr(message, MOVED_SLOT_TEXT);
	unsigned long slot;
	char *end;

	if (found == NULL)
		return strstr(message, MOVED_DATABASE_TEXT) != NULL
		    ? SLOT_OTHER_DATABASES
		    : SLOT_NONE;
	found += strlen(MOVED_SLOT_TEXT);
	slot = strtoul(found, &end, 10);
	return end != found && slot < KEY_SLOTS ? (int)slot : SLOT_NONE;
}
