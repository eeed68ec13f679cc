/*
 * tcp_reader - the store as struct tcp_store shows it, over a key_reader.
 *
 * The owner refreshes the view_reader (view_reader.h says when).
 */
#ifndef COMMON_ENGINE_READER_TCP_READER_H
#define COMMON_ENGINE_READER_TCP_READER_H

#include "common/engine/reader/key_reader.h"
#include "common/engine/reader/tcp_store.h"

/* The table; `reader` is its context. */
struct tcp_store tcp_reader_store(struct key_reader *reader);

/* Converts an entry that `reader` has returned. */
struct tcp_entry
tcp_reader_entry(const struct key_reader *reader, const struct entry *entry);

#endif
