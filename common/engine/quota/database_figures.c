#include "common/engine/quota/database_figures.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/codec/json_text.h"
#include "common/engine/quota/access_log.h"
#include "common/engine/quota/usage_page.h"

/* A cache that is a quarter below the disk's target evicts nothing for it. */
#define SHRUNK_MARGIN_DIVISOR 4

static struct database_figures
read_figures(const struct usage_page *page, const struct access_log *log,
    unsigned number)
{
	const struct usage_database *database = &page->databases[number];
	const struct usage_quota *quota = &page->quotas[database->quota];
	struct database_figures figures = {.database = number,
	    .is_measured = database->is_measured,
	    .bytes = database->bytes,
	    .keys = database->keys,
	    .hits = log->databases[number].hits,
	    .misses = log->databases[number].misses,
	    .evicted_keys = database->evicted_keys};

	if (database->is_limited) {
		figures.limit =
		    (struct size_limit){quota->limit_bytes, quota->policy};
		figures.is_shared = database->quota == SHARED_LIMIT;
		figures.is_full = quota->state == QUOTA_FULL;
		figures.target_bytes = quota->target_bytes;
		figures.is_shrunk =
		    figures.target_bytes < figures.limit.bytes &&
		    quota->bytes >= figures.target_bytes -
			    figures.target_bytes / SHRUNK_MARGIN_DIVISOR;
	}
	return figures;
}

size_t
database_figures_list(const struct usage_page *page,
    const struct access_log *log, struct database_figures out[SHARED_LIMIT])
{
	unsigned database_count = page->database_count;
	size_t count = 0;

	for (unsigned i = 0; i < database_count; i++) {
		struct database_figures figures = read_figures(page, log, i);

		if ((figures.keys | figures.hits | figures.misses |
			figures.evicted_keys) != 0 ||
		    page->databases[i].quota != SHARED_LIMIT)
			out[count++] = figures;
	}
	return count;
}

bool
database_figures_warning(const struct database_figures *list, size_t index,
    char out[DATABASE_WARNING_BYTES])
{
	const struct database_figures *figures = &list[index];
	char subject[sizeof("database 4294967295")] = MAXMEMORY_NAME;

	for (size_t i = 0; figures->is_shared && i < index; i++)
		if (list[i].is_shared)
			return false;
	if (!figures->is_shared)
		snprintf(
		    subject, sizeof(subject), "database %u", figures->database);
	if (figures->is_full)
		snprintf(out, DATABASE_WARNING_BYTES,
		    "%s is full at its limit of %" PRIu64
		    " bytes, so writes that add "
		    "data are refused: delete keys, or raise the limit",
		    subject, figures->limit.bytes);
	else if (figures->is_shrunk)
		snprintf(out, DATABASE_WARNING_BYTES,
		    "%s is shrunk to %" PRIu64 " of %" PRIu64
		    " bytes, because disk "
		    "space is low: free some space, or lower the limit",
		    subject, figures->target_bytes, figures->limit.bytes);
	return figures->is_full || figures->is_shrunk;
}

static void
append_one(
    struct buffer *out, const struct database_figures *list, size_t index)
{
	const struct database_figures *figures = &list[index];
	char warning[DATABASE_WARNING_BYTES];

	buffer_printf(out, "{\"database\":%u", figures->database);
	if (figures->is_measured) {
		json_member_number(out, "bytes", figures->bytes);
		json_member_number(out, "keys", figures->keys);
	}
	json_member_number(out, "limit_bytes", figures->limit.bytes);
	json_member_number(out, "target_bytes", figures->target_bytes);
	buffer_printf(out, ",\"is_shared\":%s,\"is_full\":%s,\"policy\":",
	    figures->is_shared ? "true" : "false",
	    figures->is_full ? "true" : "false");
	json_text_append(out, eviction_policy_name(figures->limit.policy));
	json_member_number(out, "hits", figures->hits);
	json_member_number(out, "misses", figures->misses);
	json_member_number(out, "evicted_keys", figures->evicted_keys);
	if (database_figures_warning(list, index, warning))
		json_member_text(out, "warning", warning);
	buffer_append_byte(out, '}');
}

void
database_figures_append_json(
    struct buffer *out, const struct database_figures *list, size_t count)
{
	buffer_append_byte(out, '[');
	for (size_t i = 0; i < count; i++) {
		if (i > 0)
			buffer_append_byte(out, ',');
		append_one(out, list, i);
	}
	buffer_append_byte(out, ']');
}
