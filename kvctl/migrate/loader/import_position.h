/*
 * import_position - FILE.position, from which an interrupted import resumes.
 *
 * Its first line has the progress, the file's size and time, and the encoding.
 * The second names the store, and the third the options. Releases before 0.6.0
 * wrote only the first, and those before 0.8.0 only two.
 */
#ifndef KVCTL_MIGRATE_LOADER_IMPORT_POSITION_H
#define KVCTL_MIGRATE_LOADER_IMPORT_POSITION_H

#include "common/base/buffer.h"
#include "common/client/node_identity.h"
#include "common/os/path.h"

#define IMPORT_ENCODING_BYTES_MAX 48
#define IMPORT_REQUEST_BYTES_MAX 512

struct import_options;

struct import_position {
	char path[PATH_BYTES_MAX]; /* "": too long for one */
	uint64_t done; /* entries from the beginning on */
	uint64_t started_ms; /* from when times to live count */
	/* The file, as it was then. Its size is 0 if it cannot be resumed. */
	uint64_t size_bytes;
	uint64_t time_ns;
	struct node_identity store;
	char encoding[IMPORT_ENCODING_BYTES_MAX]; /* of --encoding, or "" */
	char request[IMPORT_REQUEST_BYTES_MAX]; /* see import_request_text() */
};

/*
 * Lists the options that decide what an import writes, each with a hash of its
 * value, as " --db=3f0c..." does.
 */
void import_request_text(
    const struct import_options *options, char out[IMPORT_REQUEST_BYTES_MAX]);

/* Returns INVALID, and names an option, if two such lists differ. */
enum status import_request_compare(
    const char *earlier, const char *request, struct error *err) MUST_CHECK;

/* Sets the position before the first entry. */
void import_position_init(
    struct import_position *position, const struct import_options *options);

/*
 * Moves on to the stored position, if there is one. Returns INVALID if that is
 * of another file or another request.
 */
enum status import_position_load(struct import_position *position,
    const struct import_options *options, struct error *err) MUST_CHECK;

/*
 * The position lags by at most a second, and repeated writes give the same
 * result. Failing to store it is therefore not an error.
 */
void import_position_store(const struct import_position *position);

void import_position_remove(const struct import_position *position);

#endif
