/*
 * export_source - reads a node's function libraries and keys for an export.
 *
 * The node sends them from one snapshot. If that is lost with the connection,
 * an export to a file starts over.
 *
 * Shards are read one after the other, each from its own snapshot. Shard 1 is
 * last, because it has the other databases, and databases must ascend.
 */
#ifndef KVCTL_MIGRATE_EXPORT_EXPORT_SOURCE_H
#define KVCTL_MIGRATE_EXPORT_EXPORT_SOURCE_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

struct export_writer;
struct kvctl;
struct shard_selection;

struct export_source {
	const struct kvctl *kvctl; /* logged in */
	const struct shard_selection *shards; /* of `kvctl` */
	struct export_writer *writer;
	unsigned database; /* the first one */
	struct buffer resume_key; /* its first key; empty: that of the range */
	/* Filled in. */
	unsigned forbidden_count; /* databases that this user cannot read */
	struct error forbidden;
};

/* Passes everything to the writer, but does not finish it. */
enum status
export_source_read(struct export_source *source, struct error *err) MUST_CHECK;

#endif
