/*
 * resp_config_store - CONFIG SET of the parameters that are entries of the
 * store (stored_parameters.h). All of them are set by one atomic write.
 */
#ifndef FRONTEND_REDIS_ADMIN_RESP_CONFIG_STORE_H
#define FRONTEND_REDIS_ADMIN_RESP_CONFIG_STORE_H

#include "frontend/core/worker/request.h"

struct resp_call;

enum answer resp_config_store(struct resp_call *call);

/* Accepts Redis's units: "k" is 1,000 bytes, and "kb" is 1,024. */
bool resp_config_parse_memory(struct slice text, uint64_t *out);

#endif
