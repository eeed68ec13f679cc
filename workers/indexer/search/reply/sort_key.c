#include "workers/indexer/search/reply/sort_key.h"

#include "common/protocols/resp/resp_writer.h"
#include "workers/indexer/search/text/words.h"

struct key_writer {
	const struct index_field *field;
	struct buffer key;
};

static void
append_number(struct buffer *key, double number)
{
	buffer_printf(key, "#%.17g", number);
}

static const char *
append_first_value(void *context, const struct field_value *value)
{
	struct key_writer *writer = context;
	double number;

	if (writer->field->type == FIELD_NUMERIC) {
		if (field_parse_number(words_trim(value->text), &number))
			append_number(&writer->key, number);
	} else {
		buffer_append_byte(&writer->key, '$');
		if (field_sorts_folded(writer->field))
			words_fold(value->text, &writer->key);
		else
			buffer_append_slice(&writer->key, value->text);
	}
	return "only the first value counts";
}

void
sort_key_write(struct search_reply *reply, struct snapshot *snapshot,
    struct hits *hits, const struct hit *hit, struct hit_order order)
{
	struct key_writer writer = {.field = order.field};
	double distance;

	if (order.distance != NULL &&
	    hits_measure(hits, hit, order.distance, &distance))
		append_number(&writer.key, distance);
	else if (order.field != NULL && snapshot_open(snapshot, hit->ref))
		(void)field_visit(snapshot->source, order.field,
		    append_first_value, &writer, &reply->budget->error);
	if (buffer_size(&writer.key) == 0)
		resp_write_null(&reply->bytes, reply->protocol);
	else if (reply_reserve(reply, buffer_size(&writer.key)))
		resp_write_bulk(&reply->bytes, buffer_slice(&writer.key));
	buffer_deinit(&writer.key);
}
