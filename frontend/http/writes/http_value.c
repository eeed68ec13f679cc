#include "frontend/http/writes/http_value.h"

#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/opaque.h"
#include "common/engine/types/value_module.h"
#include "frontend/http/writes/http_collection.h"
#include "frontend/http/writes/http_json.h"

static const char *const names[] = {HTTP_VALUE_NAMES};

bool
http_value_is_name(struct slice name)
{
	for (size_t i = 0; i < HTTP_VALUE_NAME_COUNT; i++)
		if (slice_equal(name, slice_of_string(names[i])))
			return true;
	return false;
}

bool
http_value_is_in(const json_t *object)
{
	for (size_t i = 0; i < HTTP_VALUE_NAME_COUNT; i++)
		if (json_object_get(object, names[i]) != NULL)
			return true;
	return false;
}

static void
set_list(struct command *command, struct slice list)
{
	command->op = COMMAND_ELEMENTS;
	command->value = list;
	command->delta = elements_rules(list);
}

static bool
collection_take(const struct body_item *item, const struct json_member *member,
    struct arena *arena, struct command *command, struct slice *parts,
    struct http_problem *problem)
{
	struct buffer mutations = {0};
	struct slice first;
	bool ok = http_collection_read(item, member, &mutations, problem);

	if (ok) {
		*parts = arena_dup(arena, buffer_slice(&mutations));
		CHECK(sized_take(parts, &first));
		set_list(command, first);
	}
	buffer_deinit(&mutations);
	return ok;
}

static bool
document_take(struct slice text, struct arena *arena, struct command *command,
    struct http_problem *problem)
{
	struct buffer value = {0};
	struct error err;
	enum status status;

	if (text.size == 0)
		return http_problem_set_field(problem, 400, HTTP_DOCUMENT_NAME,
		    "write the name \"" HTTP_DOCUMENT_NAME
		    "\" without escapes");
	opaque_begin(&value, (enum value_type)VALUE_JSON);
	status = value_module((enum value_type)VALUE_JSON)
		     ->read_json(text, &value, &err);
	if (status == STATUS_OK) {
		command->op = COMMAND_EXTENSION;
		command->delta = EXTENSION_PUT_ANY_TYPE;
		command->value = arena_dup(arena, buffer_slice(&value));
	}
	buffer_deinit(&value);
	return status == STATUS_OK ||
	    http_problem_set_field(problem,
		status == STATUS_LIMITED ? 413 : 400, HTTP_DOCUMENT_NAME,
		"the document is refused: %s", err.text);
}

bool
http_value_take(const struct body_item *item, struct arena *arena,
    struct command *command, struct slice *parts, struct http_problem *problem)
{
	const json_t *object = item->object;
	const struct json_member *collection = NULL;
	const struct json_member *extra = NULL;
	const char *found = NULL;

	for (size_t i = 0; i < HTTP_VALUE_NAME_COUNT; i++) {
		const struct json_member *member;

		if (json_object_get(object, names[i]) == NULL)
			continue;
		member = elements_json_find(slice_of_string(names[i]));
		if (member != NULL && member->is_extra) {
			extra = member;
			continue;
		}
		if (found != NULL)
			return http_problem_set_field(problem, 400, found,
			    "%s and %s are mutually exclusive", found,
			    names[i]);
		found = names[i];
		collection = member;
	}
	if (collection != NULL)
		return collection_take(
		    item, collection, arena, command, parts, problem);
	if (extra != NULL)
		return http_problem_set_field(problem, 400, extra->name,
		    "%s applies only to a %s", extra->name,
		    value_type_name(extra->type));
	if (json_object_get(object, HTTP_DOCUMENT_NAME) != NULL)
		return document_take(body_item_text(item, HTTP_DOCUMENT_NAME),
		    arena, command, problem);
	command->op = COMMAND_PUT;
	return http_json_bytes(
	    object, names[0], names[1], arena, &command->value, problem);
}

bool
http_field_take(struct slice field, struct arena *arena,
    struct command *command, struct http_problem *problem)
{
	enum elements_op op = ELEMENTS_REMOVE;
	struct buffer list = {0};

	if (command->op == COMMAND_ELEMENTS || command->op == COMMAND_EXTENSION)
		return http_problem_set_field(problem, 400, "field",
		    "a field's value must be a string: send it as \"value\"");
	if (command->op == COMMAND_PUT &&
	    (command->flags & COMMAND_IF_PRESENT) != 0)
		return http_problem_set_field(problem, 400, "If-Match",
		    "If-Match on a field must be the entity tag of its key, "
		    "not *");
	if (command->op == COMMAND_PUT && command->expiry_ms != 0)
		return http_problem_set_field(problem, 400, "ttl",
		    "?field= takes no ttl: write the hash "
		    "with " HASH_JSON_DEADLINES
		    ", or use the Redis command HSETEX");
	if (command->op == COMMAND_PUT) {
		op = (command->flags & COMMAND_IF_ABSENT) != 0
		    ? ELEMENTS_PUT_NEW
		    : ELEMENTS_PUT;
		command->flags &= ~(uint32_t)COMMAND_IF_ABSENT;
	}
	elements_begin(&list, op, VALUE_HASH);
	elements_add(&list, field, command->value);
	if (elements_fit(buffer_slice(&list)))
		set_list(command, arena_dup(arena, buffer_slice(&list)));
	else
		(void)http_problem_set_limit(problem, 413, "value",
		    "the field, with its value,", ELEMENT_BYTES_MAX);
	buffer_deinit(&list);
	return command->op == COMMAND_ELEMENTS;
}
