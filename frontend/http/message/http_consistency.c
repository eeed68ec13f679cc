#include "frontend/http/message/http_consistency.h"

#include "common/base/word.h"
#include "frontend/http/message/http_request.h"
#include "frontend/http/message/http_target.h"

bool
http_consistency_parse(
    struct slice value, enum consistency *out, struct http_problem *problem)
{
	return consistency_parse(value, out) ||
	    http_problem_set_field(problem, 400, "consistency",
		"consistency must be " CONSISTENCY_WORDS);
}

static bool
parameter_take(void *context, const struct http_parameter *parameter,
    struct http_problem *problem)
{
	if (!slice_is_word(parameter->name, "consistency"))
		return http_problem_set_field(problem, 400, "query",
		    "the only parameter of this request is consistency");
	return http_consistency_parse(parameter->value, context, problem);
}

bool
http_consistency_take(struct slice query, struct buffer *scratch,
    enum consistency *out, struct http_problem *problem)
{
	*out = CONSISTENCY_DEFAULT;
	return http_query_take(query, scratch, parameter_take, out, problem);
}
