#include "frontend/redis/commands/scripts/function_catalog.h"

#include <ctype.h>
#include <strings.h>

#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/engine/command/command.h"
#include "common/engine/command/key_space.h"
#include "common/engine/reader/tcp_store.h"

/* Stored with the flags of a function. */
#define HAS_DESCRIPTION 0x80u

void
library_record_add(struct buffer *out, const struct library_record *library)
{
	sized_append(out, library->name);
	buffer_append_slice(out, library->digest);
	u32_append(out, library->code_bytes);
	sized_append(out, library->functions);
}

void
function_record_add(struct buffer *out, const struct function_record *function)
{
	sized_append(out, function->name);
	buffer_append_byte(out,
	    (uint8_t)(function->flags |
		(function->has_description ? HAS_DESCRIPTION : 0)));
	if (function->has_description)
		sized_append(out, function->description);
}

bool
library_record_next(struct slice *libraries, struct library_record *out)
{
	return sized_take(libraries, &out->name) &&
	    out->name.size <= FUNCTION_NAME_BYTES_MAX &&
	    bytes_take(libraries, FUNCTION_DIGEST_BYTES, &out->digest) &&
	    u32_take(libraries, &out->code_bytes) &&
	    sized_take(libraries, &out->functions);
}

bool
function_record_next(struct slice *functions, struct function_record *out)
{
	uint8_t bits;

	if (!sized_take(functions, &out->name) ||
	    out->name.size > FUNCTION_NAME_BYTES_MAX ||
	    !u8_take(functions, &bits))
		return false;
	out->flags = (uint8_t)(bits & ~HAS_DESCRIPTION);
	out->has_description = (bits & HAS_DESCRIPTION) != 0;
	out->description = SLICE_EMPTY;
	return !out->has_description ||
	    sized_take(functions, &out->description);
}

bool
library_record_find(
    struct slice libraries, struct slice name, struct library_record *out)
{
	while (library_record_next(&libraries, out))
		if (slice_equal(out->name, name))
			return true;
	return false;
}

bool
function_record_find(
    struct slice functions, struct slice name, struct function_record *out)
{
	while (name.size > 0 && function_record_next(&functions, out))
		if (out->name.size == name.size &&
		    strncasecmp((const char *)out->name.data,
			(const char *)name.data, name.size) == 0)
			return true;
	return false;
}

bool
function_catalog_find(struct slice libraries, struct slice name,
    struct library_record *library, struct function_record *function)
{
	while (library_record_next(&libraries, library))
		if (function_record_find(library->functions, name, function))
			return true;
	return false;
}

enum status
function_catalog_open(
    struct slice value, struct slice *libraries, struct error *err)
{
	uint8_t version;

	*libraries = value;
	if (u8_take(libraries, &version) && version == FUNCTION_CATALOG_VERSION)
		return STATUS_OK;
	return error_set(err, STATUS_VERSION,
	    "the function libraries were stored by a later release");
}

enum status
function_catalog_read(
    const struct tcp_store *store, struct slice *out, struct error *err)
{
	struct tcp_entry entry;
	bool found;

	*out = SLICE_EMPTY;
	if (store->ask(store->context, SYSTEM_DATABASE,
		slice_of_string(FUNCTION_CATALOG_KEY), &entry, &found,
		err) != STATUS_OK)
		return err->code;
	return found ? function_catalog_open(entry.value, out, err) : STATUS_OK;
}

enum status
function_code_read(const struct tcp_store *store, struct slice library,
    struct slice *out, struct error *err)
{
	struct buffer key = {0};
	struct tcp_entry entry;
	enum status status;
	bool found;

	buffer_append_slice(&key, slice_of_string(FUNCTION_CATALOG_KEY));
	buffer_append_slice(&key, library);
	status = store->ask(store->context, SYSTEM_DATABASE, buffer_slice(&key),
	    &entry, &found, err);
	buffer_deinit(&key);
	if (status != STATUS_OK)
		return status;
	if (!found)
		return error_set(err, STATUS_INVALID,
		    "the code of library '%.*s' is missing; load it again",
		    (int)library.size, (const char *)library.data);
	*out = entry.value;
	return STATUS_OK;
}

bool
function_name_is_valid(struct slice name)
{
	for (size_t i = 0; i < name.size; i++)
		if (!isalnum(name.data[i]) && name.data[i] != '_')
			return false;
	return name.size > 0 && name.size <= FUNCTION_NAME_BYTES_MAX;
}
