/*
 * s3_client - a blocking client for the objects under s3://BUCKET/PREFIX.
 *
 * Keys are relative to PREFIX. The endpoint, region and credentials come from
 * the environment (s3_settings.h), and credentials are renewed. Timeouts,
 * lost connections, 429 and 5xx are retried with backoff, AWS_MAX_ATTEMPTS
 * times in all. Without that variable, throttling is retried for two minutes,
 * and so is an outage of a server that has answered before. A download
 * continues where it was cut off, and its progress resets the attempts.
 *
 * With a key (s3_encryption.h), objects are encrypted and decrypted on the way.
 * All sizes are those of the content, except in listings (s3_content.h).
 *
 * Failure  NOT_FOUND: the object does not exist. UNAVAILABLE or TIMEOUT: all
 *          attempts failed, and a PUT or DELETE may have been applied. INVALID:
 *          a wrong key, bucket, region or clock, or another refusal. SHUTDOWN:
 *          the observer cancelled the request. CONFLICT: see s3_put() and
 *          s3_delete(). VERSION: the object needs a key that the client lacks,
 *          or is unencrypted although the client has a key. No message contains
 *          a secret.
 * Threads  A client belongs to one thread. s3_parallel() starts threads, and
 *          joins them before it returns.
 */
#ifndef KVCTL_BACKUP_S3_S3_CLIENT_H
#define KVCTL_BACKUP_S3_S3_CLIENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "kvctl/backup/s3/s3_listing.h"
#include "kvctl/backup/s3/s3_observer.h"
#include "kvctl/backup/s3/s3_payload.h"

#define S3_CONNECTIONS 4
/* The longest key that the functions accept, with its NUL. */
#define S3_KEY_BYTES_MAX 256

struct s3_client;

/* Returns true if the text starts with "s3:", and so may be a mistyped URL. */
bool s3_is_url(const char *text);

/*
 * Checks the URL and the environment, but neither connects nor reads
 * credentials. An attempt fails
 * when no byte has moved for `timeout_ms`.
 */
enum status s3_client_open(const char *url, uint64_t timeout_ms,
    struct s3_client **out, struct error *err) MUST_CHECK;

/*
 * Opens a bucket or a prefix that was downloaded to a directory
 * (s3_directory.h). Reads only the settings of encryption. As with a prefix, a
 * directory that does not exist has no objects. s3_put() and s3_delete() fail
 * with STATUS_INVALID.
 */
enum status s3_client_open_directory(
    const char *path, struct s3_client **out, struct error *err) MUST_CHECK;

bool s3_client_is_directory(const struct s3_client *client);

/* Accepts NULL. */
void s3_client_close(struct s3_client *client);

/* Returns "s3://BUCKET/PREFIX" or the directory, without a final slash. */
const char *s3_client_url(const struct s3_client *client);

/*
 * Compares what two clients for one URL have read from files, which may change
 * while a process runs: the encryption keys, the endpoint and the region.
 */
bool s3_client_has_same_settings(
    const struct s3_client *one, const struct s3_client *other);

/* Gives up after about 10 s of an outage, for a caller that retries itself. */
void s3_client_limit_retries(struct s3_client *client);

/* Installs an observer, and returns the previous one. */
struct s3_observer
s3_client_observe(struct s3_client *client, struct s3_observer observer);

/*
 * CONFLICT: the key holds other bytes, and the server refuses to replace them.
 * If it refuses, and the key holds exactly these bytes with the requested
 * server-side encryption, the call succeeds.
 */
enum status s3_put(struct s3_client *client, const char *key,
    const struct s3_payload *payload, struct error *err) MUST_CHECK;

/* Replaces the content of `out`. CORRUPT: the object exceeds `size_max`. */
enum status s3_get(struct s3_client *client, const char *key, size_t size_max,
    struct buffer *out, struct error *err) MUST_CHECK;

/*
 * Asks the server whether an object has the encryption of KVCTL_BACKUP_SSE; a
 * missing object does not. An upload calls this before it reuses an object,
 * because a PUT that was not confirmed leaves its object. Sets *is_confirmed
 * without a request if the setting asks for nothing that a server confirms.
 * `size` is that of the object or of its content.
 */
enum status s3_confirm_sse(struct s3_client *client, const char *key,
    uint64_t size, bool *is_confirmed, struct error *err) MUST_CHECK;

struct s3_download {
	struct file *file;
	uint64_t offset; /* of the object's first byte in the file */
	uint64_t size; /* of the object */
	uint64_t present_bytes; /* how many of them the file has already */
};

/*
 * Writes the bytes of the object that the file lacks, without a sync. The
 * caller checks the result's hash, because the object may have been replaced.
 * CORRUPT: the object does not have exactly `size` bytes.
 */
enum status s3_get_rest(struct s3_client *client, const char *key,
    const struct s3_download *download, struct error *err) MUST_CHECK;

/*
 * An object that does not exist counts as deleted. CONFLICT: a lock or a policy
 * forbids the deletion.
 */
enum status s3_delete(
    struct s3_client *client, const char *key, struct error *err) MUST_CHECK;

enum s3_depth {
	S3_RECURSIVE,
	S3_ONE_LEVEL, /* deeper keys appear as one "DIRECTORY/" */
};

/*
 * Lists all pages, sorted by key. `prefix` is "" or ends with "/". After a
 * failure `out` is empty.
 */
enum status s3_list(struct s3_client *client, const char *prefix,
    enum s3_depth depth, struct s3_listing *out, struct error *err) MUST_CHECK;

struct s3_list_range {
	enum s3_depth depth;
	const char
	    *after; /* only greater keys, without the prefix; NULL: all */
	size_t count_max; /* only the first ones; 0: all */
};

/* Like s3_list(), but requests only a part of the listing. */
enum status s3_list_range(struct s3_client *client, const char *prefix,
    const struct s3_list_range *range, struct s3_listing *out,
    struct error *err) MUST_CHECK;

/* Runs in any thread, and may use only the client that it is given. */
typedef enum status s3_job(
    void *context, struct s3_client *client, size_t index, struct error *err);

/*
 * Runs `job` for each index below `count`, on up to S3_CONNECTIONS connections.
 * The first failure cancels the other jobs, and is returned.
 */
enum status s3_parallel(struct s3_client *client, size_t count, s3_job *job,
    void *context, struct error *err) MUST_CHECK;

#endif
