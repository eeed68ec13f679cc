/*
 * resp_handlers - what the files that make up resp_commands share.
 */
#ifndef FRONTEND_REDIS_COMMANDS_RESP_HANDLERS_H
#define FRONTEND_REDIS_COMMANDS_RESP_HANDLERS_H

#include "frontend/redis/commands/resp_commands.h"
#include "frontend/redis/commands/resp_table.h"

struct command;
struct tcp_entry;

static inline unsigned
resp_protocol(const struct resp_call *call)
{
	return call->session->is_resp3 ? 3 : 2;
}

/* Whether it is this one of the commands that share a function. */
static inline bool
resp_is_called(const struct resp_call *call, const char *name)
{
	return strcmp(call->command->name, name) == 0;
}

/* True if the argument is this lower-case word, in any case. */
bool resp_is_word(struct slice argument, const char *word);

/* Writes it in lower case, as far as there is room. */
void resp_lower(struct slice text, char *out, size_t size);

/* Parses an integer argument; false after it has written the error. */
bool resp_take_integer(struct resp_call *call, uint32_t index, int64_t *value);

/* The same for milliseconds that something may take. */
bool resp_take_timeout(struct resp_call *call, uint32_t index, int64_t *ms);

/* The same for the number of a database. */
bool
resp_take_database(struct resp_call *call, uint32_t index, uint8_t *database);

/* True if the argument may be a key; false after it has written the error. */
bool resp_check_key(struct resp_call *call, uint32_t index);

/* The same for a value. */
bool resp_check_value(struct resp_call *call, struct slice value);

/*
 * Looks up the key in an argument. False after it has written an error; `out`
 * is borrowed until the next look.
 */
bool resp_look_up(
    struct resp_call *call, uint32_t index, struct tcp_entry *out, bool *found);

/* Counts a lookup that the call has made in another way. */
void
resp_count_lookup(const struct resp_call *call, struct slice key, bool found);

/*
 * What is to be returned after that: the command runs again, if it has to wait,
 * for the disk or, where the client's last writes were looked at in place of
 * the store, for them; or elsewhere. So it has changed nothing.
 */
enum answer resp_unread(struct resp_call *call);

/*
 * Shows the next keys that begin with `prefix` to `on_entry`; *is_end as the
 * store says. Where to go on is kept in the task.
 */
enum status resp_scan_prefix(struct resp_call *call, struct slice prefix,
    void (*on_entry)(void *visitor, const struct tcp_entry *entry),
    void *visitor, bool *is_end, struct error *err) MUST_CHECK;

/*
 * Whether all keys of the call are in memory, for what may not run twice, or is
 * run by others. False: the answer is ANSWER_WAITS, before anything is done.
 */
bool resp_have_keys(const struct resp_call *call);

/* Like resp_look_up(), with all bytes of a string. Refuses any other type. */
bool resp_look_up_string(
    struct resp_call *call, uint32_t index, struct tcp_entry *out, bool *found);

#define SCAN_ANY_TYPE (-1)

/* What SCAN and its like are told. */
struct scan_options {
	uint64_t cursor;
	int64_t count;
	struct slice pattern;
	int type; /* enum value_type, or SCAN_ANY_TYPE */
	bool is_typed_away; /* TYPE names a type that no key has */
	bool without_values; /* NOVALUES of HSCAN */
};

/*
 * Takes the cursor at an argument, or the options from there on, of which only
 * SCAN has a type. False after it has written the error.
 */
bool resp_take_cursor(
    struct resp_call *call, uint32_t index, struct scan_options *out);
bool resp_take_scan_options(
    struct resp_call *call, uint32_t index, struct scan_options *out);

/* Whether it runs where scripts do: writes may read there, too. */
static inline bool
resp_runs_with_scripts(const struct resp_call *call)
{
	return call->identity == NULL;
}

/* Whether a write is looked at that may come to a read: ANSWER_READS. */
static inline bool
resp_may_write(const struct resp_call *call)
{
	return call->batch != NULL;
}

/* Makes the client this user; DONE, or what is to be returned. */
enum answer
resp_log_in(struct resp_call *call, struct slice name, struct slice secret);

/* Parses the argument of SELECT. Returns false after writing the error. */
bool resp_parse_select(struct resp_call *call, uint8_t *database);

/* Parses COPY or MOVE into its copy. Returns false after writing the error. */
bool resp_parse_copy(struct resp_call *call, struct command *copy);

/*
 * Returns true if a SORT looks up keys by the pattern of a BY or GET. Returns
 * false after writing the error, if its options are invalid.
 */
bool resp_sort_has_patterns(struct resp_call *call);

/*
 * Returns false if the pattern of a BY or GET may name a key of database 0
 * outside the slot of the sorted key. Writes no error.
 */
bool resp_sort_stays_in_slot(const struct resp_call *call);

/* Returns true for a ZADD with the option INCR. */
bool resp_zadd_increments(const struct resp_call *call);

/* The arguments of HELLO; 0 for those that are absent. */
struct resp_hello {
	unsigned protocol;
	uint32_t secret_index;
	uint32_t name_index;
};

/* Returns false after writing the error. */
bool resp_parse_hello(struct resp_call *call, struct resp_hello *hello);

/* HELLO, for a node that has this role. */
enum answer resp_greet(struct resp_call *call, bool is_replica);

/* Returns the mode that HELLO and INFO report, such as "cluster". */
const char *resp_server_mode(const struct resp_session *session);

/* The part of RESET that concerns struct resp_session; writes the reply. */
enum answer resp_reset_session(struct resp_call *call);

/* Writes a name, and a number behind it. */
void resp_write_number(struct buffer *out, const char *name, int64_t number);

/* Ends the call with an array of so many items, which are freed. */
enum answer
resp_reply_items(struct resp_call *call, size_t count, struct buffer *items);

/* Ends the call with a text for people, which is freed. */
enum answer resp_reply_text(struct resp_call *call, struct buffer *text);

/* Ends the call with the error for a read that failed. */
enum answer resp_reply_failure(struct resp_call *call, const struct error *err);

/* The same, but makes the call wait if the data is only not in memory. */
static inline enum answer
resp_wait_or_fail(struct resp_call *call, const struct error *err)
{
	return err->code == STATUS_COLD ? ANSWER_WAITS
					: resp_reply_failure(call, err);
}

/*
 * Handles a failure to read the elements of the key at argument `index`: writes
 * the error, or makes resp_unread() wait for the disk. Returns false.
 */
static inline bool
resp_ordered_fail(
    struct resp_call *call, uint32_t index, const struct error *err)
{
	if (err->code == STATUS_COLD)
		call->cold = index;
	else
		(void)resp_reply_failure(call, err);
	return false;
}

/* Writes an error and ends the call. */
enum answer
resp_refuse(struct resp_call *call, const char *format, ...) PRINTF_LIKE(2, 3);

/* The same for a number of arguments that the arity does not rule out. */
enum answer resp_refuse_count(struct resp_call *call);

/* As resp_refuse(), for what takes arguments or looks at keys: false. */
bool
resp_reject(struct resp_call *call, const char *format, ...) PRINTF_LIKE(2, 3);

/* As resp_refuse() and resp_reject(), and they set call->hit_limit. */
enum answer resp_refuse_limit(struct resp_call *call, const char *format, ...)
    PRINTF_LIKE(2, 3);
bool resp_reject_limit(struct resp_call *call, const char *format, ...)
    PRINTF_LIKE(2, 3);

/* INVALID if a command has collected over RESP_COLLECTED_BYTES_MAX. */
enum status resp_check_collected(size_t bytes, struct error *err) MUST_CHECK;

#define RESP_ERROR_TYPE \
	"WRONGTYPE Operation against a key holding the wrong kind of value"
#define RESP_ERROR_DAMAGED \
	"ERR the value is damaged, or written by a later release"
#define RESP_ERROR_NO_LUA \
	"ERR scripting is disabled on this node: scripts.workers is 0"
#define RESP_ERROR_SAME_KEY "ERR source and destination objects are the same"
#define RESP_ERROR_SYNTAX "ERR syntax error"
#define RESP_ERROR_INTEGER "ERR value is not an integer or out of range"
#define RESP_ERROR_FLOAT "ERR value is not a valid float"
#define RESP_ERROR_BUSY_KEY "BUSYKEY Target key name already exists."
#define RESP_ERROR_SIZE \
	"ERR string exceeds maximum allowed size (proto-max-bulk-len)"

/*
 * Deadlines must stay below the end of time (2^63 ms); a time to live that
 * would pass it, counted from any day until the year 2100, is refused.
 */
#define RESP_EXPIRY_MS_MAX (INT64_MAX - 4102444800000)

#define RESP_COMMAND(name, handler, ...) resp_handler resp_run_##handler;
#define RESP_SUBCOMMAND(container, name, handler, ...) \
	resp_handler resp_run_##handler;
#include "common/protocols/commands/redis_commands.def"

#endif
