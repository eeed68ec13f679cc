/*
 * password_record - the configured password that this node used last, as salted
 * hashes in the data directory. supervisor/FORMAT.md has the bytes.
 *
 * No copy of a store has the file, so it distinguishes a changed setting from
 * a user that was changed in another way.
 *
 * Durability  A write is on disk when it returns. It overwrites one sector in
 *             place, which a sandboxed worker and a full disk allow.
 */
#ifndef COMMON_STORE_PASSWORD_RECORD_H
#define COMMON_STORE_PASSWORD_RECORD_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

/* `user` and `hashes` are empty if the node has had no password. */
struct password_record {
	bool is_restored; /* and has had no password since */
	struct buffer user;
	struct buffer hashes; /* stored forms, each by sized_append() */
};

/* `out` is empty. The record has at most a user's name and two hashes. */
void password_record_encode(
    const struct password_record *record, struct buffer *out);

/* Appends to `out`. Returns false if the bytes are not a record. */
bool password_record_decode(struct slice bytes, struct password_record *out);

/* Opens or creates the file. The caller closes *fd. */
enum status password_record_open(
    const char *data_directory, int *fd, struct error *err) MUST_CHECK;

/* Appends to `out`. Returns false if the file is empty or damaged. */
bool password_record_read(int fd, struct password_record *out);

enum status password_record_write(
    int fd, const struct password_record *record, struct error *err) MUST_CHECK;

/* Records that the node has had no password, unless there is a record. */
enum status password_record_note_none(
    const char *data_directory, bool is_restored, struct error *err) MUST_CHECK;

void password_record_deinit(struct password_record *record);

#endif
