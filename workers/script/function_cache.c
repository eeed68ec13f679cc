#include "workers/script/function_cache.h"

#include "common/base/text.h"
#include "common/protocols/workers/script_message.h"
#include "frontend/redis/commands/resp_commands.h"
#include "frontend/redis/commands/scripts/script_header.h"
#include "workers/script/interpreter.h"
#include "workers/script/overlay.h"

/* A record of the catalog, copied because the next read invalidates it. */
struct library_copy {
	char name[FUNCTION_NAME_BYTES_MAX + 1];
	char digest[FUNCTION_DIGEST_BYTES + 1];
};

static enum status
look_up_function(const struct tcp_store *store, struct slice name,
    struct library_copy *copy, struct cached_function *found, struct error *err)
{
	struct function_record function;
	struct library_record library;
	struct slice libraries;

	if (function_catalog_read(store, &libraries, err) != STATUS_OK)
		return err->code;
	if (!function_catalog_find(libraries, name, &library, &function))
		return error_set(err, STATUS_INVALID, "Function not found");
	text_copy(copy->name, sizeof(copy->name), library.name);
	text_copy(copy->digest, sizeof(copy->digest), library.digest);
	text_copy(found->name, sizeof(found->name), function.name);
	found->flags = function.flags;
	return STATUS_OK;
}

static enum status
load_library(const struct tcp_store *store, struct interpreter *interpreter,
    const struct library_copy *library, struct error *err)
{
	struct buffer records = {0};
	enum status status;
	struct slice code;

	if (function_code_read(
		store, slice_of_string(library->name), &code, err) != STATUS_OK)
		return err->code;
	status = interpreter_load_library(
	    interpreter, library->digest, code, &records, err);
	buffer_deinit(&records);
	/* Retrying does not help, so the client must not get TRYAGAIN. */
	if (status != STATUS_OK)
		err->code = STATUS_INVALID;
	return status == STATUS_OK ? STATUS_OK : STATUS_INVALID;
}

static enum status
find_function(const struct tcp_store *store, struct interpreter *interpreter,
    const struct script_request *request, struct cached_function *found,
    struct error *err)
{
	struct library_copy library;

	if (look_up_function(store, request->text, &library, found, err) !=
	    STATUS_OK)
		return err->code;
	if (request->only_reads && (found->flags & SCRIPT_FLAG_NO_WRITES) == 0)
		return error_set(err, STATUS_INVALID,
		    "Can not execute a script with write flag using *_ro "
		    "command.");
	found->function =
	    interpreter_find_function(interpreter, library.digest, found->name);
	if (found->function != 0)
		return STATUS_OK;
	if (load_library(store, interpreter, &library, err) != STATUS_OK)
		return err->code;
	found->function =
	    interpreter_find_function(interpreter, library.digest, found->name);
	if (found->function == 0)
		return error_set(err, STATUS_INVALID,
		    "the library did not register this function again; its top "
		    "level must always register the same functions");
	return STATUS_OK;
}

bool
function_cache_find(struct overlay *overlay, struct interpreter *interpreter,
    const struct script_request *request, struct cached_function *found,
    struct buffer *out)
{
	const struct tcp_store store = overlay_unchecked_reads(overlay);
	struct error err;

	if (find_function(&store, interpreter, request, found, &err) ==
	    STATUS_OK)
		return true;
	resp_read_fail(&err, out);
	return false;
}

static enum status
compile_library(void *interpreter, struct slice code,
    char digest[FUNCTION_DIGEST_BYTES + 1], struct buffer *functions,
    struct error *err)
{
	sha1_text(code, digest);
	return interpreter_load_library(
	    interpreter, digest, code, functions, err);
}

struct function_compiler
function_cache_compiler(struct interpreter *interpreter)
{
	return (struct function_compiler){interpreter, compile_library};
}
