#include "common/protocols/search/json_hits.h"

#include <inttypes.h>

#include "common/base/text.h"
#include "common/codec/base64.h"
#include "common/codec/integer.h"
#include "common/codec/json_text.h"
#include "common/engine/document/document_compact.h"
#include "common/protocols/resp/resp_reply.h"

struct pair {
	struct slice name;
	struct slice value;
};

struct hit_writer {
	struct buffer *out;
	enum hits_kind kind;
	struct slice added_names;
	/* Of the current hit, each a list of struct pair: */
	struct buffer own;
	struct buffer added;
};

static bool
is_text(struct slice bytes)
{
	size_t size;

	return json_text_measure(bytes, &size);
}

static void
append_string(struct buffer *out, struct slice bytes, bool as_text)
{
	if (as_text) {
		json_text_append(out, bytes);
		return;
	}
	buffer_append_byte(out, '"');
	base64_encode(out, bytes);
	buffer_append_byte(out, '"');
}

static void
append_pairs(struct buffer *out, const char *member, struct buffer *list)
{
	const struct pair *pairs = (const struct pair *)list->data;
	size_t count = buffer_size(list) / sizeof(*pairs);
	bool as_text = true;

	for (size_t i = 0; i < count && as_text; i++)
		as_text = is_text(pairs[i].name) && is_text(pairs[i].value);
	buffer_printf(out, ",\"%s%s\":{", member, as_text ? "" : "_b64");
	for (size_t i = 0; i < count; i++) {
		if (i > 0)
			buffer_append_byte(out, ',');
		append_string(out, pairs[i].name, as_text);
		buffer_append_byte(out, ':');
		append_string(out, pairs[i].value, as_text);
	}
	buffer_append_byte(out, '}');
	buffer_clear(list, SIZE_MAX);
}

/* Appends a member whose value is JSON text. Returns false if it is not. */
static bool
append_json(struct buffer *out, const char *member, struct slice text)
{
	size_t before = buffer_size(out);
	struct error ignored;

	buffer_printf(out, ",\"%s\":", member);
	if (document_compact(text, out, &ignored) == STATUS_OK)
		return true;
	out->end = out->start + before;
	return false;
}

static bool
is_field_of_hash(const struct hit_writer *writer, struct slice name)
{
	struct slice names = writer->added_names;
	struct slice added;

	while (varint_sized_take(&names, &added))
		if (slice_equal(name, added))
			return false;
	return writer->kind == HITS_OF_HASHES;
}

static bool
append_content(struct hit_writer *writer, struct slice *reply)
{
	struct resp_token array;
	struct resp_token name;
	struct resp_token value;

	if (!resp_reply_expect(reply, '*', &array))
		return false;
	for (int64_t i = 0; i < array.number; i += 2) {
		if (!resp_reply_expect(reply, '$', &name) ||
		    !resp_reply_expect(reply, '$', &value))
			return false;
		if (writer->kind == HITS_OF_DOCUMENTS &&
		    slice_equal(name.text, slice_of_string("$")) &&
		    append_json(writer->out, "json", value.text))
			continue;
		buffer_append(is_field_of_hash(writer, name.text)
			? &writer->own
			: &writer->added,
		    &(struct pair){name.text, value.text}, sizeof(struct pair));
	}
	if (writer->kind == HITS_OF_HASHES)
		append_pairs(writer->out, "hash", &writer->own);
	if (writer->kind == HITS_OF_FIELDS || buffer_size(&writer->added) > 0)
		append_pairs(writer->out, "fields", &writer->added);
	return true;
}

static bool
append_hit(struct hit_writer *writer, struct slice *reply)
{
	struct buffer *out = writer->out;
	struct resp_token key;
	struct resp_token score;

	if (!resp_reply_expect(reply, '$', &key) ||
	    !resp_reply_expect(reply, '$', &score))
		return false;
	buffer_printf(out, "{\"key%s\":", is_text(key.text) ? "" : "_b64");
	append_string(out, key.text, is_text(key.text));
	/* JSON has no infinity. */
	if (!append_json(out, "score", score.text))
		buffer_printf(out, ",\"score\":null");
	if (writer->kind != HITS_OF_KEYS && !append_content(writer, reply))
		return false;
	buffer_printf(out, "}%s", reply->size > 0 ? "," : "");
	return true;
}

bool
json_hits_append(struct buffer *out, struct slice reply, struct slice format)
{
	struct hit_writer writer = {.out = out,
	    .kind = (enum hits_kind)format.data[0],
	    .added_names = text_behind(format, 1)};
	struct resp_token count;
	bool is_valid = true;

	if (!resp_reply_open_array(&reply) ||
	    !resp_reply_expect(&reply, ':', &count))
		return false;
	buffer_printf(out, "{\"count\":%" PRId64 ",\"hits\":[", count.number);
	while (is_valid && reply.size > 0)
		is_valid = append_hit(&writer, &reply);
	buffer_printf(out, "]}");
	buffer_deinit(&writer.own);
	buffer_deinit(&writer.added);
	return is_valid;
}
