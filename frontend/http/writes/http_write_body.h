/*
 * http_write_body - parses the body of a PUT or a batch, except for the values
 * that jansson must not see.
 *
 * jansson changes how numbers are written, so the text of a document is cut out
 * first. So are the collections of a body that has too many values for it.
 * Each is replaced by null. The numbers of other collections are put in quotes.
 *
 * Ownership  The cut texts are borrowed from the body.
 */
#ifndef FRONTEND_HTTP_WRITES_HTTP_WRITE_BODY_H
#define FRONTEND_HTTP_WRITES_HTTP_WRITE_BODY_H

#include <jansson.h>

#include "common/base/slice.h"
#include "frontend/http/message/http_problem.h"

struct body_cut {
	size_t item; /* of the batch; 0 in a PUT */
	struct slice name;
	struct slice text; /* not validated */
};

struct http_write_body {
	json_t *root;
	struct body_cut *cuts; /* in the order of the body */
	size_t cut_count;
};

/* An object of the body that may have a value, with its cuts. */
struct body_item {
	const json_t *object;
	const struct body_cut *cuts;
	size_t cut_count;
};

/* As http_json_load(). After a failure, there is nothing to free. */
bool http_write_body_load(struct slice text, bool is_batch, size_t values_max,
    struct http_write_body *out, struct http_problem *problem);

void http_write_body_deinit(struct http_write_body *body);

/* `object` is the root of a PUT, or this item of a batch. */
struct body_item http_write_body_item(
    const struct http_write_body *body, size_t item, const json_t *object);

/* Returns the text of a member, or an empty slice if it was not cut. */
struct slice body_item_text(const struct body_item *item, const char *name);

#endif
