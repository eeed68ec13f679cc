#include "kvctl/backup/restore/offer_text.h"

#include <string.h>

#include "kvctl/cli/amount_text.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/shell_word.h"
#include "kvctl/cli/time_text.h"
#include "kvctl/backup/restore/history.h"
#include "kvctl/backup/restore/survey_read.h"

/* Prints a space, and the word as a shell needs it. */
static void
print_word(FILE *file, const char *word)
{
	struct buffer text = {0};

	shell_word_append(&text, word);
	fprintf(
	    file, " %.*s", (int)buffer_size(&text), (const char *)text.data);
	buffer_deinit(&text);
}

static void
print_option(FILE *file, enum option option, const char *value)
{
	if (value == NULL)
		return;
	print_word(file, option_name(option));
	print_word(file, value);
}

static void
print_size(FILE *file, const struct branch *branch)
{
	const struct provenance *known =
	    branch->head.is_recorded ? &branch->head : &branch->inspected;
	char amount[AMOUNT_TEXT_BYTES];
	struct backup_size size;
	struct error ignored;

	if (known->is_recorded) {
		amount_text_count(known->key_count, amount);
		fprintf(file, "about %s keys", amount);
	} else if (branch->newest != NULL &&
	    survey_measure(branch->newest, &size, &ignored) == STATUS_OK) {
		amount_text_size(size.bytes, amount);
		fprintf(file, "%s in its last backup", amount);
	} else {
		fprintf(file, "size unknown");
	}
}

/* Prints nothing unless every shard has recorded its number of keys. */
static void
print_total(FILE *file, const struct restore_plan *plan)
{
	char amount[AMOUNT_TEXT_BYTES];
	uint64_t count = 0;

	for (size_t i = 0; i < plan->count; i++) {
		if (!plan->sources[i].branch->head.is_recorded)
			return;
		count += plan->sources[i].branch->head.key_count;
	}
	amount_text_count(count, amount);
	fprintf(file, " with about %s keys", amount);
}

static void
describe_branch(FILE *file, const struct restore_offer *offer)
{
	const struct branch *branch = offer->branch;
	uint64_t write_ms = offer->survey->probes->last_write_ms(branch);
	char time[TIME_TEXT_BYTES];
	char id[BRANCH_ID_BYTES];

	branch_id(branch, id);
	if (offer->plan->is_deployment && offer->failure == NULL) {
		fprintf(file, "%zu shards", offer->plan->count);
		print_total(file, offer->plan);
		fprintf(file, "%s; ",
		    offer->plan->knows_slots ? "" : ", slots unknown");
	}
	fprintf(file, "history %s", id);
	if (branch->shard != 0)
		fprintf(file, " of shard %u", branch->shard);
	fprintf(file, ", node ");
	output_escaped_to(file,
	    slice_of_string(
		branch->node[0] != '\0' ? branch->node : "unknown"));
	fprintf(file, ": ");
	print_size(file, branch);
	time_text_format(write_ms > 0 ? write_ms : branch->archived_ms, time);
	if (branch_has_archive(branch))
		fprintf(file, ", %s %s",
		    write_ms > 0 ? "last write" : "archived up to", time);
	fprintf(file, ", backup %s\n",
	    branch->newest != NULL ? branch->newest->entry.name : "none");
}

static void
print_moment(const struct offer_text *text, const struct restore_offer *offer)
{
	const struct restore_request *request = &offer->request;
	char time[TIME_TEXT_BYTES] = "now";

	/* With --shard, every host must restore the same moment. */
	if (!request->is_now ||
	    (offer->plan->is_deployment && request->shard != 0))
		time_text_format(offer->plan->until_ms, time);
	print_option(text->file, OPTION_UNTIL, time);
}

static void
print_command(const struct offer_text *text, const struct restore_offer *offer)
{
	const char *const *options = text->arguments->options;
	const struct restore_request *request = &offer->request;
	bool is_deployment = offer->plan->is_deployment;
	const char *source = text->source != NULL ? text->source : request->url;
	char url[PATH_BYTES_MAX];

	if (request->name != NULL && !path_ends_with(source, request->name)) {
		/* "-/NAME" would be taken for an option. */
		path_join(url, strcmp(source, "-") == 0 ? "/dev/stdin" : source,
		    request->name);
		source = url;
	}
	fprintf(text->file, "    kvctl %s %s",
	    is_deployment || request->prefers_shards ? "shard" : "backup",
	    text->verb);
	print_word(text->file, source);
	if (text->target != NULL)
		print_word(text->file, text->target);
	if (request->has_moment) {
		print_moment(text, offer);
		print_option(
		    text->file, OPTION_ARCHIVE, options[OPTION_ARCHIVE]);
		print_option(
		    text->file, OPTION_WITHOUT, options[OPTION_WITHOUT]);
		print_option(
		    text->file, OPTION_DATA_DIR, options[OPTION_DATA_DIR]);
	}
	print_option(text->file, OPTION_HISTORY, request->histories);
	if (is_deployment)
		print_option(text->file, OPTION_SHARD, options[OPTION_SHARD]);
	print_option(text->file, OPTION_RATE, options[OPTION_RATE]);
	fputc('\n', text->file);
}

void
offer_text_print(void *context, const struct restore_offer *offer)
{
	const struct offer_text *text = context;

	fputs(text->prefix, text->file);
	if (offer->branch != NULL)
		describe_branch(text->file, offer);
	else
		fprintf(text->file, "%zu shards; backup %s of all shards\n",
		    offer->plan->set->shard_count, offer->request.name);
	if (offer->failure != NULL)
		fprintf(text->file, "    cannot be restored: %s\n",
		    offer->failure->text);
	else
		print_command(text, offer);
}
