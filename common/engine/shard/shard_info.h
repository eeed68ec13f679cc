/*
 * shard_info - what a shard reports about itself: its slots, its nodes and
 * their addresses. The other shards store it as a row of their maps.
 *
 * Bytes: FORMAT.md, "Shard info".
 *
 * Ownership  A struct shard_info owns its table and its nodes.
 */
#ifndef COMMON_ENGINE_SHARD_SHARD_INFO_H
#define COMMON_ENGINE_SHARD_SHARD_INFO_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/shard/slot_table.h"

#define SHARD_NODES_MAX 64u

/* Sizes of strings, with the final zero byte. */
#define SHARD_NODE_ID_BYTES 41
#define SHARD_NODE_NAME_BYTES 64
#define SHARD_ADDRESS_BYTES 328
#define SHARD_CONTACT_BYTES 1024
#define SHARD_PROBLEM_BYTES 256
#define SHARD_ROW_KEY_BYTES 16

/* The order is part of the encoding. */
enum shard_port {
	SHARD_PORT_TCP,
	SHARD_PORT_CLUSTER,
	SHARD_PORT_HTTP,
	SHARD_PORT_STATUS,
	SHARD_PORT_COUNT
};

/* Why a row is not being refreshed. These numbers are part of the encoding. */
enum shard_problem {
	SHARD_REACHED,
	SHARD_UNREACHABLE,
	SHARD_LOGIN_REFUSED,
	SHARD_TLS_FAILED,
	SHARD_MISMATCH, /* another deployment, shard or instance answers */
	SHARD_NOT_JOINED, /* it has no table, or was restored */
};

/* All strings are printable ASCII without spaces: shard_text_is_valid(). */
struct shard_node {
	char id[SHARD_NODE_ID_BYTES]; /* as CLUSTER MYID returns it */
	char name[SHARD_NODE_NAME_BYTES];
	bool is_up;
	bool is_leader;
	bool is_enabled; /* it has shards.enabled */
	/* "host:port", or empty if the node does not have the port. */
	char addresses[SHARD_PORT_COUNT][SHARD_ADDRESS_BYTES];
};

/* Zeroed: no shard. */
struct shard_info {
	struct slot_table *table;
	uint64_t term; /* of its leader; 0 for a single node */
	uint64_t
	    generation; /* rises when another instance rejoins as the shard */
	/*
	 * The TCP addresses that the operator gave for the shard, separated by
	 * commas. They find it after all its nodes have changed their
	 * addresses. Empty in what a shard reports about itself.
	 */
	char contact[SHARD_CONTACT_BYTES];
	struct shard_node *nodes;
	size_t node_count;
	/* Only in a row, and set by the sharder that stores it: */
	enum shard_problem problem;
	uint64_t problem_since_ms; /* since 1970 */
	char problem_text[SHARD_PROBLEM_BYTES]; /* printable ASCII */
};

void shard_info_deinit(struct shard_info *info);

/* Returns true for the row that remains of a removed shard. */
static inline bool
shard_info_is_tombstone(const struct shard_info *info)
{
	return info->table->instance_id == INSTANCE_REPLACED &&
	    info->table->range_count == 0 && info->node_count == 0;
}

/* The copy shares the table. */
void shard_info_copy(const struct shard_info *info, struct shard_info *out);

/* Returns true if the text can be a string of a shard or of a node. */
bool shard_text_is_valid(struct slice text);

/* Appends a zeroed node. Returns NULL if there are SHARD_NODES_MAX. */
struct shard_node *shard_info_add_node(struct shard_info *info);

/*
 * Returns the node that clients of a port are sent to: the leader, or else a
 * node that is up, or else any. Returns NULL if no node has the port.
 */
const struct shard_node *
shard_info_choose_node(const struct shard_info *info, enum shard_port port);

/* Returns a word such as "login_refused". */
const char *shard_problem_name(enum shard_problem problem);

/* Sets the problem. `text` is cut to size, and made printable. */
void shard_info_set_problem(struct shard_info *info, enum shard_problem problem,
    uint64_t since_ms, const char *text);

/* The table may be NULL. */
void shard_info_encode(const struct shard_info *info, struct buffer *out);

/* Fails like slot_table_decode(), and then leaves *out zeroed. */
enum status shard_info_decode(
    struct slice bytes, struct shard_info *out, struct error *err) MUST_CHECK;

/* Like shard_info_decode(), but also accepts a store without a table. */
enum status shard_info_decode_any(
    struct slice bytes, struct shard_info *out, struct error *err) MUST_CHECK;

/* Returns the key of a shard's row in SYSTEM_DATABASE, stored in `key`. */
struct slice shard_row_key(unsigned shard, char key[SHARD_ROW_KEY_BYTES]);

#endif
