/*
 * edited_documents - the record of the JSON documents that may differ from the
 * source's, because the stream has edited them.
 *
 * The record is a hash in each database of each target. It changes in the same
 * transaction as the data and the mark (edit_commands.h), so it survives a
 * restart, and FLUSHDB clears it. This module lists it, and keeps a Bloom
 * filter of fixed size, so that commands on other keys need no script.
 *
 * Ownership  The targets are borrowed.
 */
#ifndef KVCTL_MIGRATE_STREAM_EDITED_DOCUMENTS_H
#define KVCTL_MIGRATE_STREAM_EDITED_DOCUMENTS_H

#include "kvctl/migrate/target/edit_script.h"
#include "kvctl/migrate/target/target_set.h"

struct edited_documents;

/* Receives a key, with the node's database. It must not use the node's link. */
struct edit_visitor {
	void (*visit)(void *context, unsigned database, struct slice key,
	    enum edit_state state);
	void *context;
};

/* Reads what earlier runs have recorded. Close *out after a failure too. */
enum status edited_documents_open(struct target_set *targets,
    struct edited_documents **out, struct error *err) MUST_CHECK;

/* NULL is allowed. */
void edited_documents_close(struct edited_documents *edited);

/* Returns an upper bound of the number of recorded keys. */
uint64_t edited_documents_count(const struct edited_documents *edited);

/* Call for each queued command that may record a key. */
void edited_documents_expect(
    struct edited_documents *edited, unsigned database, struct slice key);

/* Returns false if the key is certainly not recorded. */
bool edited_documents_may_have(
    const struct edited_documents *edited, unsigned database, struct slice key);

/* -- These need all queued commands to be committed. -- */

enum status
edited_documents_have(struct edited_documents *edited, unsigned database,
    struct slice key, bool *out, struct error *err) MUST_CHECK;

/*
 * Visits the next page, whose keys are of one database. *is_last ends a pass
 * over the record; the next call begins another.
 */
enum status edited_documents_visit_page(struct edited_documents *edited,
    const struct edit_visitor *visitor, bool *is_last,
    struct error *err) MUST_CHECK;

/* Abandons the current pass, and makes a whole one. `visitor` may be NULL. */
enum status edited_documents_visit_all(struct edited_documents *edited,
    const struct edit_visitor *visitor, struct error *err) MUST_CHECK;

/* Deletes the record from the node. */
enum status edited_documents_discard(
    struct edited_documents *edited, struct error *err) MUST_CHECK;

#endif
