#include "replicator/protocol/key_message.h"

#include <string.h>

#include "common/codec/append.h"

void
key_message_encode(const struct key_message *message, struct buffer *out)
{
	u32_append(out, message->step);
	u32_append(out, message->has_password);
	u64_append(out, message->made_ms);
	buffer_append(out, message->fingerprint, KEY_FIELD_BYTES);
	buffer_append(out, message->salt, KEY_SALT_BYTES);
	buffer_append(out, message->proof, KEY_FIELD_BYTES);
	buffer_append(out, message->binding, KEY_FIELD_BYTES);
	buffer_append(out, message->key, KEY_FIELD_BYTES);
	sized_append(out, slice_of_string(message->name));
}

static bool
field_take(struct slice *input, uint8_t *out, size_t size)
{
	struct slice field;

	if (!bytes_take(input, size, &field))
		return false;
	memcpy(out, field.data, size);
	return true;
}

enum status
key_message_decode(
    struct slice body, struct key_message *out, struct error *err)
{
	uint32_t step;
	uint32_t has_password;

	*out = (struct key_message){0};
	if (!u32_take(&body, &step) || step < KEY_REQUEST ||
	    step >= KEY_STEP_END || !u32_take(&body, &has_password) ||
	    has_password > 1 || !u64_take(&body, &out->made_ms) ||
	    !field_take(&body, out->fingerprint, KEY_FIELD_BYTES) ||
	    !field_take(&body, out->salt, KEY_SALT_BYTES) ||
	    !field_take(&body, out->proof, KEY_FIELD_BYTES) ||
	    !field_take(&body, out->binding, KEY_FIELD_BYTES) ||
	    !field_take(&body, out->key, KEY_FIELD_BYTES) ||
	    !node_name_take(&body, out->name) || body.size != 0)
		return error_set(err, STATUS_CORRUPT, "malformed KEY");
	out->step = (enum key_step)step;
	out->has_password = has_password == 1;
	return STATUS_OK;
}
