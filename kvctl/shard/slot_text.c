#include "kvctl/shard/slot_text.h"

#include "common/base/buffer.h"
#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/engine/shard/slot_table.h"

static bool
parse_range(struct slice text, struct slot_set *out)
{
	struct slice head;
	bool has_last = text_cut(&text, '-', &head);
	int64_t first;
	int64_t last;

	if (!decimal_parse(head, &first) ||
	    !decimal_parse(has_last ? text : head, &last) || first > last ||
	    last >= KEY_SLOTS)
		return false;
	slot_set_add(out, (int)first, (int)last);
	return true;
}

static bool
is_separator(uint8_t byte)
{
	return byte == ',' || byte == '[' || byte == ']' || isspace(byte);
}

bool
slot_text_parse(struct slice text, struct slot_set *out)
{
	bool has_range = false;

	while (text.size > 0) {
		size_t size = 0;

		while (size < text.size && !is_separator(text.data[size]))
			size++;
		if (size > 0 && !parse_range(slice_of(text.data, size), out))
			return false;
		has_range |= size > 0;
		text = text_behind(text, size + (size < text.size));
	}
	return has_range;
}

const char *
slot_text_format(const struct slot_set *set, struct buffer *memory)
{
	buffer_clear(memory, SIZE_MAX);
	for (int slot = 0; slot < KEY_SLOTS; slot++) {
		int first = slot;

		while (slot < KEY_SLOTS && slot_set_has(set, slot))
			slot++;
		if (slot > first)
			buffer_printf(memory, "%s%d",
			    buffer_size(memory) > 0 ? "," : "", first);
		if (slot > first + 1)
			buffer_printf(memory, "-%d", slot - 1);
	}
	buffer_append_byte(memory, '\0');
	return (const char *)buffer_slice(memory).data;
}

bool
slot_text_parse_shard(struct slice text, unsigned *out)
{
	int64_t number;

	if (!decimal_parse(text, &number) || number < 1 ||
	    number > SHARD_NUMBER_MAX)
		return false;
	*out = (unsigned)number;
	return true;
}

bool
slot_text_parse_shards(const char *text, struct shard_set *out)
{
	struct slice rest = slice_of_string(text != NULL ? text : "");
	struct slice item;
	unsigned number;

	while (rest.size > 0) {
		(void)text_cut(&rest, ',', &item);
		if (!slot_text_parse_shard(item, &number))
			return false;
		shard_set_add(out, number);
	}
	return true;
}
