#include "kvctl/migrate/formats/import_dump.h"

#include <inttypes.h>

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/decimal.h"
#include "common/engine/document/document_value.h"
#include "common/engine/types/json/json_token.h"
#include "kvctl/migrate/formats/import_json.h"
#include "kvctl/migrate/target/key_range.h"

#define NAME_SHOWN_BYTES 60

/* The flags with which Consul's library marks the keys of its sessions. */
#define CONSUL_LOCK_FLAGS "3304740253564472344"
#define CONSUL_SEMAPHORE_FLAGS "16210313421097356768"

/* The members of a key's object that matter, decoded. */
struct record {
	struct slice key;
	struct slice value;
	struct slice lease; /* or Consul's session */
	struct slice flags;
	struct slice partition;
	struct slice namespace;
	bool shows_session;
};

void
import_dump_deinit(struct import_dump *dump)
{
	buffer_deinit(&dump->tenant);
	import_entry_deinit(&dump->entry);
	json_decref(dump->texts);
}

static bool
is_mark(struct slice token, char mark)
{
	return token.size > 0 && token.data[0] == (uint8_t)mark;
}

/* Consumes a value, with all that is nested in it. Empty if it is cut off. */
static struct slice
take_value(struct slice *text)
{
	const struct slice start = text_skip_whitespace(*text);
	int64_t depth = 0;

	do {
		struct slice token = json_token_next(text);

		if (token.size == 0)
			return SLICE_EMPTY;
		depth += is_mark(token, '{') || is_mark(token, '[');
		depth -= is_mark(token, '}') || is_mark(token, ']');
	} while (depth > 0);
	return slice_of(start.data, start.size - text->size);
}

/* Consumes a member's name and colon. NOTHING: the object has ended instead. */
static enum import_found
take_name(struct slice *text, struct slice *name)
{
	struct slice token = json_token_next(text);
	struct slice colon;

	if (is_mark(token, ','))
		token = json_token_next(text);
	if (is_mark(token, '}'))
		return IMPORT_NOTHING;
	colon = json_token_next(text);
	if (colon.size == 0)
		return IMPORT_MORE;
	if (!is_mark(token, '"') || token.size < 2 || !is_mark(colon, ':'))
		return IMPORT_BROKEN;
	*name = document_inside(token);
	return IMPORT_ITEM;
}

static bool
is_etcd_header(struct slice value)
{
	return is_mark(value, '{') &&
	    memmem(value.data, value.size, "\"cluster_id\"", 12) != NULL;
}

/* The json format has no flags and no nested header, so this is unambiguous. */
enum import_form
import_dump_detect(struct slice text)
{
	struct slice token = json_token_next(&text);
	bool is_array = is_mark(token, '[');
	enum import_found found;
	struct slice name;

	if (is_array && (token = json_token_next(&text)).size == 0)
		return IMPORT_FORM_UNKNOWN;
	if (!is_mark(token, '{'))
		return IMPORT_FORM_JSON;
	while ((found = take_name(&text, &name)) == IMPORT_ITEM) {
		if (is_array && slice_is_word(name, "flags"))
			return IMPORT_FORM_CONSUL;
		if (!is_array && !command_names_have("header count more", name))
			return IMPORT_FORM_JSON;
		if ((token = take_value(&text)).size == 0)
			return IMPORT_FORM_UNKNOWN;
		if (!is_array && is_etcd_header(token))
			return IMPORT_FORM_ETCD;
	}
	return found == IMPORT_MORE ? IMPORT_FORM_UNKNOWN : IMPORT_FORM_JSON;
}

static enum import_found
refuse_syntax(const struct import_dump *dump, struct error *err)
{
	error_set(err, STATUS_INVALID, "this is not the output of %s",
	    dump->is_consul ? "consul kv export" : "etcdctl get -w json");
	return IMPORT_BROKEN;
}

/* -- Keys -- */

/* Returns NULL for a member that is not part of the format. */
static struct slice *
find_member(const struct import_dump *dump, struct record *record,
    struct slice name, struct slice *ignored)
{
	if (slice_is_word(name, "key"))
		return &record->key;
	if (slice_is_word(name, "value"))
		return &record->value;
	if (slice_is_word(name, dump->is_consul ? "session" : "lease"))
		return &record->lease;
	if (!dump->is_consul)
		return command_names_have(
			   "create_revision mod_revision version", name)
		    ? ignored
		    : NULL;
	if (slice_is_word(name, "flags"))
		return &record->flags;
	if (slice_is_word(name, "partition"))
		return &record->partition;
	if (slice_is_word(name, "namespace"))
		return &record->namespace;
	/* Only Consul's HTTP API has these, and it also shows sessions. */
	record->shows_session = true;
	return command_names_have("LockIndex CreateIndex ModifyIndex", name)
	    ? ignored
	    : NULL;
}

static enum status
read_record(struct import_dump *dump, struct slice object, struct record *out,
    struct error *err)
{
	enum import_found found;
	struct slice ignored;
	struct slice name;

	json_decref(dump->texts);
	dump->texts = NULL;
	object = text_behind(object, 1);
	while ((found = take_name(&object, &name)) == IMPORT_ITEM) {
		struct slice *member = find_member(dump, out, name, &ignored);
		struct slice token = take_value(&object);

		if (member == NULL)
			return error_set(err, STATUS_INVALID,
			    "unknown member \"%.*s\"",
			    TEXT_SHOWN(name, NAME_SHOWN_BYTES));
		if (token.size == 0 || token.data[token.size - 1] == '\n')
			break;
		if (import_json_read_text(&dump->texts, token, member, err) !=
		    STATUS_OK)
			return err->code;
	}
	return found == IMPORT_NOTHING
	    ? STATUS_OK
	    : error_set(err, STATUS_INVALID, "the entry is not valid JSON");
}

static enum status
make_put(struct import_dump *dump, const struct record *record,
    struct frame_request *out, struct error *err)
{
	*out = (struct frame_request){
	    .opcode = FRAME_OPCODE_PUT, .key = record->key};
	if ((!dump->is_consul &&
		import_entry_set(&dump->entry, IMPORT_KEY_B64, record->key, out,
		    err) != STATUS_OK) ||
	    import_entry_set(&dump->entry, IMPORT_VALUE_B64, record->value, out,
		err) != STATUS_OK)
		return error_set(err, STATUS_INVALID,
		    "the %s is not valid base64",
		    dump->is_consul ? "value" : "key or the value");
	return import_check(out, err);
}

/* Equal keys of two namespaces would overwrite each other. */
static bool
has_same_tenant(struct import_dump *dump, const struct record *record)
{
	struct slice tenant = buffer_slice(&dump->tenant);
	struct slice partition;

	if (!dump->has_keys) {
		dump->has_keys = true;
		buffer_append_slice(&dump->tenant, record->partition);
		buffer_append_byte(&dump->tenant, '/');
		buffer_append_slice(&dump->tenant, record->namespace);
		return true;
	}
	(void)text_cut(&tenant, '/', &partition);
	return slice_equal(partition, record->partition) &&
	    slice_equal(tenant, record->namespace);
}

/* Leases and flags have 64 bits, and are only compared as text. */
static bool
is_set(struct slice number)
{
	return number.size > 0 && !slice_is_word(number, "0");
}

/* Decides about a key with what a node cannot store. */
static enum import_found
review_key(struct import_dump *dump, const struct record *record,
    struct slice key, struct error *err)
{
	bool is_leased = is_set(record->lease) ||
	    slice_is_word(record->flags, CONSUL_LOCK_FLAGS) ||
	    slice_is_word(record->flags, CONSUL_SEMAPHORE_FLAGS);

	if (is_leased && dump->skips_leased) {
		dump->leased++;
		return IMPORT_NOTHING;
	}
	if (is_leased) {
		error_set(err, STATUS_CONFLICT,
		    "the key %.*s %s, and would become permanent; --skip "
		    "LEASED leaves out such keys",
		    TEXT_SHOWN(key, NAME_SHOWN_BYTES),
		    dump->is_consul ? "belongs to a session" : "has a lease");
		return IMPORT_BROKEN;
	}
	if (dump->is_consul && !record->shows_session &&
	    !dump->skips_sessions) {
		error_set(err, STATUS_CONFLICT,
		    "consul kv export does not show which keys belong to a "
		    "session, and those would become permanent; import the "
		    "output of Consul's /v1/kv/?recurse instead, or accept "
		    "that with --skip SESSIONS");
		return IMPORT_BROKEN;
	}
	if (is_set(record->flags) && !dump->skips_flags) {
		error_set(err, STATUS_CONFLICT,
		    "the key %.*s has flags, which a node cannot store; --skip "
		    "FLAGS imports such keys without them",
		    TEXT_SHOWN(key, NAME_SHOWN_BYTES));
		return IMPORT_BROKEN;
	}
	dump->flagged += is_set(record->flags);
	return IMPORT_ITEM;
}

static enum import_found
take_key(struct import_dump *dump, struct slice object,
    struct frame_request *out, struct error *err)
{
	struct record record = {0};

	dump->response.keys++;
	if (read_record(dump, object, &record, err) != STATUS_OK)
		return IMPORT_WRONG;
	dump->response.values += record.value.size > 0;
	if (make_put(dump, &record, out, err) != STATUS_OK)
		return IMPORT_WRONG;
	if (!has_same_tenant(dump, &record)) {
		error_set(err, STATUS_CONFLICT,
		    "the dump has several namespaces or partitions; import "
		    "each into its own --db");
		return IMPORT_BROKEN;
	}
	return dump->has_key == NULL ||
		dump->has_key(dump->context, 0, out->key, 0)
	    ? review_key(dump, &record, out->key, err)
	    : IMPORT_ITEM;
}

static enum import_found
take_from_keys(struct import_dump *dump, struct slice *text,
    struct frame_request *out, struct error *err)
{
	struct slice value = take_value(text);

	if (value.size == 0)
		return IMPORT_MORE;
	if (is_mark(value, '{'))
		return take_key(dump, value, out, err);
	if (is_mark(value, ']'))
		dump->state = dump->is_consul ? DUMP_OUTSIDE : DUMP_IN_RESPONSE;
	else if (!is_mark(value, ','))
		return refuse_syntax(dump, err);
	return IMPORT_NOTHING;
}

/* -- A response of etcd -- */

/* etcd omits an empty value, as it omits each value for --keys-only. */
static enum import_found
end_response(struct import_dump *dump, struct error *err)
{
	const struct etcd_response *response = &dump->response;

	dump->state = DUMP_OUTSIDE;
	if (dump->is_partial)
		return IMPORT_NOTHING;
	if (response->has_more || response->count > (int64_t)response->keys)
		error_set(err, STATUS_CONFLICT,
		    "the dump has only %" PRIu64 " of %" PRId64
		    " keys, as after --limit or --count-only; --partial "
		    "accepts that",
		    response->keys, response->count);
	else if (response->keys > 0 && response->values == 0)
		error_set(err, STATUS_CONFLICT,
		    "the dump has no values, as after --keys-only; if they "
		    "are all empty, --partial imports it");
	else
		return IMPORT_NOTHING;
	return IMPORT_BROKEN;
}

static enum import_found
take_from_response(
    struct import_dump *dump, struct slice *text, struct error *err)
{
	struct slice name;
	struct slice value;
	enum import_found found = take_name(text, &name);

	if (found == IMPORT_NOTHING)
		return end_response(dump, err);
	if (found != IMPORT_ITEM)
		return found == IMPORT_MORE ? found : refuse_syntax(dump, err);
	value = slice_is_word(name, "kvs") ? json_token_next(text)
					   : take_value(text);
	if (value.size == 0)
		return IMPORT_MORE;
	/* etcd's HTTP gateway writes numbers as strings. */
	if (is_mark(value, '"') && value.size > 1)
		value = document_inside(value);
	if (slice_is_word(name, "kvs") && is_mark(value, '['))
		dump->state = DUMP_IN_KEYS;
	else if (slice_is_word(name, "more"))
		dump->response.has_more = !slice_is_word(value, "false");
	else if (slice_is_word(name, "count")
		? !decimal_parse(value, &dump->response.count)
		: !slice_is_word(name, "header"))
		return refuse_syntax(dump, err);
	return IMPORT_NOTHING;
}

/* -- The dump -- */

/* Several dumps may follow each other. */
static enum import_found
take_start(struct import_dump *dump, struct slice *text, struct error *err)
{
	if (!text_take(text, dump->is_consul ? "[" : "{"))
		return refuse_syntax(dump, err);
	dump->state = dump->is_consul ? DUMP_IN_KEYS : DUMP_IN_RESPONSE;
	dump->response = (struct etcd_response){0};
	return IMPORT_NOTHING;
}

enum import_found
import_dump_next(struct import_dump *dump, struct import_text *text,
    struct frame_request *out, struct error *err)
{
	struct slice rest = text_skip_whitespace(text->rest);
	enum import_found found;

	if (text->rest.size == 0)
		return IMPORT_MORE;
	if (rest.size < text->rest.size)
		found = IMPORT_NOTHING;
	else if (dump->state == DUMP_OUTSIDE)
		found = take_start(dump, &rest, err);
	else if (dump->state == DUMP_IN_RESPONSE)
		found = take_from_response(dump, &rest, err);
	else
		found = take_from_keys(dump, &rest, out, err);
	if (found == IMPORT_MORE)
		return import_cut(text, err);
	text->rest = rest;
	return found;
}

enum import_found
import_dump_end(const struct import_dump *dump, struct error *err)
{
	if (dump->state == DUMP_OUTSIDE)
		return IMPORT_NOTHING;
	error_set(err, STATUS_INVALID,
	    "the file ends before the dump does; it is truncated");
	return IMPORT_BROKEN;
}
