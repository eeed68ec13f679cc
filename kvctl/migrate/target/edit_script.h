/*
 * edit_script - the Lua script by which the node replays a JSON edit, and keeps
 * its record of edited documents (edited_documents.h).
 *
 *     ARGV: command key argument... action state mode record
 *
 * `record` is the key of a hash that maps keys to their edit_state. `state` is
 * what the caller knows from the command's syntax. The actions are:
 *
 *     edit     replays an edit
 *     replace  does so for JSON.SET of the root, if the value is given
 *     note     only records an edit
 *
 * The others precede a command of another type, and affect only recorded keys.
 * Such a key may exist on one side only, because Redis 8 deletes an emptied
 * document and the others keep it. The source has run the command successfully,
 * which shows whether the key existed there.
 *
 *     expire      the command sets the deadline
 *     update      it needs the old key, as SET with XX or KEEPTTL does
 *     overwrite   it has found no document, or replaces it
 *     move, copy  the arguments are the new key, and its database or ""
 *
 * Without arguments the script does nothing, which loads it.
 */
#ifndef KVCTL_MIGRATE_TARGET_EDIT_SCRIPT_H
#define KVCTL_MIGRATE_TARGET_EDIT_SCRIPT_H

#define EDIT_SCRIPT_DIGEST_BYTES 40

/* The script has the same numbers, and stores them. */
enum edit_state {
	EDIT_REPLAYED = 0, /* all servers agree on the edits */
	EDIT_DEADLINE = 1, /* only the deadline is ambiguous */
	EDIT_AMBIGUOUS = 2, /* replayed with the meaning of Redis 8 */
	EDIT_MISSING = 3, /* not replayed, or refused by the node */
};

enum edit_mode {
	/* Records all edits, and replays all but the risky ones. */
	EDIT_MODE_READ = 0,
	/* While the source is unreachable: records and replays all edits. */
	EDIT_MODE_DEFER = 1,
	/* Nothing will be read: replays all edits, and records the doubtful. */
	EDIT_MODE_REPLAY = 2,
};

extern const char edit_script[];

/* Writes the script's name for EVALSHA. */
void edit_script_digest(char out[EDIT_SCRIPT_DIGEST_BYTES + 1]);

#endif
