#include "frontend/http/http_value.h"

#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/types/elements.h"
#include "common/types/json/elements_json.h"
#include "common/types/json/hash_json.h"
#include "common/types/json/stream_json.h"
#include "common/types/json/type_json.h"
#include "frontend/http/http_json.h"

/*
 * In pairs: what is text, and the same in base64. The last two have none, and
 * belong to a stream and to a hash.
 */
static const char *const names[] = {HTTP_VALUE_NAMES};

#define NAME_COUNT (sizeof(names) / sizeof(names[0]))
#define PAIRED_COUNT (NAME_COUNT - 2)
#define STATE_AT PAIRED_COUNT
#define ELEMENTS_AT 2u

/* The first name of a pair of elements is the name of their type. */
static enum value_type
type_of_name(size_t name)
{
	enum value_type type;

	CHECK(value_type_find(slice_of_string(names[name - name % 2]), &type));
	return type;
}

bool
http_value_is_name(struct slice name)
{
	for (size_t i = 0; i < NAME_COUNT; i++)
		if (slice_equal(name, slice_of_string(names[i])))
			return true;
	return false;
}

bool
http_value_is_in(const json_t *object)
{
	for (size_t i = 0; i < NAME_COUNT; i++)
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
check_list(struct slice list, size_t name, struct http_problem *problem)
{
	const struct type_json *json = type_json(elements_list_type(list));

	if (elements_fit(list))
		return true;
	http_problem_set_limit(
	    problem, 413, names[name], json->noun, ELEMENTS_BYTES_MAX);
	http_problem_add(problem, "; write it in parts, with ");
	http_problem_add(problem, json->write_hint);
	return false;
}

/* Elements, the member `name` of the object. */
static bool
elements_take(const json_t *object, size_t name, struct arena *arena,
    struct command *command, struct http_problem *problem)
{
	const json_t *json = json_object_get(object, names[name]);
	const json_t *state = json_object_get(object, names[STATE_AT]);
	const json_t *deadlines = json_object_get(object, HASH_JSON_DEADLINES);
	enum value_type type = type_of_name(name);
	struct buffer list = {0};
	struct error err;
	bool ok = elements_json_read(json, type, name % 2 != 0, &list, &err) ==
	    STATUS_OK;

	if (ok && state != NULL)
		ok = stream_json_read_state(state, &list, &err) == STATUS_OK;
	if (ok && deadlines != NULL)
		ok = hash_json_read_deadlines(
			 deadlines, name % 2 != 0, &list, &err) == STATUS_OK;
	if (!ok)
		http_problem_set_field(
		    problem, 400, names[name], "%s", err.text);
	else
		ok = check_list(buffer_slice(&list), name, problem);
	if (ok)
		set_list(command, arena_dup(arena, buffer_slice(&list)));
	buffer_deinit(&list);
	return ok;
}

bool
http_value_take(const json_t *object, struct arena *arena,
    struct command *command, struct http_problem *problem)
{
	size_t found = NAME_COUNT;

	for (size_t i = 0; i < PAIRED_COUNT; i++) {
		if (json_object_get(object, names[i]) == NULL)
			continue;
		if (found < NAME_COUNT)
			return http_problem_set_field(problem, 400,
			    names[found], "%s and %s are mutually exclusive",
			    names[found], names[i]);
		found = i;
	}
	if (found >= ELEMENTS_AT && found < NAME_COUNT)
		return elements_take(object, found, arena, command, problem);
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
