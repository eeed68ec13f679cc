/*
 * shard_credentials - the password and the CA with which the sharder connects
 * to other shards.
 *
 * Their files are read for each connection, so a new one needs no reload.
 *
 * Failure  The last accepted content replaces a file that is refused
 *          (common/worker/accepted_files.h).
 * Threads  The watch is on the loop's thread; all else may be on any.
 */
#ifndef WORKERS_SHARDER_SHARD_CREDENTIALS_H
#define WORKERS_SHARDER_SHARD_CREDENTIALS_H

#include "common/base/buffer.h"
#include "common/tls/tls.h"

struct loop;
struct settings;
struct shard_credentials;

/*
 * Checks the files now and then every second, because connections may last for
 * months. The settings are borrowed.
 */
struct shard_credentials *
shard_credentials_watch(struct loop *loop, const struct settings *settings);

/* NULL is allowed. */
void shard_credentials_close(struct shard_credentials *credentials);

/* The result borrows from the settings and from `copy`, which must be empty. */
struct tls_files shard_credentials_find_tls(
    const struct settings *settings, struct buffer *copy);

#endif
