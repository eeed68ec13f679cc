/*
 * frame_reply - the payload of each reply of the binary protocol.
 *
 * The server writes replies straight into its output; the client gets them as
 * one struct. Layout: frontend/binary/PROTOCOL.md.
 *
 * Ownership  A decoded reply borrows every slice from the frame.
 */
#ifndef COMMON_PROTOCOLS_BINARY_FRAME_REPLY_H
#define COMMON_PROTOCOLS_BINARY_FRAME_REPLY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/protocols/binary/frame.h"

struct frame_event;

/* Distinguishes causes that share a status. */
enum frame_detail {
	FRAME_DETAIL_NONE,
	FRAME_DETAIL_OVER_QUOTA, /* no_space: a size limit, not the disk */
	FRAME_DETAIL_TLS_REQUIRED, /* forbidden: the connection lacks TLS */
	FRAME_DETAIL_READ_ONLY, /* forbidden: the keys are being migrated */
	FRAME_DETAIL_COUNT,
};

/* What a status other than OK comes with. */
struct frame_failure {
	enum frame_status status;
	enum frame_detail detail;
	uint8_t outcome; /* FRAME_OUTCOME_... */
	uint32_t retry_after_ms; /* 0: trying again does not help by itself */
	uint32_t index; /* command of a BATCH at fault */
	struct slice text;
};

/* An entry as GET, MULTI_GET and SCAN return it. */
struct frame_entry {
	struct slice key; /* SCAN */
	struct slice value;
	uint64_t sequence;
	uint64_t ttl_ms; /* that remain; 0: never expires */
	uint8_t state; /* MULTI_GET: FRAME_KEY_... */
	uint8_t type; /* enum value_type; 0: a string, or not asked for */
};

/* What one write did. */
struct frame_result {
	bool affected; /* something changed */
	bool has_old; /* asked for, and there was one */
	bool has_number;
	uint64_t sequence;
	struct slice old;
	int64_t number; /* INCREMENT: the new value */
};

/* -- The server's side: each appends to `out`. -- */

/* A whole reply that is no success. */
void frame_reply_failure(struct buffer *out, uint8_t opcode, uint64_t id,
    const struct frame_failure *failure);

/* A whole reply to SHARD or PUBLISH. */
void frame_reply_bytes(
    struct buffer *out, uint8_t opcode, uint64_t id, struct slice bytes);

/* A whole reply to PING, AUTH, GET, STAT or a single write. */
void frame_reply_ping(struct buffer *out, uint64_t id, struct slice bytes);
void frame_reply_auth(struct buffer *out, uint64_t id, const char *name);
void frame_reply_get(
    struct buffer *out, uint64_t id, const struct frame_entry *entry);
void frame_reply_stat(
    struct buffer *out, uint64_t id, const struct frame_entry *entry);
void frame_reply_result(struct buffer *out, uint8_t opcode, uint64_t id,
    const struct frame_result *result);

/* A reply made of items: begin, add each, end. */
struct frame_reply_list {
	struct buffer *out;
	size_t mark;
	size_t count_at;
	uint32_t count;
};
void frame_reply_list_begin(struct frame_reply_list *list, struct buffer *out,
    uint8_t opcode, uint64_t id);
/* INFO */
void frame_reply_list_add_pair(
    struct frame_reply_list *list, const char *name, struct slice value);
/* MULTI_GET */
void frame_reply_list_add_value(
    struct frame_reply_list *list, const struct frame_entry *entry);
/* SCAN */
void frame_reply_list_add_entry(
    struct frame_reply_list *list, const struct frame_entry *entry);
/* WATCH */
void frame_reply_list_add_event(
    struct frame_reply_list *list, const struct frame_event *event);
/* BATCH */
void frame_reply_list_add_result(
    struct frame_reply_list *list, const struct frame_result *result);
/* Bytes of payload so far, for keeping within a limit. */
size_t frame_reply_list_bytes(const struct frame_reply_list *list);
void frame_reply_list_end(struct frame_reply_list *list);
/*
 * The end of a SCAN: where the next one starts, if there is more, or ends, if
 * it goes backwards.
 */
void frame_reply_list_end_scan(
    struct frame_reply_list *list, bool more, struct slice next);

/* -- The client's side. -- */

struct frame_reply {
	uint64_t id;
	uint8_t opcode;
	struct frame_failure failure; /* status OK: there is none */
	struct frame_entry entry; /* GET; STAT without a value */
	uint64_t value_bytes; /* STAT */
	struct frame_result result; /* a single write */
	struct slice bytes; /* PING, SHARD, PUBLISH; the name of an AUTH */
	uint32_t count; /* items in `list` */
	struct slice list;
	bool more; /* SCAN */
	struct slice next;
};

/*
 * Checks and decodes a reply, the items of its list included. Failure:
 * STATUS_VERSION or STATUS_CORRUPT.
 */
enum status frame_reply_decode(const struct frame *frame,
    struct frame_reply *out, struct error *err) MUST_CHECK;

/* Returns a field of the reply to INFO; empty if the node did not send it. */
struct slice
frame_reply_info(const struct frame_reply *reply, const char *name);

/* Returns true if the reply to INFO lists the database as evicting keys. */
bool
frame_reply_is_evicting(const struct frame_reply *reply, unsigned database);

/* Take the next item off a decoded list; false at its end. */
bool frame_reply_next_pair(
    struct slice *list, struct slice *name, struct slice *value);
bool frame_reply_next_value(struct slice *list, struct frame_entry *out);
bool frame_reply_next_entry(struct slice *list, struct frame_entry *out);
bool frame_reply_next_result(struct slice *list, struct frame_result *out);

/* Returns the result of a single write, or of the last write of a BATCH. */
struct frame_result frame_reply_last_result(const struct frame_reply *reply);

#endif
