/*
 * import_elements - a hash or a set out of JSON, as value_json.h writes it, and
 * the writes that it takes.
 */
#ifndef FRONTEND_KVCTL_FORMATS_IMPORT_ELEMENTS_H
#define FRONTEND_KVCTL_FORMATS_IMPORT_ELEMENTS_H

#include "common/base/buffer.h"
#include "frontend/kvctl/formats/import_item.h"

struct client;
struct frame_request;

/*
 * Makes of {"field":"text"} or ["member"], as the field says, a list that
 * replaces a value by these elements; `list` is emptied first.
 */
enum status import_elements_read(enum import_field field, bool is_hash_b64,
    struct slice json, struct buffer *list, struct error *err) MUST_CHECK;

/*
 * Sends an ELEMENTS whose list may be longer than one write has, and whose key
 * may have a deadline then. Returns how many requests that took: one after the
 * other, they can be repeated from the first on. What is under a condition is
 * one, and so can be refused as too much.
 */
uint32_t import_elements_send(
    struct client *client, const struct frame_request *request);

#endif
