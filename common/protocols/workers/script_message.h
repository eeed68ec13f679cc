/*
 * script_message - the payloads of SCRIPT: the scripts that a frontend sends to
 * a script worker, and the outcome of each. All integers are little-endian.
 *
 * A request begins with a unique u64 number. For each script there follows:
 *
 *     u8   bits: 1 the text is the digest of a cached script; 2 read-only;
 *          4 the client speaks RESP3; 8 the client has restricted rights;
 *          16 compile only, and reply with the digest;
 *          32 a MULTI, see below; 64 a MULTI of one command, whose reply is
 *          not wrapped; 64 without 32, or 1 with 32: report the commands that
 *          it calls
 *     u8   the database that the client has selected
 *     u32  the client: the same number for all scripts of one client
 *     u32  the number of arguments that are keys
 *     u32  the number of arguments
 *     then u32 size and bytes each: the client's user, encoded without secrets
 *     (common/protocols/access/user.h), the text, and the arguments
 *
 * The text of a MULTI is its commands: for each, a u32 argument count and the
 * arguments as above. Its arguments are the keys that its client watches, each
 * preceded by u8 database and u64 version (0 for a key that was absent). A
 * version with the bit SCRIPT_WATCH_DEADLINE has no key. Its other bits are a
 * time, after which the MULTI is aborted. If that time is
 * SCRIPT_WATCH_PRESENCE, the keys only have to exist.
 *
 * Bit 128 marks an extended MULTI, which may contain SELECT, HELLO, SCRIPT
 * LOAD, EXISTS and FLUSH, and the CLUSTER commands on the keys of a slot.
 * A script with the bits 1, 16 and 128 is an FCALL: its text is the name of a
 * function.
 *
 * The reply contains, for each script in the same order:
 *
 *     u8   enum script_outcome
 *     u32  the script's set, counted from 0
 *     u32  size, then the bytes: the reply as it is sent to the client
 *     u32  size, then the bytes: the name under which to cache the script's
 *          text, or empty
 *
 * Then follow, for each set, u32 size and bytes: a batch of one group, which
 * must take effect before the set's scripts are answered, or empty. The scripts
 * of a set share keys or a client, and are answered or retried together.
 *
 * If a script called commands that its user may not run, the reply continues
 * with u32 size and bytes for each script, in the same order. It holds these
 * records:
 *
 *   - A refusal: u8 enum access (common/protocols/access/rights.h), u32 size,
 *     and the command or the key.
 *   - A published message, which is sent once the script's writes have taken
 *     effect: u8 SCRIPT_PUBLISHED, u32 size, and then u8 1 for a sharded
 *     channel, u32 size and bytes of the channel, and the text.
 *   - A called command, if requested: u8 SCRIPT_CALLED, u32 size, and then u8
 *     database, u32 number of commands omitted for lack of room, and, only if
 *     that is 0, u32 size and bytes for each word.
 *   - A table that the worker found corrupt, in any script's part: u8
 *     SCRIPT_DAMAGE, u32 8, and the u64 table number, which is valid only on
 *     the worker's node.
 *   - That the script has met unreadable data, even if it has caught the error:
 *     u8 SCRIPT_UNREADABLE, u32 0.
 *   - The script's statistics: script_counts.h.
 *
 * A script that needs a large collection built is aborted, with a note: u8
 * SCRIPT_BUILD, u32 size, and the request (frontend/redis/bulk/staged_value.h).
 * A frontend allows that by a mark in the upper 12 bits of the client's number:
 * 0xb1c, plus 1 to allow builds, plus 2 to refuse calls that span hash slots.
 * The bit below the mark says that the client has sent CLIENT NO-TOUCH ON, and
 * the next one says so of CLIENT IMPORT-SOURCE ON.
 *
 * If a script runs for long, the worker sends BUSY instead, with the script's
 * u32 index, counted from 0. The other scripts must be resent to another
 * worker. The outcome of the slow script alone is the reply to a request that
 * contains only the number of the original request.
 *
 * A SEQUENCE has the number of a sequencer's round, then the u32 place of its
 * batch in that round, from 0, and then the scripts. They see the writes of the
 * earlier places, and each commit names the sets that it depends on
 * (script_batch.h). CONFLICT says that the batch has to begin a new round.
 *
 * Failure    INVALID for malformed bytes.
 * Ownership  Decoded values borrow the bytes.
 */
#ifndef COMMON_PROTOCOLS_WORKERS_SCRIPT_MESSAGE_H
#define COMMON_PROTOCOLS_WORKERS_SCRIPT_MESSAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

#define SCRIPTS_MAX 4096u
#define SCRIPT_ARGUMENTS_MAX (1u << 20)
#define SCRIPT_WATCH_DEADLINE (UINT64_C(1) << 63)
#define SCRIPT_WATCH_PRESENCE (SCRIPT_WATCH_DEADLINE - 1)

struct script_request {
	bool by_digest;
	bool only_reads;
	bool is_resp3;
	bool is_limited;
	bool only_loads;
	bool is_multi;
	bool is_command; /* is_multi, too */
	bool reports_calls; /* script_called_take(); not if it is_command */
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
	uint8_t database; /* selected after the script */
	uint32_t left_out; /* omitted calls; replaces a call */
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

/* The same for a read that has failed because of corruption or an I/O error. */
#define SCRIPT_UNREADABLE 246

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
uint32_t script_client_number(uint64_t client_id, bool refuses_cross_slot,
    bool is_no_touch, bool is_import);

bool script_request_allows_builds(const struct script_request *request);
bool script_request_refuses_cross_slot(const struct script_request *request);
bool script_request_is_no_touch(const struct script_request *request);
bool script_request_is_import(const struct script_request *request);

/* Forbids SCRIPT_BUILD in an encoded script, which must then run alone. */
void script_request_forbid_builds(struct buffer *request);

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
 * Validates the whole reply to `count` scripts. Their refusals are returned in
 * *refusals, for script_refusals_decode().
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

/* Adds SCRIPT_UNREADABLE to the notes of one script, or finds it there. */
void script_unreadable_add(struct buffer *notes);
bool script_unreadable_find(struct slice notes);

/* Consumes the next script's refusals; empty if the reply has none. */
struct slice script_refusals_decode(struct slice *refusals);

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
