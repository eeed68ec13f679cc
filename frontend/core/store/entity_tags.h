/*
 * entity_tags - the numbers by which HTTP and the binary protocol make a write
 * depend on an earlier read.
 *
 * A tag is the sequence of the key's last write. A hash changes without a write
 * when a field expires, and then has another tag: hash_tag().
 *
 * Failure    That of key_reader_ask().
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_CORE_STORE_ENTITY_TAGS_H
#define FRONTEND_CORE_STORE_ENTITY_TAGS_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

struct command;
struct view_reader;

struct entity_tags {
	struct view_reader *reader;
	struct buffer value; /* the copy that entity_tags_read() has made */
};

void entity_tags_deinit(struct entity_tags *tags);

/*
 * Turns the sequence of a hash into its tag. That may take lookups, so *value
 * may become a copy, which is valid until the next call.
 */
enum status entity_tags_read(struct entity_tags *tags, struct slice *value,
    uint64_t *sequence, struct error *err) MUST_CHECK;

/* Makes the IF_SEQUENCE of a client's command, if it has one, compare tags. */
void
entity_tags_require(const struct entity_tags *tags, struct command *command);

#endif
