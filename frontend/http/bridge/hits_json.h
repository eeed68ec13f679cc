/* hits_json - converts the RESP2 reply of FT.SEARCH to the body of /-/query. */
#ifndef FRONTEND_HTTP_BRIDGE_HITS_JSON_H
#define FRONTEND_HTTP_BRIDGE_HITS_JSON_H

#include "common/base/buffer.h"

/*
 * Cuts the value of each field to `cut` bytes. Ends with the hit that makes
 * the body HTTP_PAGE_BYTES large. Returns false if the reply is malformed.
 */
bool hits_json_append(struct buffer *body, struct slice reply, size_t cut);

#endif
