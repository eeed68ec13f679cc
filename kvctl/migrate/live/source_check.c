#include "kvctl/migrate/live/source_check.h"

#include "kvctl/cli/kvctl.h"
#include "kvctl/migrate/stream/document_reader.h"
#include "common/client/redis/redis_address.h"
#include "common/client/redis/redis_reply.h"
#include "kvctl/migrate/source/redis_source.h"

/* A full cache may give up this share of maxmemory to the backlog. */
#define EVICTED_PERCENT_MAX 1

/*
 * A source allocates its replication backlog for its first replica, and counts
 * that memory towards maxmemory.
 */
static enum status
check_memory(const struct source_facts *facts, struct error *err)
{
	double backlog_mb = (double)facts->backlog_bytes / 1e6;

	if (facts->has_backlog || facts->used_bytes_max == 0 ||
	    facts->used_bytes + facts->backlog_bytes <= facts->used_bytes_max)
		return STATUS_OK;
	if (facts->evicts &&
	    facts->backlog_bytes <=
		facts->used_bytes_max / 100 * EVICTED_PERCENT_MAX) {
		kvctl_warn("the source is at its maxmemory, and will evict "
			   "up to %.1f MB of keys for its replication backlog",
		    backlog_mb);
		return STATUS_OK;
	}
	return error_set(err, STATUS_INVALID,
	    "the source uses %.1f MB of its maxmemory of %.1f MB, and would %s "
	    "for a replication backlog of %.1f MB; raise maxmemory, lower "
	    "repl-backlog-size, or use --scan",
	    (double)facts->used_bytes / 1e6,
	    (double)facts->used_bytes_max / 1e6,
	    facts->evicts ? "evict keys" : "refuse writes", backlog_mb);
}

enum status
source_check_replication(
    struct redis_source *source, struct source_facts *out, struct error *err)
{
	if (redis_source_survey(source, out, err) != STATUS_OK ||
	    check_memory(out, err) != STATUS_OK)
		return err->code;
	if (out->needs_replicas)
		kvctl_warn(
		    "the source counts this import as a replica for "
		    "min-replicas-to-write, so it accepts writes with one real "
		    "replica fewer than that setting asks for");
	return STATUS_OK;
}

enum status
source_check_cutover(struct redis_source *source,
    const struct source_facts *facts, bool pauses, struct error *err)
{
	const char *endpoint = source->address->endpoint;
	bool has_sentinel;

	if (facts->replication.is_replica)
		return error_set(err, STATUS_INVALID,
		    "%s is a replica; clients write to its master, so --switch "
		    "needs the master's address",
		    endpoint);
	if (facts->replication.id[0] == '\0')
		return error_set(err, STATUS_INVALID,
		    "%s does not report its replication id and offset in INFO, "
		    "which --switch needs",
		    endpoint);
	if (!pauses)
		return STATUS_OK;
	if (redis_source_has_sentinel(source, &has_sentinel, err) != STATUS_OK)
		return err->code;
	if (has_sentinel)
		return error_set(err, STATUS_INVALID,
		    "Sentinel monitors %s, and would fail over while writes "
		    "are paused for the cutover; use the URL "
		    "redis+sentinel://HOST:PORT/NAME, or first run SENTINEL "
		    "REMOVE with this master's name on every Sentinel",
		    endpoint);
	return STATUS_OK;
}

/* A source without the JSON module replies with another error. */
static enum status
check_document_reads(struct redis_source *source, struct error *err)
{
	if (redis_source_call(source, err, "JSON.GET kvctl:check") !=
		STATUS_OK &&
	    source->reply == NULL)
		return err->code;
	if (slice_starts_with(source->reply->text, slice_of_string("NOPERM")))
		kvctl_note(
		    "%s refuses JSON.GET; if clients edit documents, the "
		    "import needs " DOCUMENT_READER_RIGHTS,
		    source->address->endpoint);
	return STATUS_OK;
}

enum status
source_check_later_steps(struct redis_source *source,
    const struct source_facts *facts, struct error *err)
{
	static const struct {
		const char *probe;
		const char *note;
	} rights[] = {
	    {"CLIENT PAUSE invalid",
		"CLIENT PAUSE, so --switch will refuse writes instead of "
		"pausing them"},
	    {"CONFIG SET min-slaves-to-write invalid",
		"CONFIG SET, so --switch can only pause writes for an hour"},
	    {"SCAN invalid", "SCAN, which --compare needs"},
	    {"SELECT invalid", "SELECT, which --compare needs"},
	    {"EXEC", "EXEC, which --compare needs"},
	};
	bool is_allowed;

	if (source_check_cutover(source, facts,
		source->address->lookup != REDIS_SENTINEL, err) != STATUS_OK) {
		if (err->code != STATUS_INVALID)
			return err->code;
		kvctl_note("%s", err->text);
	}
	for (size_t i = 0; i < sizeof(rights) / sizeof(rights[0]); i++) {
		if (redis_source_allows(
			source, rights[i].probe, &is_allowed, err) != STATUS_OK)
			return err->code;
		if (!is_allowed)
			kvctl_note("%s refuses %s", source->address->endpoint,
			    rights[i].note);
	}
	return check_document_reads(source, err);
}
