/*
 * A module without commands, for the tests of the code that serves all modules.
 * A payload is lower-case letters. RDB encoding 2 has them in reverse order.
 *
 * The two files that expand the list of modules are compiled again here, with
 * the list in this directory.
 */
#include "common/types/value_module.c"
#include "common/types/value_type.c"

static enum status
check(struct slice payload, struct error *err)
{
	for (size_t i = 0; i < payload.size; i++)
		if (payload.data[i] < 'a' || payload.data[i] > 'z')
			return error_set(
			    err, STATUS_INVALID, "a sample has only letters");
	return STATUS_OK;
}

static void
append_json(struct buffer *out, struct slice payload)
{
	buffer_append(out, "[\"", 2);
	buffer_append_slice(out, payload);
	buffer_append(out, "\"]", 2);
}

static enum status
read_json(struct slice text, struct buffer *payload, struct error *err)
{
	if (text.size < 4 || !slice_starts_with(text, slice_of("[\"", 2)))
		return error_set(err, STATUS_INVALID, "a sample is an array");
	text = slice_of(text.data + 2, text.size - 4);
	buffer_append_slice(payload, text);
	return check(text, err);
}

static enum status
read_rdb(unsigned encoding, struct slice saved, struct buffer *payload,
    struct error *err)
{
	if (encoding == 1)
		buffer_append_slice(payload, saved);
	for (size_t i = saved.size; encoding == 2 && i > 0; i--)
		buffer_append_byte(payload, saved.data[i - 1]);
	return check(saved, err);
}

const struct value_module sample_module = {
    .read_command = "dump",
    .check = check,
    .json_member = "sample",
    .append_json = append_json,
    .read_json = read_json,
    .rdb_encoding = 1,
    .rdb_encoding_max = 2,
    .read_rdb = read_rdb,
};
