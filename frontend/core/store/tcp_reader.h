/*
 * tcp_reader - the store as struct tcp_store shows it, over a key_reader.
 *
 * The owner refreshes the view_reader (view_reader.h says when).
 */
#ifndef FRONTEND_CORE_STORE_TCP_READER_H
#define FRONTEND_CORE_STORE_TCP_READER_H

#include "frontend/core/store/key_reader.h"
#include "frontend/core/store/tcp_store.h"

/* The table; `reader` is its context. */
struct tcp_store tcp_reader_store(struct key_reader *reader);

/* Converts an entry that `reader` has returned. */
struct tcp_entry
tcp_reader_entry(const struct key_reader *reader, const struct entry *entry);

#endif
