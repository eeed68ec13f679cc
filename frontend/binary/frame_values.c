#include "frontend/binary/frame_values.h"

#include "common/engine/types/elements.h"
#include "common/engine/types/opaque.h"
#include "common/engine/types/value_module.h"
#include "common/protocols/binary/frame_format.h"

static enum status
check_opaque(const struct frame_request *put, struct error *err)
{
	enum value_type type;
	struct slice payload;

	if ((put->flags & FRAME_RETURN_OLD) != 0)
		return error_set(err, STATUS_INVALID,
		    "opaque and return_old are mutually exclusive");
	if (!opaque_open(put->value, &type, &payload) ||
	    value_module(type) == NULL)
		return error_set(err, STATUS_INVALID,
		    "the value has a type that this node does not know");
	return value_module(type)->check(payload, err);
}

static inline enum status
check_value(const struct frame_request *write, struct error *err)
{
	if (write->opcode == FRAME_OPCODE_ELEMENTS &&
	    !elements_check(write->value))
		return error_set(
		    err, STATUS_INVALID, "the list of elements is malformed");
	return write->opcode == FRAME_OPCODE_PUT &&
		UNLIKELY(write->flags & FRAME_OPAQUE)
	    ? check_opaque(write, err)
	    : STATUS_OK;
}

enum status
frame_values_check(
    const struct frame_request *request, uint32_t *index, struct error *err)
{
	struct slice list = request->list;
	struct frame_request item;

	if (request->opcode != FRAME_OPCODE_BATCH)
		return check_value(request, err);
	for (; frame_list_next_command(&list, &item); (*index)++)
		if (check_value(&item, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}
