#include "frontend/http/bridge/hits_json.h"

#include <inttypes.h>

#include "common/codec/json_text.h"
#include "common/codec/utf8.h"
#include "common/engine/types/json/value_json.h"
#include "frontend/http/message/http_page.h"
#include "common/protocols/resp/resp_reply.h"

static void
append_value(struct buffer *body, struct slice value, size_t cut)
{
	if (value.size > cut) {
		json_member_number(body, "bytes", value.size);
		/* A split character would turn the whole text into base64. */
		value = utf8_truncate(value, cut);
	}
	buffer_append_byte(body, ',');
	value_json_append_text(body, "value", value);
}

static bool
append_hit(struct buffer *body, struct slice *reply, size_t cut)
{
	struct resp_token fields;
	struct resp_token name;
	struct resp_token value;

	if (!resp_reply_expect(reply, '$', &name) ||
	    !resp_reply_expect(reply, '*', &fields))
		return false;
	value_json_append_text(body, "key", name.text);
	buffer_printf(body, ",\"fields\":[");
	for (int64_t i = 0; i < fields.number; i += 2) {
		if (!resp_reply_expect(reply, '$', &name) ||
		    !resp_reply_expect(reply, '$', &value))
			return false;
		buffer_printf(body, "%s{", i > 0 ? "," : "");
		value_json_append_text(body, "field", name.text);
		append_value(body, value.text, cut);
		buffer_append_byte(body, '}');
	}
	buffer_append_byte(body, ']');
	return true;
}

bool
hits_json_append(struct buffer *body, struct slice reply, size_t cut)
{
	const char *comma = "";
	struct resp_token count;

	if (!resp_reply_open_array(&reply) ||
	    !resp_reply_expect(&reply, ':', &count))
		return false;
	buffer_printf(body, "{\"count\":%" PRId64 ",\"hits\":[", count.number);
	while (reply.size > 0 && buffer_size(body) < HTTP_PAGE_BYTES) {
		buffer_printf(body, "%s{", comma);
		if (!append_hit(body, &reply, cut))
			return false;
		buffer_append_byte(body, '}');
		comma = ",";
	}
	buffer_printf(body, "]}\n");
	return true;
}
