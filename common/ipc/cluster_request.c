#include "common/ipc/cluster_request.h"

#include "common/codec/append.h"
#include "common/codec/name_set.h"

bool
cluster_request_is_local(const struct cluster_request *request)
{
	return request->verb == CLUSTER_RESTART ||
	    request->verb == CLUSTER_NODE ||
	    request->verb == CLUSTER_DROP_PRIORITY;
}

void
cluster_request_encode(
    const struct cluster_request *request, struct buffer *out)
{
	u32_append(out, request->verb);
	u32_append(out, request->timeout_ms);
	u64_append(out, request->id);
	u64_append(out, request->incarnation);
	sized_append(out, slice_of_string(request->name));
	sized_append(out, slice_of_string(request->address));
}

/* What each verb needs, and nothing that it has no use for. */
static bool
is_sound(const struct cluster_request *request)
{
	if ((request->incarnation != 0) != (request->verb == CLUSTER_RESTART) ||
	    (request->address[0] != '\0' && request->verb != CLUSTER_ADD))
		return false;
	switch (request->verb) {
	case CLUSTER_STATUS:
		return request->id == 0;
	case CLUSTER_ADD:
	case CLUSTER_PROMOTE:
	case CLUSTER_DEMOTE:
	case CLUSTER_REMOVE:
	case CLUSTER_TRANSFER:
	case CLUSTER_RESTART:
	case CLUSTER_NODE:
	case CLUSTER_DROP_PRIORITY:
		return request->id != 0 && request->name[0] != '\0';
	}
	return false;
}

enum status
cluster_request_decode(
    struct slice bytes, struct cluster_request *out, struct error *err)
{
	uint32_t verb;

	*out = (struct cluster_request){0};
	if (!u32_take(&bytes, &verb) || !u32_take(&bytes, &out->timeout_ms) ||
	    !u64_take(&bytes, &out->id) ||
	    !u64_take(&bytes, &out->incarnation) ||
	    !node_text_take(&bytes, out->name, CLUSTER_NAME_BYTES_MAX) ||
	    !node_text_take(&bytes, out->address, CLUSTER_ADDRESS_BYTES_MAX) ||
	    bytes.size != 0 || out->timeout_ms == 0)
		return error_set(err, STATUS_INVALID, "malformed CLUSTER");
	out->verb = (enum cluster_verb)verb;
	if (!is_sound(out))
		return error_set(err, STATUS_INVALID,
		    "CLUSTER: unknown verb %u, or invalid arguments", verb);
	return STATUS_OK;
}
