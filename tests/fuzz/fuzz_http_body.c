/*
 * The bodies of POST /-/batch, POST /-/edit and PUT. An accepted body is within
 * the limits, and yields commands that a batch accepts. Simple JSON in a PUT is
 * parsed in place, and other JSON by a library; adding an escape selects the
 * library, and must not change the result. A string that a PUT can write to a
 * key can also be written to a field.
 */
#include "common/base/arena.h"
#include "common/engine/command/command.h"
#include "common/codec/append.h"
#include "common/engine/types/elements.h"
#include "frontend/http/writes/http_batch.h"
#include "frontend/http/message/http_conditions.h"
#include "frontend/http/writes/http_edit_body.h"
#include "frontend/http/writes/http_put.h"
#include "frontend/http/writes/http_value.h"
#include "tests/fuzz/fuzz.h"

#define NAME "\"value\""
#define ESCAPED "\"\\u0076alue\""

static const struct http_limits limits = {
    .key_bytes_max = 50,
    .value_bytes_max = 300,
    .batch_bytes_max = 2000,
};

static void
check_command(const struct command *command)
{
	struct error err;

	if (command_check(command, &err) != STATUS_OK)
		check_failed(err.text, __FILE__, __LINE__);
}

static void
check_parts(struct slice parts)
{
	struct slice part;

	while (sized_take(&parts, &part))
		CHECK(elements_check(part) && elements_fit(part));
	CHECK(parts.size == 0);
}

/* A low limit of values makes it cut the collections out of a short body. */
static void
parse_cut(struct slice text, bool is_batch)
{
	struct http_problem problem = {0};
	struct http_write_body body;
	struct command command = {.key = slice_of("k", 1)};
	struct slice parts = SLICE_EMPTY;
	struct arena arena = {0};
	struct body_item item;

	if (!http_write_body_load(
		text, is_batch, is_batch ? 12 : 5, &body, &problem))
		return;
	item = http_write_body_item(&body, 0,
	    is_batch ? json_array_get(json_object_get(body.root, "write"), 0)
		     : body.root);
	if (http_value_take(&item, &arena, &command, &parts, &problem)) {
		check_command(&command);
		check_parts(parts);
		CHECK(command.op != COMMAND_ELEMENTS ||
		    elements_check(command.value));
	}
	arena_deinit(&arena);
	http_write_body_deinit(&body);
}

static void
parse_batch(struct slice body)
{
	struct http_problem problem = {0};
	struct http_batch batch;

	if (!http_batch_parse(body, 0, &limits, &batch, &problem)) {
		CHECK(problem.status >= 400 && problem.status < 600);
		http_batch_deinit(&batch);
		return;
	}
	CHECK(batch.count > 0);
	CHECK((batch.keys == NULL) != (batch.commands == NULL));
	for (size_t i = 0; i < batch.count; i++) {
		struct slice key =
		    batch.keys != NULL ? batch.keys[i] : batch.commands[i].key;

		CHECK(key.size <= limits.key_bytes_max);
		if (batch.commands == NULL)
			continue;
		check_command(&batch.commands[i]);
		if (batch.parts != NULL)
			check_parts(batch.parts[i]);
	}
	http_batch_deinit(&batch);
}

static void
parse_edit(struct slice body)
{
	struct http_problem problem = {0};
	struct element_edit edit = {0};
	struct arena memory = {0};

	if (http_edit_body_parse(
		body, limits.key_bytes_max, &memory, &edit, &problem))
		CHECK(
		    edit.key.size > 0 && edit.key.size <= limits.key_bytes_max);
	else
		CHECK(problem.status >= 400 && problem.status < 500);
	arena_deinit(&memory);
}

static bool
parse_put(struct slice body, struct buffer *scratch, struct arena *arena,
    struct http_put *out)
{
	struct http_request request = {.verb = HTTP_VERB_PUT, .body = body};
	struct http_problem problem = {0};
	struct command *command = &out->command;

	command->key = slice_of("k", 1);
	if (http_put_parse(&request, SLICE_EMPTY, &limits, scratch, arena, out,
		&problem)) {
		CHECK(command->op == COMMAND_ELEMENTS ||
		    command->value.size <= limits.value_bytes_max);
		check_command(command);
		return true;
	}
	CHECK(problem.status >= 400 && problem.status < 600);
	return false;
}

/* The body with the first `NAME` in it escaped. */
static bool
escape_name(struct slice body, struct buffer *out)
{
	const uint8_t *place = memmem(body.data, body.size, NAME, strlen(NAME));
	size_t before;

	if (place == NULL)
		return false;
	before = (size_t)(place - body.data);
	buffer_append(out, body.data, before);
	buffer_append(out, ESCAPED, strlen(ESCAPED));
	buffer_append(
	    out, place + strlen(NAME), body.size - before - strlen(NAME));
	return true;
}

static void
compare_puts(struct slice body)
{
	struct buffer escaped = {0};
	struct buffer scratch[2] = {{0}, {0}};
	struct arena arena[2] = {{0}, {0}};
	struct http_put put[2] = {0};
	bool taken = parse_put(body, &scratch[0], &arena[0], &put[0]);

	if (escape_name(body, &escaped)) {
		bool again = parse_put(
		    buffer_slice(&escaped), &scratch[1], &arena[1], &put[1]);

		CHECK(taken == again);
		CHECK(!taken ||
		    slice_equal(put[0].command.value, put[1].command.value));
		CHECK(!taken ||
		    put[0].command.expiry_ms == put[1].command.expiry_ms);
	}
	if (taken) {
		bool is_string = put[0].command.op == COMMAND_PUT;
		bool has_time = put[0].command.expiry_ms != 0;

		taken = http_field_take(body, &arena[0], &put[0].command,
		    &(struct http_problem){0});
		CHECK(taken == (is_string && !has_time));
		check_command(&put[0].command);
	}
	for (int i = 0; i < 2; i++) {
		buffer_deinit(&scratch[i]);
		arena_deinit(&arena[i]);
	}
	buffer_deinit(&escaped);
}

static void
take_conditions(struct slice text)
{
	struct http_request request = {.verb = HTTP_VERB_PUT};
	struct http_problem problem = {0};
	struct command command = {
	    .op = COMMAND_PUT,
	    .key = slice_of("k", 1),
	};
	struct error err;

	for (unsigned i = HTTP_FIELD_IF_MATCH; i <= HTTP_FIELD_IF_NONE_MATCH;
	     i++) {
		request.fields[HTTP_FIELD_IF_MATCH] = SLICE_EMPTY;
		request.fields[i] = text;
		(void)http_conditions_judge(&request, true, 12, &problem);
		command.flags = 0;
		command.sequence = 0;
		if (http_conditions_take(&request, &command, &problem))
			CHECK(command_check(&command, &err) == STATUS_OK);
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice body = slice_of(data, size);

	parse_batch(body);
	parse_cut(body, false);
	parse_cut(body, true);
	parse_edit(body);
	compare_puts(body);
	take_conditions(body);
	return 0;
}
