/*
 * script_message - the payloads of SCRIPT: scripts on their way from a
 * frontend to the worker that runs them, and what came of each. All integers
 * are little-endian.
 *
 * The request begins with its number, u64, which no other has; unless it goes
 * on with the one just before it: its scripts see what those have written, and
 * what comes of them is right only behind that. Then it has, for each script:
 *
 *     u8   bits: 1 its text is a digest, by which it was kept; 2 it may only
 *          read; 4 its client speaks RESP3; 8 its client may not do everything;
 *          16 it is not to run, just to be compiled: the reply is its digest;
 *          32 it is a MULTI: see below; 64 the same, but of one command,
 *          whose reply stands by itself; 64 without 32, or 1 with it: what it
 *          calls is to be told, which earlier releases pass over
 *     u8   the database that its client has selected
 *     u32  its client: the same number for those of one
 *     u32  how many of the arguments are keys
 *     u32  how many arguments there are
 *     then u32 size and bytes each: the client's user, encoded without secrets
 *     (frontend/access/user.h), the text, and the arguments
 *
 * The text of a MULTI is its commands: each u32 arguments, and these as above.
 * Its arguments are the keys that its client watches, each behind u8 database
 * and u64 version, 0 for a key that was absent. A version with the bit
 * SCRIPT_WATCH_DEADLINE has no key. Its other bits are a time, after which the
 * MULTI is aborted; releases before 0.5.0 always abort it.
 *
 * Bit 128 marks an extended MULTI, which may have SELECT, HELLO, SCRIPT LOAD,
 * EXISTS and FLUSH, and the CLUSTER commands on the keys of a slot. Releases
 * before 0.4.0 would run those wrongly, and refuse the bit. So any request may
 * have it, to keep the whole message from them. A script with the bits 1, 16
 * and 128 is an FCALL: its text is the name of a function.
 *
 * The reply has, for each of them in the same order:
 *
 *     u8   enum script_outcome
 *     u32  its set, from 0 on
 *     u32  size, and so many bytes: its reply as the client has it
 *     u32  size, and so many bytes: the name under which its text is to be
 *          kept, or nothing
 *
 * then, for each set, u32 size and so many bytes: a batch of one group, which
 * is to take effect before its scripts have their replies, or nothing. Scripts
 * of a set share keys or a client: they are answered together, or run again.
 *
 * If a script had commands refused that its user may not run, the reply goes on
 * with u32 size and so many bytes for each script, in the same order: what was
 * refused, each u8 enum access (frontend/access/rights.h), u32 size and so many
 * bytes of the command or the key. Earlier releases neither send nor read that.
 * What a script has published stands there, too, and goes out when what it
 * wrote has taken effect: u8 SCRIPT_PUBLISHED, u32 size, and so many bytes: u8
 * 1 for a sharded channel, u32 size and so many bytes of the channel, the text.
 * So do the commands that it has called, if that was asked for: u8
 * SCRIPT_CALLED, u32 size, and so many bytes: u8 the database, u32 how many
 * commands were left out since there is no room for them, then u32 size and
 * bytes for each word, which there are only where none was. A table in which
 * the worker has found damage is in any script's part: u8 SCRIPT_DAMAGE, u32 8,
 * and u64 its number, which is valid only on the worker's node. A script's
 * statistics are in its part too: script_counts.h.
 *
 * A script that needs a large collection built is aborted, with a note: u8
 * SCRIPT_BUILD, u32 size, and the request (frontend/redis/bulk/staged_value.h).
 * A frontend allows that by a mark in the upper 12 bits of the client's number.
 * Earlier releases only compare these numbers, so they accept the mark.
 *
 * Where a script takes long, BUSY comes instead, with its number among them as
 * u32, from 0 on: the others are to be sent again, elsewhere. What comes of it
 * is the reply, for it alone, to a request that has nothing but the number of
 * the first.
 *
 * Failure    INVALID for bytes that are not as above.
 * Ownership  What is decoded borrows the bytes.
 */
#ifndef COMMON_IPC_SCRIPT_MESSAGE_H
#define COMMON_IPC_SCRIPT_MESSAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

#define SCRIPTS_MAX 4096u
#define SCRIPT_ARGUMENTS_MAX (1u << 20)
#define SCRIPT_WATCH_DEADLINE (UINT64_C(1) << 63)

struct script_request {
	bool by_digest;
	bool only_reads;
	bool is_resp3;
	bool is_limited;
	bool only_loads;
	bool is_multi;
	bool is_command; /* is_multi, too */
	bool tells_calls; /* script_called_take(); not if it is_command */
	bool takes_names; /* is_multi: of all scripts in it that are new */
	bool is_extended; /* see above */
	bool is_function; /* FCALL */
	uint8_t database;
	uint32_t client;
	uint32_t key_count;
	uint32_t argument_count;
	struct slice user; /* if it is limited */
	struct slice text;
	struct slice arguments; /* encoded: sized_take() */
};

enum script_outcome {
	SCRIPT_DONE = 0, /* the reply is there, perhaps an error */
	SCRIPT_AGAIN = 1, /* it did not run, or in vain: send it once more */
};

/* A command that the script's user may not run, or not on this key. */
struct script_refusal {
	uint8_t access;
	struct slice object;
};

/* Stands for enum access; some releases pass over it. */
#define SCRIPT_PUBLISHED 255

struct script_publication {
	bool is_sharded;
	struct slice channel;
	struct slice text;
};

/* The same for what a script has called. */
#define SCRIPT_CALLED 254

struct script_called {
	uint8_t database; /* selected behind it */
	uint32_t left_out; /* so many are not told, in place of one that is */
	struct slice words; /* encoded: sized_take() */
};

/* The same for a damaged table. */
#define SCRIPT_DAMAGE 253

/*
 * The same for a cursor of SCAN, which is to be stored before the script's
 * reply is sent. Its bytes are those of scan_cursor_encode().
 */
#define SCRIPT_CURSOR 250

/* The same for a request to build a collection. */
#define SCRIPT_BUILD 252

/*
 * The same, without bytes, if the script has edited a long string and the store
 * lacks FEATURE_CHUNKED_STRINGS.
 */
#define SCRIPT_WANTS_CHUNKS 249

struct script_result {
	enum script_outcome outcome;
	uint32_t set;
	struct slice reply;
	struct slice new_names; /* script_name_take() */
};

/* The SHA-1 of a text as text, with a zero byte, by which it is to be kept. */
#define SCRIPT_SHA_BYTES 41

struct script_name {
	char text[SCRIPT_SHA_BYTES];
	uint32_t command; /* which one of a MULTI has brought it */
};

/* Appends a script; arguments that are not encoded yet may follow it. */
void
script_request_add(struct buffer *out, const struct script_request *request);

/* Returns the number of a client, with the mark that allows SCRIPT_BUILD. */
uint32_t script_client_number(uint64_t client_id);

bool script_request_allows_builds(const struct script_request *request);

/* Removes that mark from an encoded script, which must then run alone. */
void script_request_forbid_builds(struct buffer *request);

/* Makes releases before 0.4.0 refuse a message with this encoded request. */
void script_request_extend(uint8_t *request);

void script_name_add(
    struct buffer *names, bool is_multi, const struct script_name *name);
/* Takes the next of them; false at the end. */
bool
script_name_take(struct slice *names, bool is_multi, struct script_name *out);

/* Checks the whole request; *count of scripts, at most SCRIPTS_MAX. */
enum status script_request_check(
    struct slice bytes, uint32_t *count, struct error *err) MUST_CHECK;

/* Takes the next script of one that was checked; false at the end. */
bool script_request_next(struct slice *bytes, struct script_request *out);

void script_result_add(struct buffer *out, const struct script_result *result);

/*
 * Checks the whole reply to `count` scripts. What they were refused is in
 * *refusals, for script_refusals_take().
 */
enum status script_reply_check(struct slice bytes, uint32_t count,
    struct slice *refusals, struct error *err) MUST_CHECK;

/*
 * Take the next of one that was checked: first all results, then the batches,
 * one for each set.
 */
void script_result_take(struct slice *bytes, struct script_result *out);
void script_batch_take(struct slice *bytes, struct slice *batch);

/*
 * Adds a damaged table to a complete reply to `count` scripts, if the reply has
 * room. The worker cannot connect to storaged, so its client reports the table.
 */
void
script_reply_add_damage(struct buffer *reply, uint32_t count, uint64_t table);

/* Returns the damaged table in the refusals of a checked reply, or 0. */
uint64_t script_refusals_find_damage(struct slice refusals);

/* Finds the SCRIPT_BUILD in the notes of one script. */
bool script_notes_find_build(struct slice notes, struct slice *request);

/* Takes what the next script was refused: nothing, where that is not told. */
struct slice script_refusals_take(struct slice *refusals);

void
script_refusal_add(struct buffer *out, const struct script_refusal *refusal);
/* Takes the next of them; false at the end. */
bool script_refusal_take(struct slice *bytes, struct script_refusal *out);

/* Adds one among the refusals. */
void script_publication_add(
    struct buffer *out, const struct script_publication *publication);
/* Takes the next of them, and passes over the others; false at the end. */
bool
script_publication_take(struct slice *bytes, struct script_publication *out);

/* Adds one among the refusals, with `count` words that are not encoded yet. */
void script_called_add(struct buffer *out, const struct script_called *called,
    const struct slice *words, uint32_t count);
/* Takes the next of them, and passes over the others; false at the end. */
bool script_called_take(struct slice *bytes, struct script_called *out);

/* Adds an encoded cursor to a script's notes. */
void script_cursor_add(struct buffer *out, struct slice cursor);
/* Finds the next cursor in the notes. Returns false at their end. */
bool script_cursor_take(struct slice *bytes, struct slice *cursor);

#endif
