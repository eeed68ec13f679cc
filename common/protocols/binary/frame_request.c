#include "common/protocols/binary/frame_request.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/engine/command/key_space.h"
#include "common/base/limits.h"
#include "common/protocols/binary/frame_format.h"

#define WRITE_FLAGS (FRAME_IF_ABSENT | FRAME_IF_PRESENT | FRAME_IF_SEQUENCE)
#define READ_FLAGS                                           \
	(FRAME_CONSISTENCY_LOCAL | FRAME_CONSISTENCY_LEASE | \
	    FRAME_CONSISTENCY_QUORUM)
#define SCAN_FLAGS                                                   \
	(FRAME_KEYS_ONLY | FRAME_WITH_DEADLINES | FRAME_WITH_TYPES | \
	    FRAME_REVERSE | READ_FLAGS)

/* Which fields the payload of an operation has, in this order. */
enum {
	HAS_TTL = 1,
	HAS_SEQUENCE = 2,
	HAS_DELTA = 4,
	HAS_LIMITS = 8,
	HAS_KEY = 16,
	HAS_VALUE = 32,
	HAS_RANGE = 64,
	HAS_LIST = 128,
	HAS_ECHO = 256,
	HAS_LOGIN = 512,
	IS_SYSTEM = 2048, /* no field: its database is SYSTEM_DATABASE */
	HAS_PREFIX = 1024, /* behind the place from which on it counts */
	HAS_PREFIX_SIZE = 4096,
};
#define HAS_KEYS (HAS_KEY | HAS_RANGE | HAS_LIST | HAS_PREFIX)

struct shape {
	unsigned fields;
	uint8_t flags; /* those that the operation knows */
	bool is_write;
};

static const struct shape shapes[256] = {
    [FRAME_OPCODE_PING] = {HAS_ECHO, 0, false},
    [FRAME_OPCODE_INFO] = {0, FRAME_WITH_SIZE, false},
    [FRAME_OPCODE_AUTH] = {HAS_LOGIN, 0, false},
    [FRAME_OPCODE_SHARD] = {IS_SYSTEM,
	FRAME_WITH_MAP | FRAME_WITH_EMPTINESS | READ_FLAGS, false},
    [FRAME_OPCODE_PUBLISH] = {IS_SYSTEM | HAS_SEQUENCE | HAS_ECHO, 0, false},
    [FRAME_OPCODE_MOVE] = {IS_SYSTEM | HAS_SEQUENCE, READ_FLAGS, false},
    [FRAME_OPCODE_SIZES] = {IS_SYSTEM | HAS_ECHO, READ_FLAGS, false},
    [FRAME_OPCODE_BACKUP] = {IS_SYSTEM | HAS_ECHO, READ_FLAGS, false},
    [FRAME_OPCODE_FENCES] = {IS_SYSTEM, READ_FLAGS, false},
    [FRAME_OPCODE_IMPORT_SOURCE] = {0, 0, false},
    [FRAME_OPCODE_LOG_DELETION] = {HAS_RANGE, 0, false},
    [FRAME_OPCODE_GET] = {HAS_KEY,
	FRAME_WITH_DEADLINES | FRAME_WITH_TYPES | READ_FLAGS, false},
    [FRAME_OPCODE_STAT] = {HAS_KEY, READ_FLAGS, false},
    [FRAME_OPCODE_MULTI_GET] = {HAS_LIST,
	FRAME_KEYS_ONLY | FRAME_WITH_DEADLINES | FRAME_WITH_TYPES |
	    FRAME_NO_TOUCH | READ_FLAGS,
	false},
    [FRAME_OPCODE_SCAN] = {HAS_LIMITS | HAS_RANGE, SCAN_FLAGS, false},
    [FRAME_OPCODE_LIST] = {HAS_LIMITS | HAS_VALUE | HAS_RANGE | HAS_PREFIX_SIZE,
	SCAN_FLAGS, false},
    [FRAME_OPCODE_WATCH] = {HAS_PREFIX,
	FRAME_KEYS_ONLY | FRAME_ALL_DATABASES | FRAME_ONE_KEY |
	    FRAME_INITIAL_KEYS,
	false},
    [FRAME_OPCODE_EXPORT] = {HAS_VALUE | HAS_RANGE,
	FRAME_ALL_DATABASES | READ_FLAGS, false},
    [FRAME_OPCODE_PUT] = {HAS_TTL | HAS_SEQUENCE | HAS_KEY | HAS_VALUE,
	WRITE_FLAGS | FRAME_KEEP_TTL | FRAME_RETURN_OLD |
	    FRAME_TTL_IS_DEADLINE | FRAME_OPAQUE,
	true},
    [FRAME_OPCODE_DELETE] = {HAS_SEQUENCE | HAS_KEY,
	FRAME_IF_PRESENT | FRAME_IF_SEQUENCE | FRAME_RETURN_OLD, true},
    [FRAME_OPCODE_INCREMENT] = {HAS_SEQUENCE | HAS_DELTA | HAS_KEY, WRITE_FLAGS,
	true},
    [FRAME_OPCODE_EXPIRE] = {HAS_TTL | HAS_KEY,
	FRAME_IF_NO_TTL | FRAME_IF_TTL | FRAME_IF_LATER | FRAME_IF_SOONER |
	    FRAME_TTL_IS_DEADLINE,
	true},
    [FRAME_OPCODE_PERSIST] = {HAS_KEY, 0, true},
    [FRAME_OPCODE_DELETE_RANGE] = {HAS_RANGE, 0, true},
    [FRAME_OPCODE_CHECK] = {HAS_SEQUENCE | HAS_KEY,
	WRITE_FLAGS | FRAME_RETURN_OLD, true},
    [FRAME_OPCODE_ELEMENTS] = {HAS_SEQUENCE | HAS_KEY | HAS_VALUE, WRITE_FLAGS,
	true},
    [FRAME_OPCODE_SLOTS] = {IS_SYSTEM | HAS_SEQUENCE | HAS_VALUE, WRITE_FLAGS,
	true},
    [FRAME_OPCODE_STEP] = {IS_SYSTEM | HAS_SEQUENCE | HAS_DELTA | HAS_VALUE,
	WRITE_FLAGS, true},
    [FRAME_OPCODE_FENCE] = {IS_SYSTEM | HAS_DELTA | HAS_VALUE, 0, true},
    [FRAME_OPCODE_BATCH] = {HAS_LIST, 0, true},
};

static bool
opcode_is_known(uint8_t opcode)
{
	return frame_opcode_name(opcode)[0] != '?';
}

bool
frame_opcode_is_write(uint8_t opcode)
{
	return shapes[opcode].is_write;
}

enum consistency
frame_request_consistency(const struct frame_request *request)
{
	for (int i = CONSISTENCY_LOCAL; i <= CONSISTENCY_QUORUM; i++) {
		if (request->flags &
		    frame_consistency_flag((enum consistency)i))
			return (enum consistency)i;
	}
	return CONSISTENCY_DEFAULT;
}

uint8_t
frame_consistency_flag(enum consistency consistency)
{
	static const uint8_t flags[] = {
	    [CONSISTENCY_LOCAL] = FRAME_CONSISTENCY_LOCAL,
	    [CONSISTENCY_LEASE] = FRAME_CONSISTENCY_LEASE,
	    [CONSISTENCY_QUORUM] = FRAME_CONSISTENCY_QUORUM,
	};

	return flags[consistency];
}

static void
encode_payload(struct buffer *out, const struct frame_request *request)
{
	unsigned fields = shapes[request->opcode].fields;

	if (fields & HAS_TTL)
		u64_append(out, request->ttl_ms);
	if (fields & HAS_SEQUENCE)
		u64_append(out, request->sequence);
	if (fields & HAS_DELTA)
		u64_append(out, (uint64_t)request->delta);
	if (fields & HAS_LIMITS) {
		u32_append(out, request->count_max);
		u32_append(out, request->bytes_max);
	}
	if (fields & (HAS_KEY | HAS_LOGIN))
		sized_append(out, request->key);
	if (fields & (HAS_VALUE | HAS_LOGIN))
		sized_append(out, request->value);
	if (fields & HAS_RANGE) {
		sized_append(out, request->start);
		sized_append(out, request->end);
		if (fields & HAS_PREFIX_SIZE)
			u32_append(out, request->prefix_size);
	}
	if (fields & HAS_PREFIX) {
		sized_append(out, request->value);
		sized_append(out, request->start);
	}
	if (fields & HAS_LIST) {
		u32_append(out, request->count);
		buffer_append_slice(out, request->list);
	}
	if (fields & HAS_ECHO)
		buffer_append_slice(out, request->value);
}

void
frame_request_encode(struct buffer *out, const struct frame_request *request)
{
	bool has_database = request->database != 0 &&
	    (shapes[request->opcode].fields & HAS_KEYS) != 0;
	size_t mark = frame_begin(out, FRAME_MAGIC_REQUEST,
	    (uint8_t)(request->opcode | (request->is_local ? FRAME_LOCAL : 0)),
	    request->flags | (has_database ? FRAME_IN_DATABASE : 0),
	    request->id);

	CHECK(opcode_is_known((uint8_t)request->opcode));
	if (has_database)
		buffer_append_byte(out, request->database);
	encode_payload(out, request);
	frame_end(out, mark);
}

void
frame_list_add_key(struct buffer *list, struct slice key)
{
	sized_append(list, key);
}

void
frame_list_add_command(struct buffer *list, const struct frame_request *request)
{
	CHECK(frame_opcode_is_write((uint8_t)request->opcode));
	CHECK(request->opcode != FRAME_OPCODE_BATCH);
	buffer_append_byte(list,
	    (uint8_t)(request->opcode | (request->is_local ? FRAME_LOCAL : 0)));
	buffer_append_byte(list, request->flags);
	encode_payload(list, request);
}

/* Takes the fields of an operation off the front; false when cut short. */
static bool
take_fields(struct slice *input, unsigned fields, struct frame_request *out)
{
	uint64_t delta = 0;

	if ((fields & HAS_TTL) && !u64_take(input, &out->ttl_ms))
		return false;
	if ((fields & HAS_SEQUENCE) && !u64_take(input, &out->sequence))
		return false;
	if ((fields & HAS_DELTA) && !u64_take(input, &delta))
		return false;
	memcpy(&out->delta, &delta, sizeof(delta));
	if ((fields & HAS_LIMITS) &&
	    (!u32_take(input, &out->count_max) ||
		!u32_take(input, &out->bytes_max)))
		return false;
	if ((fields & (HAS_KEY | HAS_LOGIN)) && !sized_take(input, &out->key))
		return false;
	if ((fields & (HAS_VALUE | HAS_LOGIN)) &&
	    !sized_take(input, &out->value))
		return false;
	if ((fields & HAS_RANGE) &&
	    (!sized_take(input, &out->start) || !sized_take(input, &out->end) ||
		((fields & HAS_PREFIX_SIZE) &&
		    !u32_take(input, &out->prefix_size))))
		return false;
	if ((fields & HAS_PREFIX) &&
	    (!sized_take(input, &out->value) ||
		!sized_take(input, &out->start)))
		return false;
	if (fields & HAS_LIST) {
		if (!u32_take(input, &out->count))
			return false;
		out->list = *input;
		*input = SLICE_EMPTY;
	}
	if (fields & HAS_ECHO) {
		out->value = *input;
		*input = SLICE_EMPTY;
	}
	return true;
}

static enum frame_status refuse(enum frame_status status, struct error *err,
    const char *format, ...) PRINTF_LIKE(3, 4);

static enum frame_status
refuse(enum frame_status status, struct error *err, const char *format, ...)
{
	char text[ERROR_TEXT_BYTES_MAX];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	error_set(err, STATUS_INVALID, "%s", text);
	return status;
}

static enum frame_status
check_key(
    struct slice key, const struct frame_limits *limits, struct error *err)
{
	if (key.size >= 1 && key.size <= limits->key_bytes_max)
		return FRAME_STATUS_OK;
	return refuse(FRAME_STATUS_KEY_SIZE, err,
	    "the key has %zu bytes; a key must have 1 to %zu", key.size,
	    limits->key_bytes_max);
}

static enum frame_status
check_ttl(const struct frame_request *request, struct error *err)
{
	bool is_deadline = request->flags & FRAME_TTL_IS_DEADLINE;
	uint64_t limit_ms = is_deadline ? TIME_MS_MAX : FRAME_TTL_MS_MAX;

	if (request->ttl_ms > limit_ms)
		return refuse(FRAME_STATUS_INVALID, err,
		    "the ttl is over %" PRIu64 " ms", limit_ms);
	if (request->opcode == FRAME_OPCODE_EXPIRE) {
		if (request->ttl_ms == 0 && !is_deadline)
			return refuse(FRAME_STATUS_INVALID, err,
			    "expire needs a ttl of at least 1 ms");
		return FRAME_STATUS_OK;
	}
	if ((request->flags & FRAME_KEEP_TTL) &&
	    (request->ttl_ms != 0 || is_deadline))
		return refuse(FRAME_STATUS_INVALID, err,
		    "keep-ttl and a ttl are mutually exclusive");
	if (is_deadline && request->ttl_ms == 0)
		return refuse(
		    FRAME_STATUS_INVALID, err, "a deadline must not be 0");
	return FRAME_STATUS_OK;
}

static enum frame_status
check_flags(const struct frame_request *request, struct error *err)
{
	uint8_t flags = request->flags;

	if ((flags & ~shapes[request->opcode].flags) != 0)
		return refuse(FRAME_STATUS_INVALID, err,
		    "flags 0x%02x: %s has no such flag", flags,
		    frame_opcode_name((uint8_t)request->opcode));
	if (request->opcode == FRAME_OPCODE_EXPIRE) {
		unsigned last = flags & (FRAME_IF_LATER | FRAME_IF_SOONER);

		if (((flags & FRAME_IF_NO_TTL) &&
			(flags & (FRAME_IF_TTL | last))) ||
		    last == (FRAME_IF_LATER | FRAME_IF_SOONER))
			return refuse(FRAME_STATUS_INVALID, err,
			    "these conditions are mutually exclusive");
	} else if (!shapes[request->opcode].is_write) {
		unsigned consistency = flags & READ_FLAGS;

		if ((consistency & (consistency - 1)) != 0)
			return refuse(FRAME_STATUS_INVALID, err,
			    "a read can have only one consistency flag");
	} else {
		unsigned conditions = flags & WRITE_FLAGS;

		if ((conditions & (conditions - 1)) != 0)
			return refuse(FRAME_STATUS_INVALID, err,
			    "conditions are mutually exclusive");
	}
	return FRAME_STATUS_OK;
}

static enum frame_status
check_range(const struct frame_request *request,
    const struct frame_limits *limits, struct error *err)
{
	bool is_scan = request->opcode != FRAME_OPCODE_DELETE_RANGE;
	/* The next key behind a longest one has one byte more. */
	size_t bytes_max = limits->key_bytes_max + is_scan;

	/* The value is the resume key of an export, or a list's delimiter. */
	if (request->start.size > bytes_max || request->end.size > bytes_max ||
	    request->value.size > bytes_max)
		return refuse(FRAME_STATUS_KEY_SIZE, err,
		    "a bound has over %zu bytes", bytes_max);
	if (!is_scan && request->end.size > 0 &&
	    slice_compare(request->start, request->end) >= 0)
		return refuse(FRAME_STATUS_INVALID, err,
		    "the range ends before it begins");
	return FRAME_STATUS_OK;
}

static enum frame_status
check_prefix(const struct frame_request *request,
    const struct frame_limits *limits, struct error *err)
{
	if (request->value.size > FRAME_PLACE_BYTES_MAX)
		return refuse(
		    FRAME_STATUS_INVALID, err, "the place is too long");
	if ((request->flags & FRAME_ONE_KEY) != 0 && request->start.size == 0)
		return refuse(FRAME_STATUS_KEY_SIZE, err, "the key is empty");
	if (request->start.size <= limits->key_bytes_max)
		return FRAME_STATUS_OK;
	return refuse(FRAME_STATUS_KEY_SIZE, err,
	    "the prefix has over %zu bytes", limits->key_bytes_max);
}

/* Judges one request whose fields are there. */
static enum frame_status
check_request(const struct frame_request *request,
    const struct frame_limits *limits, struct error *err)
{
	unsigned fields = shapes[request->opcode].fields;
	enum frame_status status = check_flags(request, err);

	if ((fields & HAS_LOGIN) &&
	    (request->key.size > FRAME_AUTH_BYTES_MAX ||
		request->value.size > FRAME_AUTH_BYTES_MAX))
		return refuse(FRAME_STATUS_INVALID, err,
		    "a name or a secret is too long");
	if (status == FRAME_STATUS_OK && (fields & HAS_TTL))
		status = check_ttl(request, err);
	if (status == FRAME_STATUS_OK && (fields & HAS_KEY))
		status = check_key(request->key, limits, err);
	if (status != FRAME_STATUS_OK)
		return status;
	if ((fields & (HAS_VALUE | IS_SYSTEM)) == HAS_VALUE &&
	    request->value.size > limits->value_bytes_max)
		return refuse(FRAME_STATUS_VALUE_SIZE, err,
		    "the value has %zu bytes; the limit is %zu",
		    request->value.size, limits->value_bytes_max);
	if (fields & HAS_RANGE) {
		status = check_range(request, limits, err);
		if (status != FRAME_STATUS_OK)
			return status;
	}
	if (fields & HAS_PREFIX)
		return check_prefix(request, limits, err);
	if (fields == HAS_ECHO && request->value.size > FRAME_PING_BYTES_MAX)
		return refuse(FRAME_STATUS_INVALID, err,
		    "a ping carries at most 1024 bytes");
	return FRAME_STATUS_OK;
}

/*
 * Takes one command of a batch. OK, or UNKNOWN_OPCODE, or INVALID when it is
 * cut short; the fields are not judged.
 */
static enum frame_status
take_command(struct slice *list, struct frame_request *out, struct error *err)
{
	uint8_t opcode;

	*out = (struct frame_request){0};
	if (!u8_take(list, &opcode) || !u8_take(list, &out->flags))
		return refuse(FRAME_STATUS_INVALID, err,
		    "the frame ends within a command");
	out->is_local = opcode == (FRAME_OPCODE_DELETE_RANGE | FRAME_LOCAL);
	if (out->is_local)
		opcode = FRAME_OPCODE_DELETE_RANGE;
	if (!frame_opcode_is_write(opcode) || opcode == FRAME_OPCODE_BATCH ||
	    (shapes[opcode].fields & IS_SYSTEM) != 0)
		return refuse(FRAME_STATUS_UNKNOWN_OPCODE, err,
		    "operation 0x%02x is not allowed in a batch", opcode);
	out->opcode = (enum frame_opcode)opcode;
	if (!take_fields(list, shapes[opcode].fields, out))
		return refuse(FRAME_STATUS_INVALID, err,
		    "the frame ends within a command");
	return FRAME_STATUS_OK;
}

static enum frame_status
check_list(const struct frame_request *request,
    const struct frame_limits *limits, uint32_t *index, struct error *err)
{
	struct slice list = request->list;

	if (request->count == 0 || request->count > FRAME_COUNT_MAX)
		return refuse(FRAME_STATUS_INVALID, err,
		    "%u items; a list must have 1 to %u", request->count,
		    FRAME_COUNT_MAX);
	for (uint32_t i = 0; i < request->count; i++) {
		struct frame_request item = {0};
		enum frame_status status;

		*index = i;
		if (request->opcode == FRAME_OPCODE_BATCH) {
			status = take_command(&list, &item, err);
			if (status == FRAME_STATUS_OK)
				status = check_request(&item, limits, err);
		} else if (sized_take(&list, &item.key)) {
			status = check_key(item.key, limits, err);
		} else {
			status = refuse(FRAME_STATUS_INVALID, err,
			    "the frame ends within a key");
		}
		if (status != FRAME_STATUS_OK)
			return status;
	}
	*index = 0;
	if (list.size != 0)
		return refuse(FRAME_STATUS_INVALID, err,
		    "the frame has trailing bytes after its list");
	return FRAME_STATUS_OK;
}

/* Takes the flags, and the database if they announce it. */
static enum frame_status
take_flags(struct slice *payload, const struct frame *frame,
    const struct frame_limits *limits, struct frame_request *out,
    struct error *err)
{
	unsigned fields = shapes[out->opcode].fields;

	out->flags = frame->code;
	if (UNLIKELY(fields & IS_SYSTEM))
		out->database = SYSTEM_DATABASE;
	if ((frame->code & FRAME_IN_DATABASE) == 0 || (fields & HAS_KEYS) == 0)
		return FRAME_STATUS_OK;
	out->flags &= (uint8_t)~FRAME_IN_DATABASE;
	if (!u8_take(payload, &out->database))
		return refuse(
		    FRAME_STATUS_INVALID, err, "the frame ends within a field");
	if (out->database < limits->databases ||
	    out->database == SYSTEM_DATABASE)
		return FRAME_STATUS_OK;
	return refuse(FRAME_STATUS_INVALID, err,
	    "there is no database %u; the valid range is 0 to %u",
	    out->database, limits->databases - 1);
}

enum frame_status
frame_request_decode(const struct frame *frame,
    const struct frame_limits *limits, struct frame_request *out,
    uint32_t *index, struct error *err)
{
	struct slice payload = frame->payload;
	enum frame_status status;

	*index = 0;
	*out = (struct frame_request){0};
	out->id = frame->id;
	if (frame->version != FRAME_VERSION) {
		error_set(err, STATUS_VERSION,
		    "unsupported protocol version %u; the server supports %u",
		    frame->version, FRAME_VERSION);
		return FRAME_STATUS_VERSION;
	}
	out->opcode = (enum frame_opcode)frame->opcode;
	if (UNLIKELY(!opcode_is_known(frame->opcode))) {
		out->opcode = (enum frame_opcode)(frame->opcode & ~FRAME_LOCAL);
		out->is_local = true;
		if ((shapes[out->opcode].fields & (HAS_RANGE | HAS_PREFIX)) ==
		    0)
			return refuse(FRAME_STATUS_UNKNOWN_OPCODE, err,
			    "unknown operation 0x%02x", frame->opcode);
	}
	status = take_flags(&payload, frame, limits, out, err);
	if (status != FRAME_STATUS_OK)
		return status;
	if (!take_fields(&payload, shapes[out->opcode].fields, out))
		return refuse(
		    FRAME_STATUS_INVALID, err, "the frame ends within a field");
	if (payload.size != 0)
		return refuse(FRAME_STATUS_INVALID, err,
		    "the frame has trailing bytes after its last field");
	status = check_request(out, limits, err);
	if (status == FRAME_STATUS_OK &&
	    (shapes[out->opcode].fields & HAS_LIST))
		status = check_list(out, limits, index, err);
	return status;
}

struct frame_request
frame_request_checked(const struct frame_request *check,
    const struct frame_request *write, struct buffer *list)
{
	frame_list_add_command(list, check);
	frame_list_add_command(list, write);
	return (struct frame_request){.opcode = FRAME_OPCODE_BATCH,
	    .count = 2,
	    .list = buffer_slice(list)};
}

bool
frame_list_next_key(struct slice *list, struct slice *key)
{
	return sized_take(list, key);
}

bool
frame_list_next_command(struct slice *list, struct frame_request *out)
{
	struct error err;

	return list->size > 0 &&
	    take_command(list, out, &err) == FRAME_STATUS_OK;
}
