#include "frontend/http/http_value.h"

#include "common/base/buffer.h"
#include "common/types/elements.h"
#include "common/types/json/type_json.h"
#include "frontend/http/http_json.h"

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

/* False, and the problem is set, if a list is longer than one may be. */
static bool
check_list(struct slice list, const char *name, struct http_problem *problem)
{
	const struct type_json *json = type_json(elements_list_type(list));

	if (elements_fit(list))
		return true;
	http_problem_set_limit(
	    problem, 413, name, json->noun, ELEMENTS_BYTES_MAX);
	http_problem_add(problem, "; write it in parts, with ");
	http_problem_add(problem, json->write_hint);
	return false;
}

/* Reads the collection in `member`, and the object's extra members. */
static bool
elements_take(const json_t *object, const struct json_member *member,
    struct arena *arena, struct command *command, struct http_problem *problem)
{
	struct buffer list = {0};
	struct error err;
	bool ok = elements_json_read(json_object_get(object, member->name),
		      member->type, member->is_b64, &list, &err) == STATUS_OK;

	for (const struct json_member *extra = member;
	     ok && extra->name != NULL; extra++) {
		const json_t *json = json_object_get(object, extra->name);

		if (extra->is_extra && json != NULL)
			ok = elements_json_read_extra(json, extra->type,
				 member->is_b64, &list, &err) == STATUS_OK;
	}
	if (!ok)
		http_problem_set_field(
		    problem, 400, member->name, "%s", err.text);
	else
		ok = check_list(buffer_slice(&list), member->name, problem);
	if (ok)
		set_list(command, arena_dup(arena, buffer_slice(&list)));
	buffer_deinit(&list);
	return ok;
}

bool
http_value_take(const json_t *object, struct arena *arena,
    struct command *command, struct http_problem *problem)
{
	const struct json_member *collection = NULL;
	const char *found = NULL;

	for (size_t i = 0; i < HTTP_VALUE_NAME_COUNT; i++) {
		const struct json_member *member;

		if (json_object_get(object, names[i]) == NULL)
			continue;
		member = elements_json_find(slice_of_string(names[i]));
		if (member != NULL && member->is_extra)
			continue;
		if (found != NULL)
			return http_problem_set_field(problem, 400, found,
			    "%s and %s are mutually exclusive", found,
			    names[i]);
		found = names[i];
		collection = member;
	}
	if (collection != NULL)
		return elements_take(
		    object, collection, arena, command, problem);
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

	if (command->op == COMMAND_ELEMENTS)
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
