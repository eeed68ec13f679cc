#include "frontend/http/writes/http_collection.h"

#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/json/json_parts.h"
#include "common/engine/types/json/json_token.h"
#include "common/engine/types/json/type_json.h"
#include "frontend/http/reads/http_list.h"

/* The text that jansson parses at a time. */
#define BATCH_TEXT_BYTES (128u << 10)

/* Each mutation has a header, and that of a stream also a trailer. */
#define MUTATIONS_BYTES_MAX (HTTP_ELEMENTS_BYTES_MAX + (64u << 10))

struct collection_reader {
	const struct body_item *item;
	const struct json_member *member;
	struct buffer *mutations;
	struct http_problem *problem;
};

static bool
refuse_value(const struct collection_reader *reader, const struct error *err)
{
	return http_problem_set_field(
	    reader->problem, 400, reader->member->name, "%s", err->text);
}

static bool
add_mutation(const struct collection_reader *reader, struct slice mutation)
{
	const struct type_json *json = type_json(reader->member->type);

	if (!elements_fit(mutation))
		return http_problem_set_limit(reader->problem, 413,
		    reader->member->name, "an element", ELEMENT_BYTES_MAX);
	sized_append(reader->mutations, mutation);
	if (buffer_size(reader->mutations) <= MUTATIONS_BYTES_MAX)
		return true;
	http_problem_set_limit(reader->problem, 413, reader->member->name,
	    json->noun, HTTP_ELEMENTS_BYTES_MAX);
	http_problem_add(reader->problem, "; write it in parts, with ");
	http_problem_add(reader->problem, json->write_hint);
	return false;
}

static bool
add_in_parts(const struct collection_reader *reader, struct slice whole)
{
	struct buffer part = {0};
	struct value_parts parts;
	bool ok = true;

	value_parts_init_chunk(
	    &parts, elements_named(whole), JSON_PART_BYTES, true, true);
	while (ok && value_parts_next(&parts, &part)) {
		ok = add_mutation(reader, buffer_slice(&part));
		buffer_clear(&part, SIZE_MAX);
	}
	buffer_deinit(&part);
	return ok;
}

static bool
read_parsed(const struct collection_reader *reader)
{
	const struct json_member *member = reader->member;
	const json_t *object = reader->item->object;
	struct buffer whole = {0};
	struct error err;
	bool ok = elements_json_read(json_object_get(object, member->name),
		      member->type, member->is_b64, &whole, &err) == STATUS_OK;

	for (const struct json_member *extra = member;
	     ok && extra->name != NULL; extra++) {
		const json_t *json = json_object_get(object, extra->name);

		if (extra->is_extra && json != NULL)
			ok = elements_json_read_extra(json, extra->type,
				 member->is_b64, &whole, &err) == STATUS_OK;
	}
	if (!ok)
		(void)refuse_value(reader, &err);
	else if (elements_fit(buffer_slice(&whole)))
		ok = add_mutation(reader, buffer_slice(&whole));
	else
		ok = add_in_parts(reader, buffer_slice(&whole));
	buffer_deinit(&whole);
	return ok;
}

/* json_parts.h checks only what is between the brackets. */
static bool
is_bracketed(struct slice text)
{
	struct slice inside;

	if (text.size < 2 || (text.data[0] != '[' && text.data[0] != '{'))
		return false;
	inside = text_behind(text, 1);
	return json_token_items(&inside, SIZE_MAX).size == text.size - 2;
}

static enum status
find_texts(const struct collection_reader *reader, struct json_collection *out,
    struct error *err)
{
	const struct body_item *item = reader->item;
	const struct json_member *member = reader->member;

	*out = (struct json_collection){.member = member,
	    .elements = body_item_text(item, member->name),
	    .batch_bytes = BATCH_TEXT_BYTES};
	if (!is_bracketed(out->elements))
		return error_set(err, STATUS_INVALID,
		    "%s is not a JSON array or object", member->name);
	for (const struct json_member *extra = member; extra->name != NULL;
	     extra++) {
		if (!extra->is_extra ||
		    json_object_get(item->object, extra->name) == NULL)
			continue;
		out->extra = body_item_text(item, extra->name);
		if (extra->type != member->type || !is_bracketed(out->extra))
			return error_set(err, STATUS_INVALID,
			    "%s must be an object beside a %s", extra->name,
			    value_type_name(extra->type));
	}
	return STATUS_OK;
}

static bool
read_text(const struct collection_reader *reader)
{
	struct json_collection collection;
	struct json_parts parts = {0};
	struct slice mutation;
	struct error err;
	bool ok = true;

	if (find_texts(reader, &collection, &err) != STATUS_OK)
		return refuse_value(reader, &err);
	json_parts_begin(&parts, &collection);
	while (ok && parts.has_more)
		ok = json_parts_next(&parts, &mutation, &err) == STATUS_OK
		    ? add_mutation(reader, mutation)
		    : refuse_value(reader, &err);
	json_parts_deinit(&parts);
	return ok;
}

bool
http_collection_read(const struct body_item *item,
    const struct json_member *member, struct buffer *mutations,
    struct http_problem *problem)
{
	const struct collection_reader reader = {
	    item, member, mutations, problem};

	return body_item_text(item, member->name).size > 0
	    ? read_text(&reader)
	    : read_parsed(&reader);
}
