/*
 * import_documents - names the JSON documents that may differ from the
 * source's, when they cannot be read from it again.
 */
#ifndef KVCTL_MIGRATE_LOADER_IMPORT_DOCUMENTS_H
#define KVCTL_MIGRATE_LOADER_IMPORT_DOCUMENTS_H

#include <stdint.h>

#include "common/base/status.h"
#include "kvctl/cli/kvctl.h"

struct edited_documents;

struct doubtful_documents {
	uint64_t count;
	uint64_t incomplete; /* of those: an edit is missing */
	bool is_of_redis_8; /* so an ambiguous edit has the right result */
};

/* Prints a line for each such document, and adds them to *sum. */
enum status import_documents_name(struct edited_documents *edited,
    struct doubtful_documents *sum, struct error *err) MUST_CHECK;

/* Returns true if --skip JSON accepts such documents. */
bool import_documents_are_accepted(const struct kvctl *kvctl);

/*
 * Prints the sums. Unless they are accepted, missing edits return REFUSED, and
 * ambiguous ones are a shortfall.
 */
enum exit_code import_documents_report(
    const struct kvctl *kvctl, const struct doubtful_documents *sum);

#endif
