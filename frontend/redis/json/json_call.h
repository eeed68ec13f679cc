/*
 * json_call - the state and the steps that the JSON commands share.
 *
 * A handler begins a call, runs steps until one returns false, and ends the
 * call. A step that returns false has replied, or the command must wait or move
 * to a script worker; json_end() returns the right answer in each case.
 */
#ifndef FRONTEND_REDIS_JSON_JSON_CALL_H
#define FRONTEND_REDIS_JSON_JSON_CALL_H

#include "common/engine/document/document_print.h"
#include "common/engine/document/document_select.h"
#include "frontend/redis/commands/resp_handlers.h"

#define JSON_ERROR_NO_KEY \
	"ERR could not perform this operation on a key that doesn't exist"
#define JSON_ERROR_NO_PATH "ERR Path does not exist"
#define JSON_ERROR_EXPECTED "WRONGTYPE wrong type of path value - expected "

struct json_call {
	struct resp_call *call;
	struct document_budget budget;
	int64_t steps_max; /* of the current path */
	struct document_printer reply; /* appends to call->out */
	size_t mark; /* where the reply begins */
	struct document_path path;
	struct arena path_memory;
	bool is_found;
	struct slice document; /* borrowed until the next lookup */
	struct buffer operand; /* the JSON arguments, as stored text */
	bool is_unread; /* a lookup has failed */
	bool has_scanned; /* a document, in a frontend */
	bool is_queued;
};

void json_begin(struct json_call *json, struct resp_call *call);
enum answer json_end(struct json_call *json);

/* Returns false if the work or the reply is too large. */
bool json_is_within_limits(struct json_call *json);

/*
 * Gives the next path or document a new budget. This happens only in a script
 * worker, where scripts.timeout limits the whole command.
 */
void json_renew_budget(struct json_call *json);

/* These replace the reply, and return false. */
bool json_reject(struct json_call *json, const char *error);
bool json_fail(struct json_call *json, const struct error *err);
bool json_reply_null(struct json_call *json);

/* Refuses an option by its name if Redis has it, or as a syntax error. */
bool json_reject_option(struct json_call *json, uint32_t index);

/* Refuses a call with more arguments. */
bool json_check_count(struct json_call *json, uint32_t count_max);

/* Parses an argument into `path`. After the last argument, the path is ".". */
bool json_take_path(struct json_call *json, uint32_t index);

/* Appends an argument to `operand`. */
bool json_take_value(struct json_call *json, uint32_t index);

/* Sets `is_found` and `document`. A key of another type is an error. */
bool json_look_up(struct json_call *json, uint32_t index);

/* The same, but a key of another type counts as absent. */
bool json_look_up_or_skip(struct json_call *json, uint32_t index);

/* Precedes a scan of the document, and applies the limits of a frontend. */
bool json_may_scan(struct json_call *json);

/* These make the output from offset `start` on an array, or a bulk string. */
void json_wrap_array(struct json_call *json, size_t start, size_t count);
void json_wrap_bulk(struct json_call *json, size_t start);

/* Writes a JSON number as an integer or a double. */
void json_write_number(struct json_call *json, struct slice number);

#endif
