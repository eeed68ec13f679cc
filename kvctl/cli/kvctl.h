/*
 * kvctl - what the files of the program share: settings, exit codes, verbs.
 */
#ifndef KVCTL_CLI_KVCTL_H
#define KVCTL_CLI_KVCTL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "kvctl/cli/arguments.h"
#include "common/protocols/binary/consistency.h"

struct node_client;
struct verb;

/* Part of the interface: scripts decide by them. */
enum exit_code {
	EXIT_DONE = 0,
	EXIT_NOT_FOUND = 1,
	EXIT_DAMAGED = 1, /* of the verbs on a folder */
	EXIT_REFUSED = 2,
	EXIT_UNREACHABLE = 3,
	EXIT_OUTCOME_UNKNOWN = 4,
	EXIT_INCOMPLETE = 5, /* set by kvctl_shortfall() */
	EXIT_MISUSED = 64, /* EX_USAGE */
	EXIT_NO_OUTPUT = 74, /* EX_IOERR */
	/* Of kvctl lock, which also returns any exit code of its command. */
	EXIT_LOCK_TAKEN = 1,
	EXIT_NOT_EXECUTED = 69, /* EX_UNAVAILABLE, as in flock */
	EXIT_NO_PROCESS = 71, /* EX_OSERR */
	EXIT_LOCK_LOST = 75, /* EX_TEMPFAIL */
};

struct kvctl {
	const struct arguments *arguments;
	const struct verb *verb;
	const char *const *words; /* those behind the verb */
	size_t word_count;
	/* Keys, taken apart if they are --escaped; empty if not given. */
	struct kvctl_keys {
		struct buffer word; /* the first of the words */
		struct buffer prefix;
		struct buffer key;
		struct buffer start; /* within the prefix, if there is one */
		struct buffer end;
		struct buffer delimiter;
	} keys;
	const char *data_dir; /* NULL: ./data, else the system's node */
	uint64_t timeout_ms;
	enum consistency consistency; /* of what is read */
	bool is_json;
	uint8_t database;
	struct node_client **node; /* whom node_client_ask() asks */
};

/* The key that the first word names; borrowed from `kvctl`. */
struct slice kvctl_key(const struct kvctl *kvctl);

/* Whether it is one of those that --prefix, --start and --end name. */
bool kvctl_has_key(const struct kvctl *kvctl, struct slice key);

/* Appends the key that a word or an option names; INVALID: it names none. */
enum status kvctl_take_key(const struct kvctl *kvctl, const char *text,
    struct buffer *out, struct error *err) MUST_CHECK;

/* The whole program but main(). */
enum exit_code kvctl_run(int argc, char **argv);

/* Writes "kvctl: " and the text as a line to stderr; returns the code. */
enum exit_code
kvctl_say(enum exit_code code, const char *format, ...) PRINTF_LIKE(2, 3);

/* Writes "note: " and the text, which only informs. */
void kvctl_note(const char *format, ...) PRINTF_LIKE(1, 2);

/* Writes "warning: " and the text: a risk, although the request is met. */
void kvctl_warn(const char *format, ...) PRINTF_LIKE(1, 2);

/*
 * Writes "incomplete: " and the text, which says how the result differs from
 * the request. The verb may continue, but kvctl no longer exits with 0.
 */
void kvctl_shortfall(const char *format, ...) PRINTF_LIKE(1, 2);

/*
 * For a verb without another result: with -o json, prints {"done":true} if
 * `code` is DONE and there was no shortfall. Returns `code`.
 */
enum exit_code kvctl_confirm(const struct kvctl *kvctl, enum exit_code code);

/* Returns the exit code for a verb's `code`, and forgets its shortfalls. */
enum exit_code kvctl_conclude(enum exit_code code);

/* Writes each line as a note. */
void kvctl_say_notes(struct slice lines);

/* Returns the exit code for a failure. */
enum exit_code kvctl_exit_code(enum status status);

/* Like kvctl_say(), with an error; the exit code for its status. */
enum exit_code kvctl_fail(const struct error *err);

/* Writes a line with bytes of others behind the text, escaped. */
void kvctl_say_bytes(const char *text, struct slice bytes);

/*
 * MISUSED, after it has said why, if one of the options is given; their list
 * ends with OPTION_COUNT.
 */
enum exit_code kvctl_exclude(
    const struct kvctl *kvctl, const enum option *options, const char *why);

/* Writes what is wrong with the words, and where the verb's help is. */
enum exit_code kvctl_misuse(const struct kvctl *kvctl, const char *format, ...)
    PRINTF_LIKE(2, 3);

/* The same, where nothing was found out or done whatever the status is. */
enum exit_code kvctl_refuse(const struct error *err);

/* The code for a key that is not there; people are told in words, too. */
enum exit_code kvctl_not_found(void);

/* Returns true if the command line selects only some keys. */
static inline bool
kvctl_has_key_range(const struct kvctl *kvctl)
{
	return buffer_size(&kvctl->keys.start) > 0 ||
	    buffer_size(&kvctl->keys.end) > 0;
}

/* Has signals that would end the program be told by the next function. */
void kvctl_catch_signals(void);
bool kvctl_is_interrupted(void);
/* Undoes that. A signal that has arrived meanwhile ends the program now. */
void kvctl_release_signals(void);

/*
 * Why the node takes no writes, "" if it does. Borrowed. Extends `server` by
 * the other facts (common/protocols/status/node_facts.h), as kvctl status
 * prints it.
 */
const char *kvctl_node_trouble(json_t *facts);

/* A function for each verb. */
#define VERB(word, second, function, ...) \
	enum exit_code function(const struct kvctl *kvctl);
#include "kvctl/cli/verbs.def"

/* Says on stderr that there is no user, if that is so. */
void kvctl_user_note(const struct kvctl *kvctl);

#endif
