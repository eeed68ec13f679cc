/*
 * resp_field_options - parses the arguments of HEXPIRE and related commands,
 * with the error texts of Redis 8.
 *
 * Each function returns false after it has written the error.
 */
#ifndef FRONTEND_REDIS_COMMANDS_HASHES_RESP_FIELD_OPTIONS_H
#define FRONTEND_REDIS_COMMANDS_HASHES_RESP_FIELD_OPTIONS_H

#include "common/engine/types/field_change.h"
#include "frontend/redis/commands/resp_commands.h"

/* The caller sets change.op, and the rest to zero. */
struct field_options {
	struct field_change change;
	uint8_t requirement; /* FNX: FIELD_IF_NONE; FXX: FIELD_IF_SOME */
	uint32_t first; /* the argument with the first field */
	uint32_t count; /* of fields */
};

/* COMMAND key FIELDS numfields field... */
bool resp_parse_field_list(struct resp_call *call, struct field_options *out);

/* HEXPIRE, HPEXPIRE, HEXPIREAT and HPEXPIREAT. */
bool resp_parse_hexpire(struct resp_call *call, struct field_options *out);

/* HGETEX, or HSETEX if the operation is SET_FIELDS. */
bool resp_parse_hgetex(struct resp_call *call, struct field_options *out);

#endif
