/*
 * tcp_elements - how the protocols of the TCP port read large values.
 *
 * For such a value, a struct tcp_store returns only the head, which is all that
 * most commands need.
 */
#ifndef FRONTEND_CORE_STORE_TCP_ELEMENTS_H
#define FRONTEND_CORE_STORE_TCP_ELEMENTS_H

#include <stdbool.h>

#include "common/base/status.h"
#include "common/types/chunked_string.h"
#include "frontend/core/store/buckets.h"
#include "frontend/core/store/tcp_store.h"

/* Whether the entry is a head; then *out is what belongs to it. */
bool tcp_elements_open(const struct tcp_store *store,
    const struct tcp_entry *entry, struct buckets *out);

/* Opens an entry of the type VALUE_CHUNKED_STRING. */
enum status tcp_elements_open_string(const struct tcp_store *store,
    const struct tcp_entry *entry, struct chunked_string *out,
    struct error *err) MUST_CHECK;

/*
 * Makes a chunked string a VALUE_STRING whose bytes are in `memory`, which is
 * emptied. Leaves any other entry as it is.
 */
enum status tcp_elements_complete_string(const struct tcp_store *store,
    struct tcp_entry *entry, struct buffer *memory,
    struct error *err) MUST_CHECK;

/* Returns the size of the whole value, as recorded in its head. */
size_t
tcp_elements_size(const struct tcp_store *store, const struct tcp_entry *entry);

/*
 * Puts the whole value in the place of a head, in `memory`, which is emptied.
 * LIMITED if a collection has more than `bytes_max`. A hash loses its expired
 * fields, and the deadlines of the others.
 */
enum status
tcp_elements_complete(const struct tcp_store *store, struct tcp_entry *entry,
    size_t bytes_max, struct buffer *memory, struct error *err) MUST_CHECK;

/* The same, but a hash with deadlines becomes a VALUE_TIMED_HASH. */
enum status tcp_elements_complete_timed(const struct tcp_store *store,
    struct tcp_entry *entry, size_t bytes_max, struct buffer *memory,
    struct error *err) MUST_CHECK;

#endif
