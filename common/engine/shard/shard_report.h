/*
 * shard_report - a node's reply to the binary operation `shard`.
 *
 * Bytes: FORMAT.md, "Shard report".
 *
 * Ownership  A report owns its info and its map.
 */
#ifndef COMMON_ENGINE_SHARD_SHARD_REPORT_H
#define COMMON_ENGINE_SHARD_SHARD_REPORT_H

#include "common/engine/shard/shard_map.h"

#define SHARD_USER_BYTES 65

/* A set of shard numbers. */
struct shard_set {
	uint8_t bits[(SHARD_NUMBER_MAX + 1) / 8];
};

struct shard_report {
	bool is_enabled; /* the node has shards.enabled */
	bool serves_keys; /* false: it waits for `init` or `rejoin` */
	bool is_starting; /* it has joined, but has not asked the others yet */
	bool is_cluster;
	bool is_leader; /* or a single node */
	bool is_non_voter; /* it follows the voters in info.nodes */
	/* Only with FRAME_WITH_EMPTINESS: */
	bool has_keys; /* in database 0 */
	bool has_other_keys; /* in the databases 1 to 254 */
	uint64_t instance_id; /* 0: not known */
	uint64_t table_sequence; /* of the entry SLOTS_KEY; 0: there is none */
	uint64_t map_version; /* changes with the table and with each row */
	struct shard_set known; /* the shards in the node's map */
	char user[SHARD_USER_BYTES]; /* its login at other shards, or empty */
	struct shard_info info; /* its table is NULL if the store has none */
	size_t self; /* the index of the answering node in info.nodes */
	struct shard_map map; /* only with FRAME_WITH_MAP: stored_map.h */
};

static inline void
shard_set_add(struct shard_set *set, unsigned shard)
{
	set->bits[shard / 8] |= (uint8_t)(1u << shard % 8);
}

static inline void
shard_set_remove(struct shard_set *set, unsigned shard)
{
	set->bits[shard / 8] &= (uint8_t) ~(1u << shard % 8);
}

static inline void
shard_set_join(struct shard_set *set, const struct shard_set *other)
{
	for (size_t i = 0; i < sizeof(set->bits); i++)
		set->bits[i] |= other->bits[i];
}

static inline bool
shard_set_has(const struct shard_set *set, unsigned shard)
{
	return (set->bits[shard / 8] >> shard % 8 & 1) != 0;
}

void shard_report_deinit(struct shard_report *report);

void shard_report_encode(const struct shard_report *report, struct buffer *out);

/* Fails like slot_table_decode(), and then leaves *out zeroed. */
enum status shard_report_decode(
    struct slice bytes, struct shard_report *out, struct error *err) MUST_CHECK;

#endif
