/*
 * user_scan - visits the users in this node's store, a page at a time.
 *
 * Threads  All on the loop's thread. A page may wait for the disk.
 */
#ifndef FRONTEND_CORE_PASSWORD_USER_SCAN_H
#define FRONTEND_CORE_PASSWORD_USER_SCAN_H

#include "common/base/buffer.h"
#include "common/base/status.h"

struct entry;
struct key_reader;

/* Both are borrowed for the call. */
typedef void
user_visit_fn(void *context, struct slice name, const struct entry *entry);

/*
 * Visits the next users. `cursor` is empty before the first page, and again
 * after the last one. The caller refreshes the reader.
 */
enum status user_scan_page(struct key_reader *reader, struct buffer *cursor,
    user_visit_fn *visit, void *context, struct error *err) MUST_CHECK;

#endif
