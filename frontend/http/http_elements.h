/*
 * http_elements - hashes and sets as reads show them, also those that are in
 * buckets (common/types/large.h): of them an entry has the head alone.
 *
 * Failure    That of the reader. STATUS_COLD: it is asked for what is on the
 *            disk, and the call can run again.
 * Ownership  A reader borrows what its entries have until the next call on it.
 */
#ifndef FRONTEND_HTTP_HTTP_ELEMENTS_H
#define FRONTEND_HTTP_HTTP_ELEMENTS_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/lsm/record/entry.h"
#include "common/types/packed.h"

/* Of a hash or set that is shown as a whole: as much as a string has. */
#define HTTP_ELEMENTS_BYTES_MAX (16u << 20)

struct key_reader;

/* The bytes of the whole value. */
size_t http_elements_size(const struct entry *entry);

/*
 * Puts the whole value in the place of a head, in `memory`, which is emptied.
 * LIMITED if that has more than HTTP_ELEMENTS_BYTES_MAX.
 */
enum status http_elements_complete(struct key_reader *reader,
    struct entry *entry, struct buffer *memory, struct error *err) MUST_CHECK;

/* Finds one element, without the others of a large value. */
enum status http_elements_find(struct key_reader *reader,
    const struct entry *entry, struct slice member, struct element *out,
    bool *found, struct error *err) MUST_CHECK;

/*
 * Returns true for a hash that still stores an expired field. Its content has
 * then changed, although its sequence has not.
 */
bool http_elements_have_expired(
    struct key_reader *reader, const struct entry *entry);

#endif
