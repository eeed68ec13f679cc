/*
 * store_mark - distinguishes a store from a copy of it.
 *
 * A copy of a data directory has all the ids of the original. But a key that is
 * written to one store, the mark, can be read only at that store's nodes. That
 * holds for every release and topology. A mark expires after a minute.
 */
#ifndef COMMON_CLIENT_STORE_MARK_H
#define COMMON_CLIENT_STORE_MARK_H

#include "common/protocols/binary/frame_request.h"

struct store_mark {
	char key[48];
};

/* Chooses a random key. */
void store_mark_init(struct store_mark *mark);

/* The requests borrow from the mark. The read is linearizable. */
struct frame_request store_mark_write(const struct store_mark *mark);
struct frame_request store_mark_read(const struct store_mark *mark);

#endif
