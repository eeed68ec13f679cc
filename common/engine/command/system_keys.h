/*
 * system_keys - all keys of SYSTEM_DATABASE (key_space.h).
 *
 * These names are stored and replicated, so none may change. A new key must not
 * start with a prefix of this list. Each comment names the module that defines
 * the rest of the key, and the value.
 */
#ifndef COMMON_ENGINE_COMMAND_SYSTEM_KEYS_H
#define COMMON_ENGINE_COMMAND_SYSTEM_KEYS_H

/* Configuration, which applies to all client keys */

/* A user account, by name: common/protocols/access/user.h. */
#define USER_KEY_PREFIX "user/"
#define USER_KEYS_END "user0" /* sorts after all user keys */
/* Hashes of configured passwords: frontend/core/password/password_history.h. */
#define PASSWORD_HISTORY_KEY "password-history"
/* A size limit, by name: common/engine/quota/size_limit.h. */
#define LIMIT_KEY_PREFIX "limit/"
/*
 * The text of a script, by SHA-1:
 * frontend/redis/commands/scripts/script_text.h.
 */
#define SCRIPT_KEY_PREFIX "script/"
/* The catalog of libraries, and their code by name: function_catalog.h. */
#define FUNCTION_CATALOG_KEY "function/"
/* Indexes and their aliases: common/protocols/search/catalog_key.h. */
#define INDEX_KEY_PREFIX "index/"
#define INDEX_KEYS_END "index0" /* sorts after all of them */
#define INDEX_KEY_KIND 'i' /* after the prefix and a database; not an alias */
#define INDEX_DEFINITION_V2 2 /* the first byte of a value: SEARCH_V2 */
/* The parameter that selects keyspace events: common/engine/feed/change.h. */
#define CHANGE_EVENT_CLASSES_KEY "notify-keyspace-events"
/*
 * Exists while the event `expired` is enabled. Only the CONFIG SET that enables
 * the event writes it, right before the parameter.
 */
#define EXPIRIES_ENABLED_KEY "expiry:enabled"

/* State that refers to the client keys or to the log of this store */

/* The deadlines of keys, by key and by time: expiry_index.h. */
#define EXPIRY_BY_KEY_PREFIX "expiry:k"
#define EXPIRY_BY_KEY_END "expiry:l"
#define EXPIRY_BY_TIME_PREFIX "expiry:t"
#define EXPIRY_BY_TIME_END "expiry:u"
/* The feed cursor at which that index is valid: expiries.h. */
#define EXPIRY_CURSOR_KEY "expiry:place"
/* A write reports an expired key, or a gap in the reports: change.h. */
#define CHANGE_EXPIRED_KEY "expired"
#define CHANGE_EXPIRY_GAP_KEY "expiry:gap"
/* Exists while clients watch: frontend/core/watch/watch_mark.h. */
#define WATCHED_KEY "watched"
/* The keys that are read-only during migrations: fence.h. */
#define FENCES_KEY "fences"
/* A client has written behind an open fence, by its scope: fence.h. */
#define FENCE_WRITTEN_KEY_PREFIX "fence-written/"
/* The slots of this shard: common/engine/shard/slot_table.h. */
#define SLOTS_KEY "slots"
/* The progress of a move of slots: common/engine/shard/move_state.h. */
#define MOVE_KEY_PREFIX "move/"
/* A row of the map of shards, by number: common/engine/shard/shard_info.h. */
#define SHARD_KEY_PREFIX "shard/"
#define SHARD_OLD_KEY_PREFIX SHARD_KEY_PREFIX "old/" /* and an address */
#define SHARD_KEYS_END "shard0" /* sorts after all rows */

/* Temporary entries, which expire */

/* A stored cursor of SCAN: frontend/redis/commands/keys/scan_cursor.h. */
#define SCAN_CURSOR_KEY_PREFIX "scan/"
/* A large value before its move to a client key: staged_key.h. */
#define STAGED_KEY_PREFIX "staged:"
/* The marks and replies of sequenced scripts: common/sequencer/README.md. */
#define SCRIPT_MARK_KEY_PREFIX "scripts/"

/* Keys that only give a command its meaning, and are never stored */

/* An OVERWRITE enables the format feature of that name: FORMAT.md. */
#define CHUNKED_STRINGS_KEY "chunked-strings"
#define APPLY_V2_KEY "apply-v2"
#define APPLY_V3_KEY "apply-v3"
#define APPLY_V4_KEY "apply-v4"
#define APPLY_V5_KEY "apply-v5"
/* An OVERWRITE makes the sequence jump: sequence_jump.h. */
#define JUMP_KEY_PREFIX "jump/"
/* A CHECK or a read only takes a position in a batch. */
#define PLACEHOLDER_KEY "placeholder"
/* A COLLECT deletes the entries of a large value: garbage_scan.h. */
#define COLLECT_KEY "janitor"
/* A DELETE_RANGE marks the start of FT.DROPINDEX DD: drop_marker.h. */
#define DROP_MARKER_KEY_PREFIX "dropindex/"
/*
 * A CHECK names the ranges that a transaction has read: range_check.h. It is
 * under FUNCTION_CATALOG_KEY, where every release lets a script worker send
 * commands. No name of a library has a colon.
 */
#define RANGE_CHECK_KEY_PREFIX "function/:ranges"
/*
 * A group carries scripts to the sequencer:
 * common/protocols/workers/script_batch.h.
 */
#define SCRIPT_BATCH_KEY "scripts"

#endif
