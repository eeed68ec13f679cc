/*
 * own_data - the data of a server that is not in a cluster yet: none if it is
 * new, or else that of a standalone node or of a checkpoint.
 *
 * A server with data never forms a cluster together with others, because an
 * empty majority could continue without that data. It creates a one-node
 * cluster (`kvctl cluster found`) and then adds the others. Among servers with
 * data, only copies of the cluster's initial data may join, since operators
 * restore one backup on all hosts. They are recognized by a digest, which is
 * the second half of the cluster's id.
 *
 * Threads  Any; nothing is modified.
 */
#ifndef REPLICATOR_BOOTSTRAP_OWN_DATA_H
#define REPLICATOR_BOOTSTRAP_OWN_DATA_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "replicator/protocol/charter.h"

struct own_data {
	bool exists; /* there are tables, or a journal */
	/*
	 * Clients may write to the data, and no other server has a copy: the
	 * node has a journal, and serves standalone.
	 */
	bool is_served;
	bool founds; /* a one-node cluster was requested */
	bool is_rewound; /* it has not made the jump of a restored store */
	uint64_t digest; /* of tables and place; 0: not known, or served */
	uint64_t written_ms; /* the time of the last write, since 1970 */
	uint64_t applied_index; /* its log must begin after this */
	uint64_t instance_id; /* of the data directory; 0: it has none */
	bool is_shard;
};

/* The store's position, as reported by the applier. */
struct store_position {
	uint64_t applied_index;
	uint64_t clock_ms;
	bool is_shard;
};

/* Looks at the files; digest and place come with own_data_note(). */
enum status own_data_read(
    const char *directory, struct own_data *out, struct error *err) MUST_CHECK;

void own_data_note(struct own_data *data, const struct store_position *place);

/* Whether a cluster was founded with the data that have this digest. */
bool
own_data_founded(uint64_t digest, const uint8_t cluster_id[CLUSTER_ID_BYTES]);

/*
 * Makes the id of a cluster that is founded with them say so. The cluster of a
 * shard also keeps the node's instance id, which its slot table names.
 */
void own_data_mark(
    const struct own_data *data, uint8_t cluster_id[CLUSTER_ID_BYTES]);

/* "2026-12-20 18:04 UTC" */
void own_data_print_time(uint64_t written_ms, struct buffer *out);

#endif
