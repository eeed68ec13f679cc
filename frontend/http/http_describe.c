#include "frontend/http/http_describe.h"

#include "frontend/core/trace/trace_words.h"
#include "frontend/http/http_call.h"
#include "frontend/http/writes/http_edit.h"

bool
http_describe_call(const struct http_call *call, struct trace_words *words)
{
	const struct http_batch *batch = &call->batch;
	/* Of keys, and of fields. */
	static const char *const verbs[][2] = {
	    [HTTP_VERB_GET] = {"get", "hget"},
	    [HTTP_VERB_HEAD] = {"get", "hget"},
	    [HTTP_VERB_PUT] = {"set", "hset"},
	    [HTTP_VERB_DELETE] = {"del", "hdel"}};
	bool is_field = call->target.field.data != NULL;

	words->database = call->target.database;
	if (call->http->verb == HTTP_VERB_OPTIONS)
		return false;
	switch (call->target.resource) {
	case HTTP_RESOURCE_KEY:
		trace_words_add_string(
		    words, verbs[call->http->verb][is_field]);
		trace_words_add_key(words, call->target.key);
		if (is_field)
			trace_words_add(words, call->target.field);
		return true;
	case HTTP_RESOURCE_KEYS:
	case HTTP_RESOURCE_WATCH:
		trace_words_add_string(words,
		    call->target.resource == HTTP_RESOURCE_WATCH ? "watch"
			: call->http->verb == HTTP_VERB_DELETE   ? "del"
								 : "scan");
		trace_words_add(words, call->http->target);
		return true;
	case HTTP_RESOURCE_BROWSE:
		trace_words_add_string(words, "scan");
		trace_words_add(words, call->http->target);
		return true;
	case HTTP_RESOURCE_EDIT:
		http_edit_describe(call->edit, words);
		return true;
	case HTTP_RESOURCE_BATCH:
		trace_words_add_string(
		    words, batch->keys != NULL ? "mget" : "batch");
		for (size_t i = 0; batch->keys != NULL && i < batch->count; i++)
			trace_words_add_key(words, batch->keys[i]);
		return true;
	default:
		return false;
	}
}
