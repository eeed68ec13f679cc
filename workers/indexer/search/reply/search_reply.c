#include "workers/indexer/search/reply/search_reply.h"

#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "common/protocols/resp/resp_writer.h"
#include "common/protocols/search/search_message.h"

/* The reply is copied once when it is sent. */
#define REPLY_COPIES 2U

static const struct index_field whole_document = {0};

const struct index_field *
reply_resolve_field(const struct query *query, struct slice identifier)
{
	const struct index_field *known =
	    definition_find_field(query->definition, identifier);
	struct query_budget *budget = query->budget;
	struct index_field *field;
	struct error cause;
	size_t before;

	if (!budget_yield(budget, query->definition->field_count) ||
	    known != NULL)
		return known;
	/*
	 * As in Redis, a name that is neither a field nor a path has no value.
	 */
	if (query->definition->is_json &&
	    !slice_starts_with(identifier, slice_of_string("$")))
		return NULL;
	field = budget_new(budget, sizeof(*field));
	field->identifier = field->name = identifier;
	field->flags = FIELD_UNF;
	before = budget->memory.size_bytes;
	if (query->definition->is_json &&
	    definition_parse_path(field, &budget->memory, &cause) != STATUS_OK)
		budget_fail(budget, "Invalid JSONPath `%.*s`: %s",
		    TEXT_SHOWN(identifier, ARGUMENT_SHOWN_BYTES), cause.text);
	(void)budget_charge(budget, budget->memory.size_bytes - before);
	return field;
}

bool
reply_reserve(struct search_reply *reply, size_t more)
{
	size_t size = buffer_size(&reply->bytes) + more;
	size_t growth = u64_excess(size, reply->charged_bytes);

	if (size > SEARCH_REPLY_BYTES_MAX)
		budget_fail(reply->budget,
		    "ERR the reply exceeds %zu MiB; ask for fewer results or "
		    "fields",
		    SEARCH_REPLY_BYTES_MAX >> 20);
	reply->charged_bytes += growth;
	return budget_charge(reply->budget, REPLY_COPIES * growth) &&
	    budget_spend(reply->budget, 1 + growth / 16);
}

void
reply_insert(struct buffer *bytes, size_t offset, struct buffer *header)
{
	size_t moved = buffer_size(bytes) - offset;
	size_t size = buffer_size(header);
	uint8_t *at = buffer_reserve(bytes, size) - moved;

	memmove(at + size, at, moved);
	memcpy(at, buffer_slice(header).data, size);
	buffer_commit(bytes, size);
	buffer_deinit(header);
}

void
reply_begin_map(struct search_reply *reply)
{
	reply->map_offset = buffer_size(&reply->bytes);
	reply->pair_count = 0;
}

void
reply_add_pair(
    struct search_reply *reply, struct slice name, struct slice value)
{
	if (!reply_reserve(reply, name.size + value.size))
		return;
	resp_write_bulk(&reply->bytes, name);
	resp_write_bulk(&reply->bytes, value);
	reply->pair_count++;
}

void
reply_end_map(struct search_reply *reply)
{
	struct buffer header = {0};

	resp_write_map(&header, reply->protocol, reply->pair_count);
	reply_insert(&reply->bytes, reply->map_offset, &header);
}

struct document_writer {
	struct search_reply *reply;
	reply_name_test *has_name;
	const void *context;
};

static bool
write_field(void *context, struct slice name, struct slice value)
{
	const struct document_writer *writer = context;

	if (!writer->has_name(writer->context, name))
		reply_add_pair(writer->reply, name, value);
	return budget_spend(writer->reply->budget, BUDGET_LOOKUP_STEPS);
}

static void
pause_between_pages(void *context)
{
	const struct document_writer *writer = context;

	(void)budget_yield(writer->reply->budget, 0);
}

void
reply_add_document(struct search_reply *reply, const struct query *query,
    struct snapshot *snapshot, struct doc_ref ref, reply_name_test *has_name,
    const void *context)
{
	struct document_writer writer = {reply, has_name, context};
	struct source *source = snapshot->source;
	struct slice json;

	if (!snapshot_open(snapshot, ref))
		return;
	json = source->json;
	if (!source->is_json)
		source->visit_fields(source, write_field, pause_between_pages,
		    &writer, &reply->budget->error);
	else if (!query_loads_arrays(query) ||
	    snapshot_load(snapshot, ref, &whole_document, true, &json) !=
		LOADED_NOTHING)
		(void)write_field(&writer, slice_of_string("$"), json);
}

void
reply_end_result(struct buffer *bytes)
{
	resp_write_simple(bytes, "values");
	resp_write_array(bytes, 0);
}

void
reply_enclose(
    struct buffer *bytes, unsigned protocol, size_t item_count, uint64_t total)
{
	struct buffer header = {0};

	if (protocol == 2) {
		resp_write_array(&header, 1 + item_count);
		resp_write_integer(&header, (int64_t)total);
	} else {
		resp_write_map(&header, protocol, 5);
		resp_write_simple(&header, "attributes");
		resp_write_array(&header, 0);
		resp_write_simple(&header, "format");
		resp_write_simple(&header, "STRING");
		resp_write_simple(&header, "results");
		resp_write_array(&header, item_count);
		resp_write_simple(bytes, "total_results");
		resp_write_integer(bytes, (int64_t)total);
		resp_write_simple(bytes, "warning");
		resp_write_array(bytes, 0);
	}
	reply_insert(bytes, 0, &header);
}
