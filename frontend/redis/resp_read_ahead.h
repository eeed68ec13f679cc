/* resp_read_ahead - overlaps the disk reads of a pipeline. */
#ifndef FRONTEND_REDIS_RESP_READ_AHEAD_H
#define FRONTEND_REDIS_RESP_READ_AHEAD_H

#include "frontend/core/worker/request.h"

/* While a request waits for the disk, starts the reads of the next keys. */
void resp_ask_ahead(struct session *session, const struct request *request);

#endif
