#include "frontend/http/writes/http_json.h"

#include "common/base/buffer.h"
#include "common/base/text.h"
#include "common/codec/base64.h"
#include "common/codec/encoding.h"
#include "common/codec/json_text.h"
#include "frontend/http/message/http_ttl.h"

/* Names of members that a message lists. */
#define NAMES_BYTES_MAX 240

/* Each value or name follows a comma, a colon or a bracket. */
size_t
http_json_count_values(struct slice text)
{
	size_t count = 0;
	bool is_inside = false;

	for (size_t i = 0; i < text.size; i++) {
		uint8_t byte = text.data[i];

		if (byte == '"')
			is_inside = !is_inside;
		else if (is_inside && byte == '\\')
			i++;
		else if (!is_inside &&
		    (byte == ',' || byte == ':' || byte == '[' || byte == '{'))
			count++;
	}
	return count;
}

/* What the library does not say of a text that it cannot read. */
static const char *
reason_of(struct slice text, enum json_error_code code)
{
	bool is_inside = false;
	size_t size;

	if (code == json_error_duplicate_key)
		return "; a name may appear only once in an object";
	if (code == json_error_null_byte_in_key)
		return "; use hash_b64 for a field name with a zero byte";
	if (encoding_resembles_utf16(text))
		return "; it is UTF-16 and must be UTF-8";
	if (!json_text_measure(text, &size))
		return "; it must be UTF-8";
	for (size_t i = 0; i < text.size; i++) {
		if (text.data[i] == '"')
			is_inside = !is_inside;
		else if (is_inside && text.data[i] == '\\')
			i++;
		else if (!is_inside && text.data[i] >= 0x80)
			return "; use plain quotes and spaces around strings, "
			       "not typographic quotes or no-break spaces";
	}
	return "";
}

json_t *
http_json_load(
    struct slice text, size_t values_max, struct http_problem *problem)
{
	json_error_t error;
	json_t *root;

	text = encoding_skip_utf8_mark(text);
	if (text.size == 0) {
		http_problem_set_field(problem, 400, "body",
		    "the request body is empty; expected a JSON object");
		return NULL;
	}
	if (http_json_count_values(text) > values_max) {
		http_problem_set_field(problem, 413, "body",
		    "the body has more than %zu JSON values", values_max);
		problem->limit = values_max;
		return NULL;
	}
	root = json_loadb((const char *)text.data, text.size,
	    JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &error);
	if (root == NULL) {
		http_problem_set_field(problem, 400, "body",
		    "the request body is not valid JSON: line %d, column %d: "
		    "%.80s%s",
		    error.line, error.column, error.text,
		    reason_of(text, json_error_code(&error)));
		return NULL;
	}
	if (!json_is_object(root)) {
		http_problem_set_field(problem, 400, "body",
		    "the request body is not a JSON object");
		json_decref(root);
		return NULL;
	}
	return root;
}

bool
http_json_check_names(const json_t *object, const char *const *names,
    struct http_problem *problem)
{
	char known[NAMES_BYTES_MAX];
	size_t size = 0;
	const char *name;
	json_t *value;
	const char *const *each;

	json_object_foreach((json_t *)object, name, value)
	{
		for (each = names; *each != NULL; each++)
			if (strcmp(*each, name) == 0)
				break;
		if (*each != NULL)
			continue;
		for (each = names; *each != NULL && size < sizeof(known);
		     each++)
			size +=
			    (size_t)snprintf(known + size, sizeof(known) - size,
				"%s%s", each == names ? "" : ", ", *each);
		return http_problem_set_field(problem, 400, "body",
		    "unknown member %.40s; the valid members are %s", name,
		    known);
	}
	return true;
}

struct slice
http_json_text(const json_t *string)
{
	return slice_of(json_string_value(string), json_string_length(string));
}

static bool
base64_take(const json_t *string, const char *name, struct arena *arena,
    struct slice *out, struct http_problem *problem)
{
	struct buffer bytes = {0};
	bool ok = json_is_string(string) &&
	    base64_decode(&bytes, http_json_text(string));

	if (ok)
		*out = arena_dup(arena, buffer_slice(&bytes));
	buffer_deinit(&bytes);
	return ok ||
	    http_problem_set_field(problem, 400, name,
		"%s is not a valid padded base64 string", name);
}

bool
http_json_bytes(const json_t *object, const char *name, const char *name_b64,
    struct arena *arena, struct slice *out, struct http_problem *problem)
{
	const json_t *text = json_object_get(object, name);
	const json_t *base64 = json_object_get(object, name_b64);

	if (text != NULL && base64 != NULL)
		return http_problem_set_field(problem, 400, name,
		    "%s and %s are mutually exclusive", name, name_b64);
	if (base64 != NULL)
		return base64_take(base64, name_b64, arena, out, problem);
	if (text == NULL)
		return http_problem_set_field(problem, 400, name,
		    "%s is missing (or %s, for bytes that are not UTF-8)", name,
		    name_b64);
	if (!json_is_string(text))
		return http_problem_set_field(problem, 400, name,
		    "%s must be a string: put it in quotes, even if it is a "
		    "number%s",
		    name,
		    strcmp(name, "value") == 0
			? "; to store a JSON document, send it as \"json\""
			: "");
	*out = http_json_text(text);
	return true;
}

bool
http_json_ttl(const json_t *object, uint64_t *ms, struct http_problem *problem)
{
	const json_t *ttl = json_object_get(object, "ttl");

	*ms = 0;
	if (ttl == NULL || json_is_null(ttl))
		return true;
	/* What is no number counts as 0, which is refused. */
	return http_ttl_take(json_number_value(ttl), ms, problem);
}
