#include "common/engine/types/list_hints.h"

#include "common/codec/append.h"

void
list_hints_append(struct buffer *out, const struct list_hints *hints)
{
	varint_append(out, hints->version);
	varint_append(out, hints->past.pushed_left);
	varint_append(out, hints->past.popped_left);
	varint_append(out, hints->past.pushed_right);
	varint_append(out, hints->past.middle);
	buffer_append_slice(out, hints->ranks);
}

bool
list_hints_take(struct slice bytes, struct list_hints *out)
{
	if (!varint_take(&bytes, &out->version) ||
	    !varint_take(&bytes, &out->past.pushed_left) ||
	    !varint_take(&bytes, &out->past.popped_left) ||
	    !varint_take(&bytes, &out->past.pushed_right) ||
	    !varint_take(&bytes, &out->past.middle))
		return false;
	out->ranks = bytes;
	return true;
}
