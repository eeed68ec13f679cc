/*
 * resp_string - reads parts of a string of any size.
 *
 * Failure    Each function returns false as resp_look_up() does.
 * Ownership  Bytes are borrowed until the next lookup or read.
 */
#ifndef FRONTEND_REDIS_COMMANDS_STRINGS_RESP_STRING_H
#define FRONTEND_REDIS_COMMANDS_STRINGS_RESP_STRING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/engine/reader/value_view.h"
#include "frontend/core/worker/request.h"
#include "frontend/redis/commands/summary_cache.h"

struct resp_call;

struct resp_string {
	bool is_found;
	size_t size; /* 0 if the key is absent */
	uint32_t index; /* of the key among the arguments */
	struct value_view view; /* if it is found */
	const uint8_t *bytes; /* all of them; NULL while they are not read */
};

/* Looks up the key in an argument, and refuses any other type than a string. */
bool resp_string_open(
    struct resp_call *call, uint32_t index, struct resp_string *out);

/* Reads `size` bytes from `offset` on, or fewer at the end of the string. */
bool resp_string_read(struct resp_call *call, struct resp_string *string,
    size_t offset, size_t size, struct slice *out);

/* Replies with the whole string, which is read directly into the output. */
bool resp_string_reply(struct resp_call *call, struct resp_string *string);

/* Computes a number from a whole string. False after writing an error. */
typedef bool resp_string_summarizer(
    struct resp_call *call, struct slice value, uint64_t *number);

/*
 * Replies with such a number for the key in argument 1, from the cache if
 * possible. The number of an absent key is 0.
 */
enum answer resp_string_summarize(struct resp_call *call,
    enum summary_kind kind, resp_string_summarizer *summarize);

/* Calls value_complete_string() for the key in argument `index`. */
bool resp_string_complete(
    struct resp_call *call, uint32_t index, struct tcp_entry *entry);

#endif
