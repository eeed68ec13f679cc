/* kvctl backup verify and restore, and their aliases under kvctl shard. */
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/os/clock.h"
#include "common/os/owner.h"
#include "common/os/sleep.h"
#include "kvctl/backup/restore/backup_tar.h"
#include "kvctl/backup/restore/history.h"
#include "kvctl/backup/restore/offer_text.h"
#include "kvctl/backup/restore/restore_shards.h"
#include "kvctl/backup/restore/survey_read.h"
#include "kvctl/backup/s3/s3_client.h"
#include "kvctl/shard/slot_text.h"
#include "storaged/archive/archive_folder.h"
#include "storaged/archive/timeline.h"

/* An upload that is due later than this is not waited for. */
#define WAIT_MS_MAX (UINT64_C(2) * 60 * 1000)
#define POLL_MS_MIN 250
#define POLL_MS_MAX 2000

struct run {
	const struct kvctl *kvctl;
	const char *target; /* NULL: verify */
	struct survey_options options;
	struct restore_request request;
	struct survey survey;
	struct restore_plan plan;
	struct restore_act act;
	struct restore_target open; /* early, to unpack a tar file into it */
	struct backup_tar tar;
};

static enum exit_code
parse_choices(struct run *run)
{
	const struct kvctl *kvctl = run->kvctl;
	const char *const *options = kvctl->arguments->options;
	struct restore_request *request = &run->request;

	request->histories = options[OPTION_HISTORY];
	if (options[OPTION_SHARD] != NULL &&
	    !slot_text_parse_shard(
		slice_of_string(options[OPTION_SHARD]), &request->shard))
		return kvctl_misuse(
		    kvctl, "--shard takes the number of a shard");
	if (request->histories != NULL && request->histories[0] == '\0')
		return kvctl_misuse(
		    kvctl, "--history takes an id from kvctl backup list");
	if (!slot_text_parse_shards(options[OPTION_WITHOUT], &request->without))
		return kvctl_say(EXIT_REFUSED,
		    "--without takes numbers of shards, such as 3 or 3,4");
	return EXIT_DONE;
}

/* --archive names a local archive, one of its timelines, or a bucket's. */
static enum status
parse_archive(struct run *run, struct error *err)
{
	const struct kvctl *kvctl = run->kvctl;
	const char *archive = kvctl->arguments->options[OPTION_ARCHIVE];
	const char *slash = archive != NULL ? strrchr(archive, '/') : NULL;
	const char *last = slash != NULL ? slash + 1 : archive;

	if (archive != NULL && strlen(archive) > ARCHIVE_PATH_BYTES_MAX)
		return error_set(
		    err, STATUS_INVALID, "the path of --archive is too long");
	if (archive != NULL && backup_is_name(last))
		run->request.timeline = last;
	if (archive != NULL &&
	    (path_exists(archive) || run->request.timeline == NULL))
		run->options.archive = archive;
	if (!arguments_has(kvctl->arguments, OPTION_DATA_DIR))
		return STATUS_OK;
	if (s3_is_url(kvctl->words[0]) && run->options.archive == NULL)
		return error_set(err, STATUS_INVALID,
		    "--data-dir completes only the node's local archive; name "
		    "that with --archive, or omit --data-dir");
	return archive_complete(kvctl->data_dir, err);
}

/* "10m ago" must not move while the archive is read. */
static enum status
parse_values(struct run *run, struct error *err)
{
	const struct arguments *arguments = run->kvctl->arguments;
	const char *until = arguments->options[OPTION_UNTIL];
	struct restore_request *request = &run->request;
	uint64_t now_ms = clock_wall_ms(&clock_system);

	if (arguments_number(arguments, OPTION_RATE, &run->act.bytes_per_s,
		err) != STATUS_OK ||
	    backup_folder_check_path(run->kvctl->words[0], err) != STATUS_OK ||
	    (run->target != NULL &&
		backup_folder_check_path(run->target, err) != STATUS_OK))
		return err->code;
	request->has_moment = true;
	request->until_ms = now_ms;
	if (until != NULL &&
	    time_text_parse(until, now_ms, &request->until_ms, err) !=
		STATUS_OK)
		return err->code;
	request->is_now = request->until_ms == now_ms;
	request->is_default = until == NULL;
	return parse_archive(run, err);
}

/* The unpacked tables get the owner of the target, and are linked into it. */
static enum status
unpack_tar(struct run *run, struct error *err)
{
	if (run->target != NULL &&
	    (restore_target_open(&run->open, err) != STATUS_OK ||
		owner_give(run->target, NULL, err) != STATUS_OK ||
		restore_target_sweep(run->target, NULL, NULL, err) !=
		    STATUS_OK))
		return err->code;
	if (backup_tar_unpack(run->kvctl->words[0], run->target,
		(struct pace){.bytes_per_s = run->act.bytes_per_s}, &run->tar,
		err) != STATUS_OK)
		return err->code;
	run->act.is_unpacked = true;
	run->options.url = run->tar.root;
	return STATUS_OK;
}

static bool
is_worth_waiting(const struct run *run)
{
	return run->request.until_ms <= run->survey.now_ms &&
	    run->plan.due_ms > run->survey.now_ms &&
	    run->plan.due_ms < run->survey.now_ms + WAIT_MS_MAX &&
	    !run->act.is_unpacked;
}

/* Waits while an archive may still reach the moment. */
static enum status
make_plan(struct run *run, struct error *err)
{
	uint64_t poll_ms = POLL_MS_MIN;
	enum status status =
	    restore_plan_make(&run->survey, &run->request, &run->plan, err);

	if (status == STATUS_OK &&
	    arguments_has(run->kvctl->arguments, OPTION_DATA_DIR))
		run->plan.last_ms = run->plan.due_ms = 0;
	if (is_worth_waiting(run))
		kvctl_note("waiting up to %u s for the archive to reach that "
			   "time",
		    (unsigned)((run->plan.due_ms - run->survey.now_ms) / 1000 +
			1));
	while (is_worth_waiting(run)) {
		sleep_ms(poll_ms);
		poll_ms = u64_min(2 * poll_ms, POLL_MS_MAX);
		if (kvctl_is_interrupted())
			return error_set(err, STATUS_SHUTDOWN, "interrupted");
		if (survey_refresh(&run->survey, err) != STATUS_OK)
			return err->code;
		restore_plan_deinit(&run->plan);
		status = restore_plan_make(
		    &run->survey, &run->request, &run->plan, err);
	}
	return status;
}

static void
print_notes(const struct run *run)
{
	char moment[TIME_TEXT_BYTES];

	/* A time without a zone is easily meant otherwise. */
	if (run->plan.has_moment && run->plan.until_ms != UINT64_MAX &&
	    !run->request.is_default) {
		time_text_format(run->plan.until_ms, moment);
		kvctl_note("--until means %s", moment);
	}
	kvctl_say_notes(buffer_slice(&run->plan.notes));
	if (run->survey.has_unread_shards)
		kvctl_note(
		    "%s also has the backups of shards; see kvctl backup "
		    "list",
		    run->survey.url);
}

static void
print_offers(struct run *run)
{
	struct offer_text text = {.file = stderr,
	    .prefix = "kvctl: ",
	    .verb = run->target != NULL ? "restore" : "verify",
	    .source = run->act.is_unpacked || run->survey.is_of_one_store
		? run->kvctl->words[0]
		: NULL,
	    .target = run->target,
	    .arguments = run->kvctl->arguments};
	const struct restore_offers offers = {.survey = &run->survey,
	    .request = run->request,
	    .keeps_url = run->act.is_unpacked,
	    .on_offer = offer_text_print,
	    .context = &text};

	restore_offers_make(
	    &offers, run->plan.rivals.count > 0 ? &run->plan.rivals : NULL);
}

/* Returns true if --until would mean another moment on the next host. */
static bool
has_moving_time(const struct run *run)
{
	struct error ignored;
	uint64_t later_ms;

	if (run->request.is_now)
		return run->plan.has_moment;
	return run->plan.has_moment &&
	    time_text_parse(run->kvctl->arguments->options[OPTION_UNTIL],
		run->survey.now_ms + 1000, &later_ms, &ignored) == STATUS_OK &&
	    later_ms != run->plan.until_ms;
}

/* Sets *out to the only source that is used, or to NULL for all shards. */
static enum status
select_source(
    const struct run *run, const struct restore_source **out, struct error *err)
{
	const struct restore_plan *plan = &run->plan;
	unsigned only = run->request.shard;
	char moment[TIME_TEXT_BYTES];

	*out = plan->is_deployment ? NULL : plan->sources;
	if (only == 0 ||
	    (!plan->is_deployment &&
		history_shard(plan->sources->branch) == only))
		return STATUS_OK;
	if (plan->is_deployment && run->target != NULL && has_moving_time(run))
		return error_set(err, STATUS_INVALID,
		    "all hosts must restore the same moment; use --until %s on "
		    "each",
		    restore_act_moment(plan, moment));
	for (size_t i = 0; i < plan->count; i++) {
		*out = &plan->sources[i];
		if (plan->sources[i].shard == only)
			return STATUS_OK;
	}
	return error_set(
	    err, STATUS_NOT_FOUND, "the backup has no shard %u", only);
}

static void
remove_tar(struct run *run)
{
	if (run->tar.directory[0] != '\0')
		backup_tar_remove(&run->tar);
	run->tar.directory[0] = '\0';
}

static enum exit_code
restore_one(struct run *run, const struct restore_source *source)
{
	enum status status;
	struct error err;

	if (run->open.mark == NULL &&
	    restore_target_open(&run->open, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	status = restore_act_fill(&run->act, source, run->target, &err);
	remove_tar(run);
	return restore_act_finish(
	    run->kvctl, &run->open, status != STATUS_OK ? &err : NULL);
}

static enum exit_code
restore_all(struct run *run)
{
	struct error err;

	/* The target has only held the tar file, and will be no store. */
	if (run->open.mark != NULL &&
	    restore_target_finish(&run->open, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	return restore_shards_restore(&run->act, run->target);
}

static enum exit_code
carry_out(struct run *run)
{
	const struct restore_source *source;
	enum exit_code code;
	struct error err;

	if (select_source(run, &source, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	if (run->target != NULL)
		code = source != NULL ? restore_one(run, source)
				      : restore_all(run);
	else
		code = source != NULL ? restore_act_verify(&run->act, source)
				      : restore_shards_verify(&run->act);
	if (code == EXIT_DONE && run->plan.is_deployment)
		restore_shards_report(
		    &run->act, run->request.shard, run->target != NULL);
	return code;
}

/* For verify, a damaged tar file, index or record of a set is a finding. */
static enum exit_code
refuse(const struct run *run, const struct error *err)
{
	return run->target == NULL && err->code == STATUS_CORRUPT
	    ? kvctl_say(EXIT_DAMAGED, "%s", err->text)
	    : kvctl_refuse(err);
}

/* The tar file of kvctl backup create is one backup. */
static bool
names_backup(const struct run *run)
{
	const struct survey *survey = &run->survey;

	return survey->name[0] != '\0' ||
	    (survey->place_count == 1 && survey->places[0]->is_store) ||
	    (run->act.is_unpacked && survey->set_count == 0 &&
		survey->place_count == 1 &&
		survey->places[0]->backup_count == 1 &&
		survey->places[0]->archive_problem.code == STATUS_NOT_FOUND);
}

/* Without --until, a named backup is used alone. */
static enum exit_code
settle_default(struct run *run)
{
	static const enum option of_archives[] = {
	    OPTION_ARCHIVE, OPTION_DATA_DIR, OPTION_WITHOUT, OPTION_COUNT};
	struct restore_request *request = &run->request;

	if (!request->is_default)
		return EXIT_DONE;
	if (names_backup(run)) {
		request->has_moment = request->is_now = request->is_default =
		    false;
		if (arguments_has(run->kvctl->arguments, OPTION_HISTORY))
			return kvctl_misuse(run->kvctl,
			    "--history requires --until if a backup is named");
		return kvctl_exclude(run->kvctl, of_archives,
		    "requires --until if a backup is named");
	}
	/* Each of these asks for an archive, so a backup alone will not do. */
	for (size_t i = 0; of_archives[i] != OPTION_COUNT; i++)
		request->is_default &=
		    !arguments_has(run->kvctl->arguments, of_archives[i]);
	run->act.is_default = request->is_default;
	return EXIT_DONE;
}

static enum exit_code
plan_and_act(struct run *run)
{
	const char *source = run->kvctl->words[0];
	enum exit_code code;
	enum status status;
	struct error err;

	if (!s3_is_url(source) && backup_tar_is(source) &&
	    unpack_tar(run, &err) != STATUS_OK)
		return refuse(run, &err);
	if (survey_read(&run->options, &run->survey, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	run->request.url = run->survey.url;
	run->request.name =
	    run->survey.name[0] != '\0' ? run->survey.name : NULL;
	code = settle_default(run);
	if (code != EXIT_DONE)
		return code;
	status = make_plan(run, &err);
	print_notes(run);
	if (status == STATUS_OK)
		return carry_out(run);
	code = run->plan.set != NULL || run->request.is_default
	    ? refuse(run, &err)
	    : kvctl_refuse(&err);
	if (run->plan.needs_choice)
		print_offers(run);
	else
		restore_act_advise(&run->act);
	return code;
}

static enum exit_code
run_verb(const struct kvctl *kvctl, const char *target, bool prefers_shards)
{
	struct run run = {.kvctl = kvctl,
	    .target = target,
	    .options = {.url = kvctl->words[0],
		.depth = prefers_shards ? SURVEY_SHARDS : SURVEY_NEAREST,
		.timeout_ms = kvctl->timeout_ms},
	    .request.prefers_shards = prefers_shards,
	    .act = {.kvctl = kvctl, .survey = &run.survey, .plan = &run.plan},
	    .open.path = target};
	enum exit_code code = parse_choices(&run);
	struct error err;

	if (code != EXIT_DONE)
		return code;
	if (parse_values(&run, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	run.options.needs_archive = !run.request.is_default;
	/* Nothing must stay in the temporary directory. */
	if (target == NULL && !run.request.is_default)
		kvctl_catch_signals();
	code = plan_and_act(&run);
	remove_tar(&run);
	if (run.open.mark != NULL)
		(void)restore_target_abandon(&run.open);
	restore_plan_deinit(&run.plan);
	survey_close(&run.survey);
	return code;
}

enum exit_code
kvctl_backup_verify(const struct kvctl *kvctl)
{
	return run_verb(kvctl, NULL, false);
}

enum exit_code
kvctl_backup_restore(const struct kvctl *kvctl)
{
	return run_verb(kvctl, kvctl->words[1], false);
}

enum exit_code
kvctl_shard_verify(const struct kvctl *kvctl)
{
	return run_verb(kvctl, NULL, true);
}

enum exit_code
kvctl_shard_restore(const struct kvctl *kvctl)
{
	return run_verb(kvctl, kvctl->words[1], true);
}
