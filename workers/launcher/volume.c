#include "workers/launcher/volume.h"

#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>

#include "common/codec/hex.h"
#include "common/protocols/workers/save_state.h"
#include "common/log/log.h"
#include "common/protocols/rdb/redis_guard.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "workers/launcher/file_digest.h"
#include "workers/launcher/first_import.h"
#include "workers/launcher/loading_port.h"
#include "workers/launcher/process.h"
#include "workers/launcher/store_age.h"
#include "workers/launcher/store_check.h"
#include "workers/launcher/watchdog.h"
#include "supervisor/resources/data_directory.h"

#define CHOICE_BYTES 16

static const char *const source_words[] = {"rdb", "aof"};

struct volume {
	const struct translation *translation;
	const char *store;
	struct store_record *record;
	struct source sources[SOURCE_KINDS];
	enum source_kind preferred; /* by `appendonly` */
	bool is_imported; /* by this start */
	uint64_t damaged_store; /* the checksum of its id; or 0 */
};

/*
 * Formats a value of KVSTORE_IMPORT. It names the contents of the files, so a
 * variable that stays set does not decide a later conflict.
 */
static const char *
format_choice(
    const struct volume *volume, const char *word, char out[CHOICE_BYTES])
{
	snprintf(out, CHOICE_BYTES, "%s:%08" PRIx32, word,
	    (uint32_t)(volume->sources[SOURCE_RDB].digest +
		3 * volume->sources[SOURCE_AOF].digest +
		volume->damaged_store));
	return out;
}

static bool
is_chosen(const struct volume *volume, const char *word)
{
	char choice[CHOICE_BYTES];

	return strcmp(volume->translation->import_choice,
		   format_choice(volume, word, choice)) == 0;
}

/* Returns the source that KVSTORE_IMPORT names, or SOURCE_KINDS. */
static enum source_kind
find_chosen_source(const struct volume *volume)
{
	enum source_kind kind = SOURCE_RDB;

	while (kind < SOURCE_KINDS &&
	    (volume->sources[kind].path == NULL ||
		!is_chosen(volume, source_words[kind])))
		kind++;
	return kind;
}

/* Appends the way to import each offered source, the preferred one first. */
static void
describe_imports(const struct volume *volume,
    const bool is_offered[SOURCE_KINDS], struct buffer *out)
{
	char choice[CHOICE_BYTES];

	for (size_t i = 0; i < SOURCE_KINDS; i++) {
		size_t kind = (volume->preferred + i) % SOURCE_KINDS;

		if (is_offered[kind])
			buffer_printf(out,
			    " To import %.100s, set KVSTORE_IMPORT=%s.",
			    volume->sources[kind].path,
			    format_choice(volume, source_words[kind], choice));
	}
}

/* Consumes `text`, which may be too long for an error. */
static enum status
refuse_start(struct buffer *text, struct error *err)
{
	log_event(LOG_ERROR, "import_undecided", "text=\"%.*s\"",
	    (int)buffer_size(text), (const char *)text->data);
	buffer_deinit(text);
	return error_set(err, STATUS_INVALID,
	    "the volume has several versions of the data; choose one with "
	    "KVSTORE_IMPORT, as described above");
}

/* A copy has a later modification time, but states the same time inside. */
static int64_t
get_rdb_time_ns(const struct source *rdb)
{
	bool is_same_second = rdb->modified_ns >= rdb->created_ns &&
	    rdb->modified_ns < rdb->created_ns + NS_PER_SECOND;

	return rdb->created_ns == 0 || is_same_second ? rdb->modified_ns
						      : rdb->created_ns;
}

/* Returns false if the times do not prove it. */
static bool
is_preferred_newer(const struct volume *volume)
{
	const struct source *rdb = &volume->sources[SOURCE_RDB];
	const struct source *aof = &volume->sources[SOURCE_AOF];

	if (volume->preferred == SOURCE_RDB)
		return get_rdb_time_ns(rdb) > aof->modified_ns &&
		    aof->modified_ns >= aof->created_ns - NS_PER_SECOND;
	if (rdb->created_ns > 0 && rdb->created_ns < aof->created_ns)
		return true;
	return rdb->copied_ns == 0 && aof->copied_ns == 0 &&
	    aof->modified_ns > rdb->modified_ns;
}

static enum status
refuse_differing_files(const struct volume *volume, struct error *err)
{
	const struct source *sources = volume->sources;
	struct buffer text = {0};

	buffer_printf(&text,
	    "'appendonly %s' selects %.100s, but %.100s may have newer data.",
	    volume->preferred == SOURCE_AOF ? "yes" : "no",
	    sources[volume->preferred].path,
	    sources[SOURCE_KINDS - 1 - volume->preferred].path);
	describe_imports(volume, (const bool[]){true, true}, &text);
	return refuse_start(&text, err);
}

static void
offer_other_file(const struct volume *volume, enum source_kind failed)
{
	struct buffer text = {0};

	describe_imports(volume,
	    (const bool[]){failed != SOURCE_RDB, failed != SOURCE_AOF}, &text);
	log_event(LOG_ERROR, "import_incomplete",
	    "text=\"The volume has another file, which may lack newer "
	    "writes.%.*s\"",
	    (int)buffer_size(&text), (const char *)text.data);
	buffer_deinit(&text);
}

/* Imports the source `kind`; with SOURCE_KINDS, the one that is current. */
static enum status
import_source(struct volume *volume, enum source_kind kind, struct error *err)
{
	const struct source *rdb = &volume->sources[SOURCE_RDB];
	const struct source *aof = &volume->sources[SOURCE_AOF];
	struct first_import import = {
	    .store = volume->store, .record = volume->record};
	bool has_both = rdb->path != NULL && aof->path != NULL;
	/* The replacement of a damaged store admits no more hosts than it. */
	bool may_be_opened =
	    volume->damaged_store == 0 || volume->record->may_be_opened;
	enum status status;

	if (kind == SOURCE_KINDS && !has_both) {
		kind = rdb->path != NULL ? SOURCE_RDB : SOURCE_AOF;
		if (kind == SOURCE_AOF && volume->preferred != kind)
			log_event(LOG_WARN, "import_unexpected",
			    "file=%s text=\"Redis ignores this AOF without "
			    "'appendonly yes', so it may be old\"",
			    aof->path);
	} else if (kind == SOURCE_KINDS && is_preferred_newer(volume)) {
		kind = volume->preferred;
	} else if (kind == SOURCE_KINDS) {
		/* At a clean stop, Redis saves the AOF's data as a dump. */
		kind = SOURCE_AOF;
		import.expected_rdb = rdb->path;
	}
	if (kind == SOURCE_AOF && aof->newer_file != NULL)
		return error_set(err, STATUS_INVALID,
		    "there are two AOFs; move %.50s away to import the newer "
		    "%.50s, or the other way round",
		    aof->path, aof->newer_file);
	import.path = volume->sources[kind].path;
	import.is_aof = kind == SOURCE_AOF;
	store_record_deinit(volume->record);
	*volume->record = (struct store_record){.may_be_opened = may_be_opened};
	volume->is_imported = true;
	store_record_set_sources(volume->record, volume->sources);
	status = first_import_run(&import, err);
	if (import.expected_rdb != NULL &&
	    (status == STATUS_CONFLICT ||
		(status == STATUS_CORRUPT && volume->preferred == SOURCE_RDB)))
		return refuse_differing_files(volume, err);
	if (status == STATUS_CORRUPT && has_both)
		offer_other_file(volume, kind);
	return status;
}

static enum status
create_empty_store(struct volume *volume, struct error *err)
{
	struct data_directory *directory;

	/* The server would create it for the volume's owner, not this user. */
	if (directory_create(file_system_real(), volume->store, 0750, err) !=
		STATUS_OK ||
	    data_directory_open(volume->store, -1, &directory, err) !=
		STATUS_OK)
		return err->code;
	data_directory_close(directory);
	volume->record->may_be_opened = true;
	store_record_set_sources(volume->record, volume->sources);
	return store_record_write(volume->store, volume->record, err);
}

/*
 * Returns true if Redis may have written the source after loading one of the
 * store's dumps. The mark has the time of the first such dump.
 */
static bool
may_follow_export(const char *store, const struct source *source)
{
	char path[PATH_BYTES_MAX];
	struct stat mark;
	int64_t mark_ns;

	path_join(path, store, STORE_EXPORTED_NAME);
	if (source->copied_ns != 0 || stat(path, &mark) != 0)
		return false;
	mark_ns = redis_files_time_ns(mark.st_mtim);
	return source->modified_ns >= mark_ns &&
	    (source->created_ns == 0 ||
		source->created_ns + NS_PER_SECOND > mark_ns);
}

/*
 * Returns true if the RDB file was written after this time. A copy of the whole
 * volume does not count, although it gives the file a new time too.
 */
static bool
is_put_back(const struct volume *volume, int64_t after_ns)
{
	uint64_t birth_ns = volume->record->birth_ns;

	return volume->sources[SOURCE_RDB].modified_ns / NS_PER_MS >
	    after_ns / NS_PER_MS &&
	    birth_ns != 0 &&
	    birth_ns == store_record_find_birth_ns(volume->store);
}

static bool
has_recorded_data(const struct volume *volume, enum source_kind kind)
{
	uint64_t digest = volume->record->sources[kind].digest;

	return volume->sources[kind].digest == digest ||
	    volume->sources[kind].older_digest == digest;
}

/*
 * Returns true if an earlier start has accepted the RDB file, and nothing was
 * saved since. The stamp cannot tell: chown, chmod and a hard link change it.
 */
static bool
is_accepted(const struct volume *volume, const struct save_state *last)
{
	const struct source *rdb = &volume->sources[SOURCE_RDB];
	const struct store_record *record = volume->record;

	return has_recorded_data(volume, SOURCE_RDB) &&
	    rdb->modified_ns <= (int64_t)record->seen_ns &&
	    last->file_ms <= record->seen_ns / NS_PER_MS &&
	    !store_check_is_copy(volume->store, record);
}

/*
 * Returns true for a restore: the RDB file is older than the last save, or is a
 * new copy of that save, or of one that precedes the store.
 */
static bool
is_restored(const struct volume *volume)
{
	const struct source *rdb = &volume->sources[SOURCE_RDB];
	const struct config *config = &volume->translation->config;
	uint64_t created_s = (uint64_t)(rdb->created_ns / NS_PER_SECOND);
	struct save_state last = save_state_read(volume->store, volume->store);
	int64_t birth_ns = (int64_t)volume->record->birth_ns;

	/* The variable may make the saver write another file. */
	return config->values[CONFIG_RDB_FILE].origin == CONFIG_FROM_DEFAULT &&
	    rdb->stamp != volume->record->sources[SOURCE_RDB].stamp &&
	    rdb->created_ns > 0 && !is_accepted(volume, &last) &&
	    (created_s < last.created_s ||
		(created_s == last.created_s &&
		    is_put_back(volume, (int64_t)last.file_ms * NS_PER_MS)) ||
		(rdb->created_ns + NS_PER_SECOND <= birth_ns &&
		    is_put_back(volume, birth_ns)));
}

/* Returns true if the source may have writes that the store lacks. */
static bool
has_new_data(
    const struct volume *volume, enum source_kind kind, int64_t created_ns)
{
	const struct source *source = &volume->sources[kind];
	const struct store_record *record = volume->record;

	if (kind == SOURCE_RDB && is_restored(volume))
		return true;
	if (source->path == NULL || source->is_own)
		return false;
	/* Commands state no time, so a copy of an AOF counts as newer. */
	if (!record->is_stored)
		return (kind == SOURCE_RDB ? get_rdb_time_ns(source)
					   : source->modified_ns) > created_ns;
	if (!has_recorded_data(volume, kind))
		return true;
	if (source->stamp == record->sources[kind].stamp)
		return false;
	/*
	 * From an export, writes can lead back to the recorded data, as when a
	 * queue is empty again.
	 */
	if (may_follow_export(volume->store, source))
		return true;
	log_event(LOG_WARN, "import_unchanged",
	    "file=%s text=\"it was saved again or copied, but has the same "
	    "data "
	    "as before, so the store counts as newer\"",
	    source->path);
	return false;
}

static void
log_skipped_files(const struct volume *volume)
{
	for (size_t i = 0; i < SOURCE_KINDS; i++)
		if (volume->sources[i].path != NULL)
			log_event(LOG_INFO, "import_skipped",
			    "file=%s text=\"the current data is in %s\"",
			    volume->sources[i].path, volume->store);
}

static enum status
refuse_changed_files(const struct volume *volume,
    const bool is_changed[SOURCE_KINDS], struct error *err)
{
	struct buffer text = {0};
	char choice[CHOICE_BYTES];

	buffer_printf(&text,
	    "Redis's files have data that the store %s may lack.",
	    volume->store);
	describe_imports(volume, is_changed, &text);
	buffer_printf(&text,
	    " That sets the store aside. To keep the store and ignore the "
	    "files, set KVSTORE_IMPORT=%s.",
	    format_choice(volume, "keep", choice));
	return refuse_start(&text, err);
}

/* A node with a full disk must start. The next start reads the files again. */
static void
keep_store(struct volume *volume)
{
	struct error err;

	store_record_set_sources(volume->record, volume->sources);
	if (store_record_write(volume->store, volume->record, &err) !=
		STATUS_OK ||
	    store_mark_remove(file_system_real(), volume->store,
		STORE_EXPORTED_NAME, &err) != STATUS_OK)
		log_event(
		    LOG_WARN, "files_not_recorded", "reason=\"%s\"", err.text);
}

static enum status
read_files_beside_store(struct volume *volume, struct error *err)
{
	char id_text[FILE_DIGEST_ID_BYTES] = "";
	uint8_t id[STORE_ID_BYTES];

	/* The server reports a damaged identity. */
	if (store_identity_read(volume->store, id, err) == STATUS_OK)
		hex_format(id_text, id, sizeof(id));
	return redis_files_read(volume->translation, id_text,
	    !volume->record->is_stored, volume->sources, err);
}

static enum status
check_store(struct volume *volume, struct error *err)
{
	const struct store_record *record = volume->record;
	int64_t created_ns =
	    record->is_stored ? 0 : store_age_find_start_ns(volume->store);
	bool is_changed[SOURCE_KINDS];
	enum source_kind chosen;

	if (read_files_beside_store(volume, err) != STATUS_OK)
		return err->code;
	for (enum source_kind kind = 0; kind < SOURCE_KINDS; kind++)
		is_changed[kind] = has_new_data(volume, kind, created_ns);
	if (!(is_changed[SOURCE_RDB] || is_changed[SOURCE_AOF]) ||
	    is_chosen(volume, "keep")) {
		log_skipped_files(volume);
		keep_store(volume);
		return STATUS_OK;
	}
	chosen = find_chosen_source(volume);
	return chosen != SOURCE_KINDS
	    ? import_source(volume, chosen, err)
	    : refuse_changed_files(volume, is_changed, err);
}

/* A job that copies links, as tar does, may have taken a guard for the data. */
static enum status
start_without_files(struct volume *volume, struct error *err)
{
	const struct translation *translation = volume->translation;
	const char *const guards[][2] = {
	    {translation->rdb_name, translation->rdb_name},
	    {translation->aof_directory_name, translation->aof_name},
	    {translation->aof_name, translation->aof_name}};

	for (size_t i = 0; i < sizeof(guards) / sizeof(guards[0]); i++)
		if (!translation_disables_import(translation) &&
		    redis_guard_awaits(guards[i][0], guards[i][1]))
			return error_set(err, STATUS_INVALID,
			    "%.60s is only a link, and the store %s that had "
			    "the data is missing; restore it, or delete the "
			    "link to start empty",
			    guards[i][0], volume->store);
	return create_empty_store(volume, err);
}

static enum status
create_store(struct volume *volume, struct error *err)
{
	if (redis_files_read(volume->translation, NULL, false, volume->sources,
		err) != STATUS_OK)
		return err->code;
	return translation_disables_import(volume->translation)
	    ? create_empty_store(volume, err)
	    : import_source(volume, find_chosen_source(volume), err);
}

/* Returns true if a file must be read, because the record lacks its stamp. */
static bool
has_unknown_file(const struct volume *volume)
{
	for (size_t i = 0; i < SOURCE_KINDS; i++)
		if (volume->sources[i].path != NULL &&
		    volume->sources[i].stamp !=
			volume->record->sources[i].stamp)
			return true;
	return false;
}

static enum status
refuse_damaged_store(const struct volume *volume, struct error *err)
{
	const struct source *sources = volume->sources;
	struct buffer text = {0};

	buffer_printf(&text,
	    "The store is damaged. To see what a repair can save, run this "
	    "image on the volume with the command 'kvctl db repair %s'. An "
	    "import sets the store aside, and loses the writes that the file "
	    "lacks.",
	    volume->store);
	describe_imports(volume,
	    (const bool[]){sources[SOURCE_RDB].path != NULL,
		sources[SOURCE_AOF].path != NULL},
	    &text);
	log_event(LOG_ERROR, "store_damaged", "text=\"%.*s\"",
	    (int)buffer_size(&text), (const char *)text.data);
	buffer_deinit(&text);
	return error_set(err, STATUS_CORRUPT,
	    "the store is damaged; repair it, or replace it with "
	    "KVSTORE_IMPORT, as described above");
}

/* A file without data counts as the store's own, also if Redis wrote it. */
static bool
has_own_dump(const struct volume *volume)
{
	const struct source *rdb = &volume->sources[SOURCE_RDB];

	return rdb->path != NULL && rdb->is_own &&
	    (rdb->digest != 0 ||
		save_state_read(volume->store, volume->store).save_count > 0);
}

/*
 * An original may hold the only copy of its newest writes, and a file of Redis
 * may be as old as the store. In both cases the operator decides.
 */
static enum status
replace_damaged_store(struct volume *volume, struct error *err)
{
	const struct source *rdb = &volume->sources[SOURCE_RDB];
	enum source_kind chosen;

	volume->damaged_store = volume->record->store;
	if (read_files_beside_store(volume, err) != STATUS_OK)
		return err->code;
	chosen = find_chosen_source(volume);
	if (chosen != SOURCE_KINDS)
		return import_source(volume, chosen, err);
	if (!store_check_is_copy(volume->store, volume->record) ||
	    !has_own_dump(volume) ||
	    translation_disables_import(volume->translation))
		return refuse_damaged_store(volume, err);
	log_event(LOG_WARN, "copy_torn",
	    "file=%s text=\"this volume is a copy, and its store is damaged, "
	    "as when it is copied during writes; starting from this file, "
	    "without later writes and without users that were added by "
	    "command\"",
	    rdb->path);
	return import_source(volume, SOURCE_RDB, err);
}

/* Clients get LOADING during the step. */
static enum status
run_loading_step(struct volume *volume,
    enum status (*step)(struct volume *, struct error *), struct error *err)
{
	pid_t loading_port;
	enum status status;

	if (loading_port_start(
		&volume->translation->config, &loading_port, err) != STATUS_OK)
		return err->code;
	watchdog_enter("reading the volume");
	status = step(volume, err);
	if (loading_port > 0)
		(void)process_stop(loading_port, SIGKILL);
	return status;
}

/* A copy that takes writes is the original of those. */
static void
record_birth(struct volume *volume)
{
	uint64_t birth_ns = store_record_find_birth_ns(volume->store);
	struct error err;

	if (birth_ns == volume->record->birth_ns)
		return;
	volume->record->birth_ns = birth_ns;
	if (store_record_write(volume->store, volume->record, &err) !=
	    STATUS_OK)
		log_event(
		    LOG_WARN, "files_not_recorded", "reason=\"%s\"", err.text);
}

/* Without a file that could replace the store, the server reports damage. */
static enum status
verify_store(struct volume *volume, struct error *err)
{
	bool is_copy = store_check_is_copy(volume->store, volume->record);
	enum status status = STATUS_OK;

	if (volume->sources[SOURCE_RDB].path != NULL ||
	    volume->sources[SOURCE_AOF].path != NULL)
		status = store_check_open(volume->store, is_copy, err);
	if (status == STATUS_CORRUPT)
		return run_loading_step(volume, replace_damaged_store, err);
	/* The server has a more exact exit code for other failures. */
	if (status == STATUS_SHUTDOWN || (status != STATUS_OK && is_copy))
		return status;
	record_birth(volume);
	return STATUS_OK;
}

enum status
volume_prepare(const struct translation *translation, const char *store,
    struct store_record *record, struct error *err)
{
	struct volume volume = {.translation = translation,
	    .store = store,
	    .record = record,
	    .preferred = translation->prefers_aof ? SOURCE_AOF : SOURCE_RDB};
	bool has_store;

	watchdog_enter("reading the volume");
	has_store = store_has(store, STORE_IDENTITY_NAME);
	if (first_import_clean_up(err) != STATUS_OK ||
	    (has_store && store_record_read(store, record, err) != STATUS_OK))
		return err->code;
	redis_files_find(translation, volume.sources);
	if (!has_store)
		return has_unknown_file(&volume)
		    ? run_loading_step(&volume, create_store, err)
		    : start_without_files(&volume, err);
	if (!has_unknown_file(&volume)) {
		log_skipped_files(&volume);
		if (!record->is_stored)
			keep_store(&volume);
	} else if (run_loading_step(&volume, check_store, err) != STATUS_OK) {
		return err->code;
	}
	return volume.is_imported ? STATUS_OK : verify_store(&volume, err);
}
