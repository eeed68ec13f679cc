/*
 * http_route_table - the methods of each route, and the conditional headers
 * that it accepts. A condition is checked or refused, and never ignored.
 */
#ifndef FRONTEND_HTTP_MESSAGE_HTTP_ROUTE_TABLE_H
#define FRONTEND_HTTP_MESSAGE_HTTP_ROUTE_TABLE_H

#include "frontend/http/message/http_problem.h"
#include "frontend/http/message/http_request.h"
#include "frontend/http/message/http_target.h"

/* Returns the methods of a target other than OPTIONS, for the header Allow. */
const char *http_route_table_methods(const struct http_target *target);

static inline bool
http_route_table_has_condition(const struct http_request *request)
{
	return request->fields[HTTP_FIELD_IF_MATCH].data != NULL ||
	    request->fields[HTTP_FIELD_IF_NONE_MATCH].data != NULL ||
	    request->fields[HTTP_FIELD_OTHER_CONDITION].data != NULL;
}

/*
 * Returns false, and sets the problem, if the request has a conditional header
 * that its route would not check.
 */
bool http_route_table_accepts_conditions(const struct http_target *target,
    const struct http_request *request, struct http_problem *problem);

#endif
