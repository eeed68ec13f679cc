/*
 * function_catalog - how the libraries of FUNCTION LOAD are stored.
 *
 * Redis keeps its libraries in memory. Here they are entries of the system
 * database, so they are replicated and backed up like any other data. The code
 * of a library has the key "function/NAME". One further entry, the catalog,
 * lists all libraries with their functions. FCALL reads only the catalog if its
 * worker has already compiled the library. Every change rewrites the catalog,
 * so concurrent changes conflict on that key, and one of them is retried.
 *
 * The catalog's bytes are specified in workers/script/README.md.
 *
 * Ownership  Decoded records borrow the bytes of the catalog.
 */
#ifndef FRONTEND_REDIS_COMMANDS_SCRIPTS_FUNCTION_CATALOG_H
#define FRONTEND_REDIS_COMMANDS_SCRIPTS_FUNCTION_CATALOG_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/command/system_keys.h"

struct command;
struct tcp_store;

#define FUNCTION_CATALOG_VERSION 1

/* Of a library or a function. */
#define FUNCTION_NAME_BYTES_MAX 1024u
#define FUNCTION_DIGEST_BYTES 40u

struct library_record {
	struct slice name;
	struct slice digest; /* the SHA-1 of the code, in hexadecimal */
	uint32_t code_bytes;
	struct slice functions; /* function_record_next() */
};

struct function_record {
	struct slice name;
	uint8_t flags; /* the bits of script_flag_names */
	bool has_description;
	struct slice description;
};

void
library_record_add(struct buffer *out, const struct library_record *library);
void
function_record_add(struct buffer *out, const struct function_record *function);

/* These return false at the end of the records, or at malformed bytes. */
bool library_record_next(struct slice *libraries, struct library_record *out);
bool function_record_next(struct slice *functions, struct function_record *out);

bool library_record_find(
    struct slice libraries, struct slice name, struct library_record *out);

/* As in Redis, the names of functions are compared without regard to case. */
bool function_record_find(
    struct slice functions, struct slice name, struct function_record *out);

/* Finds a function in any library. */
bool function_catalog_find(struct slice libraries, struct slice name,
    struct library_record *library, struct function_record *function);

/* Returns the records in a stored catalog. Fails if it has another version. */
enum status function_catalog_open(
    struct slice value, struct slice *libraries, struct error *err) MUST_CHECK;

/* These fail as the store's ask() does. *out is valid until its next read. */
enum status function_catalog_read(const struct tcp_store *store,
    struct slice *out, struct error *err) MUST_CHECK;
enum status function_code_read(const struct tcp_store *store,
    struct slice library, struct slice *out, struct error *err) MUST_CHECK;

/* Returns true if a library or function may have the name. */
bool function_name_is_valid(struct slice name);

#define FUNCTION_ERROR_NAME                                    \
	"Library names can only contain letters, numbers, or " \
	"underscores(_) and must be at least one character long"

#endif
