#include "kvctl/migrate/loader/import_documents.h"

#include <inttypes.h>
#include <stdio.h>

#include "kvctl/cli/arguments.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/progress.h"
#include "kvctl/migrate/stream/edited_documents.h"

#define AMBIGUOUS \
	"the ambiguous edits of %" PRIu64 " keys were applied as Redis 8 does"

static void
name_document(
    void *context, unsigned database, struct slice key, enum edit_state state)
{
	static const char *const reasons[] = {
	    [EDIT_DEADLINE] = "has an ambiguous deadline after a JSON edit",
	    [EDIT_AMBIGUOUS] = "has an ambiguous JSON edit",
	    [EDIT_MISSING] = "lacks a JSON edit",
	};
	struct doubtful_documents *sum = context;

	if (state == EDIT_REPLAYED)
		return;
	sum->count++;
	sum->incomplete += state == EDIT_MISSING;
	progress_clear();
	fputs("kvctl: key ", stderr);
	output_escaped_to(stderr, key);
	fprintf(stderr, " of database %u %s\n", database, reasons[state]);
}

enum status
import_documents_name(struct edited_documents *edited,
    struct doubtful_documents *sum, struct error *err)
{
	return edited_documents_visit_all(
	    edited, &(struct edit_visitor){name_document, sum}, err);
}

bool
import_documents_are_accepted(const struct kvctl *kvctl)
{
	return command_names_have(
	    kvctl->arguments->options[OPTION_SKIP], slice_of_string("JSON"));
}

enum exit_code
import_documents_report(
    const struct kvctl *kvctl, const struct doubtful_documents *sum)
{
	uint64_t ambiguous = sum->count - sum->incomplete;

	if (ambiguous > 0 &&
	    (sum->is_of_redis_8 || import_documents_are_accepted(kvctl)))
		kvctl_note(AMBIGUOUS, ambiguous);
	else if (ambiguous > 0)
		kvctl_shortfall(AMBIGUOUS
		    ". If the source was Redis Stack or Valkey, check those "
		    "keys, or import an RDB file; --skip JSON accepts them",
		    ambiguous);
	if (sum->incomplete == 0)
		return EXIT_DONE;
	return kvctl_say(
	    import_documents_are_accepted(kvctl) ? EXIT_DONE : EXIT_REFUSED,
	    "%" PRIu64 " documents lack an edit; the rest is imported",
	    sum->incomplete);
}
