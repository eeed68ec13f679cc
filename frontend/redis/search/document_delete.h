/*
 * document_delete - deletes the documents of an index, for FT.DROPINDEX DD.
 *
 * The indexer lists them page by page, and each is deleted under its sequence.
 * A document that is written after the start stays, so the deletion ends
 * however fast other clients write.
 *
 * Failure    CONFLICT if the index is dropped or altered meanwhile. After any
 *            failure, some documents may be deleted.
 * Ownership  Close it after on_done(), or after the write client was closed.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_SEARCH_DOCUMENT_DELETE_H
#define FRONTEND_REDIS_SEARCH_DOCUMENT_DELETE_H

#include "frontend/redis/search/indexer_link.h"

struct document_delete;
struct write_result;

struct document_delete_options {
	struct indexer_link *link;
	struct session *session;
	uint8_t database;
	struct slice index; /* its name; borrowed until the close */
	uint64_t definition_hash;
	/* `failure` is NULL on success. It may close the deletion. */
	void (*on_done)(void *context, uint64_t deleted_count,
	    const struct write_result *failure);
	void *context;
};

/* The front's reader must show all acknowledged writes. */
struct document_delete *
document_delete_start(const struct document_delete_options *options);

/* Accepts NULL. */
void document_delete_close(struct document_delete *deletion);

#endif
