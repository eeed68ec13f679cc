/* search_changes - the FT commands that change indexes and aliases. */
#ifndef FRONTEND_REDIS_SEARCH_SEARCH_CHANGES_H
#define FRONTEND_REDIS_SEARCH_SEARCH_CHANGES_H

#include "frontend/core/worker/request.h"

struct resp;

/*
 * Runs the command's handler once the node has all acknowledged writes. The
 * client's later commands wait for its reply.
 */
enum answer search_change_run(struct resp *resp, struct request *request);

#endif
