/*
 * document_reader - reads edited JSON documents from the source, and holds each
 * until the replication stream has reached the time of the read.
 *
 * The reads are pipelined between two INFO commands, which give a range of
 * offsets. A result is the key's state at the end of that range, unless the
 * stream uses the key within it. Such a result is dropped, and the key stays in
 * the record (edited_documents.h). A MULTI would avoid that, but Redis refuses
 * one at its maxmemory, and a Redis Cluster one with several slots.
 *
 * Ownership  The address and the scope are borrowed.
 * Limits     The results take up to 8 MiB, plus one document.
 */
#ifndef KVCTL_MIGRATE_STREAM_DOCUMENT_READER_H
#define KVCTL_MIGRATE_STREAM_DOCUMENT_READER_H

#include "common/base/status.h"
#include "kvctl/migrate/target/edit_script.h"
#include "kvctl/migrate/target/node_command.h"

#define DOCUMENT_READER_RIGHTS "+json.get +type +pexpiretime +select ~*"

struct document_reader;
struct redis_address;

struct document_read {
	unsigned database; /* of the node, as in all functions here */
	struct slice key;
	bool exists;
	struct buffer text; /* empty for a key of another type */
	uint64_t deadline_ms; /* 0: none */
};

/* Redis before 7.0 lacks PEXPIRETIME. */
struct document_reader *
document_reader_create(const struct redis_address *address,
    const struct import_scope *scope, bool has_expiretime);

/* NULL is allowed. */
void document_reader_close(struct document_reader *reader);

/*
 * Sets the replication id of the stream's next bytes. A change empties the
 * queue, because a new master may have other writes at the same offsets.
 */
void document_reader_set_id(struct document_reader *reader, const char *id);

/* Reads this key as a trial, unless the reader has already tried a read. */
void document_reader_probe(
    struct document_reader *reader, unsigned database, struct slice key);

/* Returns the mode that follows from the outcome of the last read. */
enum edit_mode document_reader_mode(const struct document_reader *reader);

/* Queues a key. All keys of the queue must be of one database. */
void document_reader_add(
    struct document_reader *reader, unsigned database, struct slice key);

bool document_reader_is_empty(const struct document_reader *reader);

/*
 * Reads the next keys of the queue, unless earlier results are still held. Sets
 * *bytes to the size of those keys and documents. A failure empties the queue.
 */
enum status document_reader_read(struct document_reader *reader, size_t *bytes,
    struct error *err) MUST_CHECK;

/* Drops the results that a write of the stream may have outdated. */
void document_reader_see(struct document_reader *reader, unsigned database,
    const struct stream_command *command);

/*
 * Removes the next result that is due at this offset, or returns NULL. The
 * result is borrowed until the next call.
 */
const struct document_read *
document_reader_next(struct document_reader *reader, uint64_t position);

#endif
