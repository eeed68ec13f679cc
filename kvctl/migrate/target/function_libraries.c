#include "kvctl/migrate/target/function_libraries.h"

#include "common/codec/append.h"
#include "kvctl/migrate/target/node_link.h"
#include "common/client/redis/redis_client.h"
#include "common/client/redis/redis_server.h"

void
function_libraries_deinit(struct function_libraries *libraries)
{
	buffer_deinit(&libraries->bytes);
	*libraries = (struct function_libraries){0};
}

void
function_libraries_parse(
    const struct redis_reply *reply, struct function_libraries *out)
{
	const struct redis_reply *library = redis_reply_first(reply);

	function_libraries_deinit(out);
	out->is_listed = true;
	for (; out->count < reply->count; out->count++) {
		sized_append(&out->bytes,
		    redis_reply_find(library, "library_name")->text);
		sized_append(&out->bytes,
		    redis_reply_find(library, "library_code")->text);
		library = redis_reply_next(library);
	}
}

enum status
function_libraries_read(
    void *out, struct redis_client *client, struct error *err)
{
	struct function_libraries *libraries = out;
	const struct redis_reply *reply;

	function_libraries_deinit(libraries);
	redis_client_send_line(client, "FUNCTION LIST WITHCODE");
	if (redis_server_receive(client, &reply, err) == STATUS_OK)
		function_libraries_parse(reply, libraries);
	else if (reply == NULL || err->code != STATUS_INVALID)
		return err->code;
	else
		libraries->is_hidden =
		    !redis_client_has_error(client, "ERR unknown");
	return STATUS_OK;
}

enum status
function_libraries_require_none(
    struct node_link *link, bool deletes, struct error *err)
{
	struct function_libraries list = {0};
	enum status status =
	    node_link_run(link, function_libraries_read, &list, err);
	const struct redis_reply *reply;

	if (status == STATUS_OK && list.count > 0)
		status = deletes ? node_link_request(link, 0,
				       WORDS(slice_of_string("FUNCTION"),
					   slice_of_string("FLUSH")),
				       &reply, err)
				 : error_set(err, STATUS_INVALID,
				       "the node has function libraries; "
				       "--replace deletes them, and --skip "
				       "FUNCTION keeps them and imports none");
	function_libraries_deinit(&list);
	return status;
}

bool
function_library_next(struct slice *bytes, struct function_library *out)
{
	return sized_take(bytes, &out->name) && sized_take(bytes, &out->code);
}

struct slice
function_libraries_code(
    const struct function_libraries *libraries, struct slice name)
{
	struct slice rest = buffer_slice(&libraries->bytes);
	struct function_library library;

	while (function_library_next(&rest, &library))
		if (slice_equal(library.name, name))
			return library.code;
	return SLICE_EMPTY;
}

enum status
function_library_load(
    void *load, struct redis_client *client, struct error *err)
{
	const struct library_load *library = load;

	redis_client_send_on(client, library->code, "FUNCTION LOAD %s",
	    library->replaces ? "REPLACE @" : "@");
	if (redis_server_expect(client, 1, err) == STATUS_OK)
		return STATUS_OK;
	if (!library->replaces &&
	    redis_client_has_error(client, "ERR Library '"))
		err->code = STATUS_CONFLICT;
	return err->code;
}
