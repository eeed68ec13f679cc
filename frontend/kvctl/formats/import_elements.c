#include "frontend/kvctl/formats/import_elements.h"

#include "common/base/check.h"
#include "common/types/elements.h"
#include "common/types/json/elements_json.h"
#include "common/types/json/hash_json.h"
#include "common/types/json/stream_json.h"
#include "common/types/value_parts.h"
#include "frontend/client/client.h"
#include "frontend/protocol/frame_format.h"
#include "frontend/protocol/frame_request.h"

/*
 * About so much is in one list: while it is applied the node's other writes
 * wait.
 */
#define PART_BYTES (64u << 10)

/* The first field of each pair has the name of its type. */
static enum value_type
type_of_field(enum import_field field)
{
	enum value_type type;

	if (field == IMPORT_STREAM_STATE)
		field = IMPORT_STREAM;
	if (field == IMPORT_FIELD_DEADLINES)
		field = IMPORT_HASH;
	field -= (field - IMPORT_HASH) % 2;
	CHECK(
	    value_type_find(slice_of_string(import_field_name(field)), &type));
	return type;
}

enum status
import_elements_read(enum import_field field, bool is_hash_b64,
    struct slice json, struct buffer *list, struct error *err)
{
	bool is_b64 = (field - IMPORT_HASH) % 2 != 0;
	enum value_type type = type_of_field(field);
	json_error_t error;
	json_t *elements = json_loadb((const char *)json.data, json.size,
	    JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &error);
	enum status status;

	if (elements == NULL)
		return error_set(err, STATUS_INVALID,
		    "the %s is not valid JSON: %s", value_type_name(type),
		    error.text);
	if (field == IMPORT_STREAM_STATE) {
		status = stream_json_read_state(elements, list, err);
	} else if (field == IMPORT_FIELD_DEADLINES) {
		status =
		    hash_json_read_deadlines(elements, is_hash_b64, list, err);
	} else {
		buffer_clear(list, SIZE_MAX);
		status = elements_json_read(elements, type, is_b64, list, err);
	}
	json_decref(elements);
	return status;
}

uint32_t
import_elements_send(struct client *client, const struct frame_request *request)
{
	bool is_one = (request->flags & FRAME_IF_ABSENT) != 0;
	struct value_parts parts;
	struct frame_request part = *request;
	struct frame_request deadline = {.opcode = FRAME_OPCODE_EXPIRE,
	    .flags = FRAME_TTL_IS_DEADLINE,
	    .key = request->key,
	    .ttl_ms = request->ttl_ms};
	struct frame_request batch = {
	    .opcode = FRAME_OPCODE_BATCH, .database = request->database};
	struct buffer list = {0};
	struct buffer commands = {0};
	uint32_t count = 0;

	part.flags &= (uint8_t)~FRAME_TTL_IS_DEADLINE;
	value_parts_init(&parts, elements_named(request->value), PART_BYTES);
	while (value_parts_next(&parts, &list)) {
		part.value = buffer_slice(&list);
		frame_list_add_command(&commands, &part);
		batch.count++;
		part.flags &= (uint8_t)~FRAME_IF_ABSENT;
		buffer_clear(&list, SIZE_MAX);
		if (is_one && !parts.is_over)
			continue;
		/* With each: what has ended must not come back in part. */
		if (request->ttl_ms > 0) {
			frame_list_add_command(&commands, &deadline);
			batch.count++;
		}
		batch.list = buffer_slice(&commands);
		client_send(client, &batch);
		buffer_clear(&commands, SIZE_MAX);
		batch.count = 0;
		count++;
	}
	buffer_deinit(&list);
	buffer_deinit(&commands);
	return count;
}
