/*
 * http_target - what a request's target names, and its query's parameters.
 *
 * Paths are percent-decoded to any bytes. What then begins with "-/" is ours;
 * all else is a key. A query is decoded like a form: '+' is a blank.
 *
 * Ownership  Slices borrow from the target or from the scratch buffer.
 */
#ifndef FRONTEND_HTTP_MESSAGE_HTTP_TARGET_H
#define FRONTEND_HTTP_MESSAGE_HTTP_TARGET_H

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "frontend/http/message/http_problem.h"

enum http_resource {
	HTTP_RESOURCE_KEY, /* /{key}, /-/kv/{key} and /-/raw/{key} */
	HTTP_RESOURCE_KEYS, /* /-/keys */
	HTTP_RESOURCE_BATCH, /* /-/batch */
	HTTP_RESOURCE_WATCH, /* /-/watch */
	HTTP_RESOURCE_OPENAPI, /* /-/openapi.json */
	HTTP_RESOURCE_ROOT, /* / */
	HTTP_RESOURCE_TRACE, /* /-/trace */
	HTTP_RESOURCE_CONSOLE, /* /-/ and /-/console/{file} */
	HTTP_RESOURCE_BROWSE, /* the routes of http_page.h */
	HTTP_RESOURCE_EDIT, /* /-/edit */
	HTTP_RESOURCE_BRIDGED, /* the routes below */
	HTTP_RESOURCE_COUNT
};

/* The routes of http_bridged.h. */
enum http_bridged_route {
	HTTP_BRIDGED_COMMAND, /* /-/command */
	HTTP_BRIDGED_PIPELINE, /* /-/command/pipeline */
	HTTP_BRIDGED_TRANSACTION, /* /-/command/multi-exec */
	HTTP_BRIDGED_PATH, /* /-/command/{command}/{arguments} */
	HTTP_BRIDGED_SUBSCRIBE, /* such a SUBSCRIBE or PSUBSCRIBE */
	HTTP_BRIDGED_DOCUMENT, /* /{key}?path=, and PATCH /{key} */
	HTTP_BRIDGED_INDEX, /* /-/indexes/{name} */
	HTTP_BRIDGED_QUERY, /* POST /-/query */
	HTTP_BRIDGED_STATUS, /* /-/status */
	HTTP_BRIDGED_ROUTES
};

struct http_target {
	enum http_resource resource;
	enum http_bridged_route route; /* BRIDGED */
	/*
	 * KEY: from 1 byte to the limit. CONSOLE: the file's name, if any.
	 * BROWSE: the path. BRIDGED: the key, the name of the index, or the
	 * words of a command, which are still encoded.
	 */
	struct slice key;
	struct slice path_database; /* of /-/db/{db}/raw/; no data: none */
	uint8_t database; /* that the path or the query names */
	bool is_raw; /* KEY: /-/raw/{key} or /-/db/{db}/raw/{key} */
	bool is_local; /* local=true: only the keys of this shard */
	struct slice
	    field; /* of its hash, that the query names; no data: none */
	struct slice path; /* HTTP_BRIDGED_DOCUMENT: in the document */
	struct slice query; /* as it came, without the '?' */
};

struct http_parameter {
	struct slice name;
	struct slice value;
};

/* False, and the problem is set, if the target names nothing. */
bool http_target_parse(struct slice target, size_t key_bytes_max,
    struct buffer *scratch, struct http_target *out,
    struct http_problem *problem);

/*
 * Takes the parameters that say where something is, and which nobody sees in
 * the query from then on: `db`, which all requests with keys have; `field`,
 * with a single key; and `local`, with a range. What is decoded goes to the end
 * of `scratch`. False, and the problem is set, if one is wrong.
 */
bool http_target_take_place(struct http_target *target, unsigned databases,
    struct buffer *scratch, struct http_problem *problem);

/* Returns the slot (common/engine/shard/slot.h) of a request for a prefix. */
int
http_target_prefix_slot(const struct http_target *target, struct slice prefix);

/* All of these: false, and the problem is set, if something is wrong. */
typedef bool http_parameter_take(void *context,
    const struct http_parameter *parameter, struct http_problem *problem);

/*
 * Has `take` see each parameter. What is decoded goes to the end of `scratch`,
 * and stays in its place while the query is read.
 */
bool http_query_take(struct slice query, struct buffer *scratch,
    http_parameter_take *take, void *context, struct http_problem *problem);

/* Appends a decoded segment of a path. Returns false for a bad escape. */
bool http_target_decode_segment(
    struct buffer *out, struct slice segment, struct http_problem *problem);

/* The value of the parameter `name`: true or false. */
bool http_switch_take(struct slice value, const char *name, bool *is_on,
    struct http_problem *problem);

/* One from 1 to `most`; `what` is as in "wait must be a number of seconds". */
bool http_count_take(struct slice value, const char *name, const char *what,
    unsigned most, unsigned *out, struct http_problem *problem);

/* Appends the bytes so that they can stand in a query. */
void http_target_escape(struct buffer *out, struct slice bytes);

#endif
