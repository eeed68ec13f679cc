/*
 * function_libraries - lists and loads the libraries of FUNCTION LOAD, on a
 * node or on a Redis.
 *
 * Libraries are not keys. They belong to no database and send no events, so
 * import and export copy them with the FUNCTION commands, one at a time.
 *
 * Failure  As in redis_server.h.
 */
#ifndef KVCTL_MIGRATE_TARGET_FUNCTION_LIBRARIES_H
#define KVCTL_MIGRATE_TARGET_FUNCTION_LIBRARIES_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

struct node_link;
struct redis_client;
struct redis_reply;

struct function_library {
	struct slice name;
	struct slice code;
};

/* Zeroed, it is empty. */
struct function_libraries {
	struct buffer bytes; /* for function_library_next() */
	uint32_t count;
	bool is_listed; /* the server has FUNCTION LIST, and allows it */
	bool is_hidden; /* the server refused the list, so it is empty */
};

void function_libraries_deinit(struct function_libraries *libraries);

/* Replaces the list with the reply to FUNCTION LIST WITHCODE. */
void function_libraries_parse(
    const struct redis_reply *reply, struct function_libraries *out);

/*
 * Replaces the struct function_libraries at `out`; a job for node_link_run(). A
 * server without FUNCTION has no libraries.
 */
enum status function_libraries_read(
    void *out, struct redis_client *client, struct error *err) MUST_CHECK;

/*
 * For an import that replaces all data of the node. Returns INVALID if the node
 * has libraries, unless `deletes` is set, which deletes them.
 */
enum status function_libraries_require_none(
    struct node_link *link, bool deletes, struct error *err) MUST_CHECK;

/* Consumes the first library of a list's bytes. Returns false at the end. */
bool function_library_next(struct slice *bytes, struct function_library *out);

/* Returns the code of the library with this name, or an empty slice. */
struct slice function_libraries_code(
    const struct function_libraries *libraries, struct slice name);

struct library_load {
	struct slice code;
	bool replaces; /* otherwise a library of the same name is a CONFLICT */
};

/* Takes a struct library_load; a job for node_link_run(). */
enum status function_library_load(
    void *load, struct redis_client *client, struct error *err) MUST_CHECK;

#endif
