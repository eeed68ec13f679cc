#include "workers/launcher/redis_files.h"

#include <string.h>
#include <sys/stat.h>

#include "common/codec/checksum.h"
#include "common/os/file_tree.h"
#include "common/os/path.h"
#include "workers/launcher/file_digest.h"

#define MANIFEST ".manifest"
/* Redis states the time in whole seconds. */
#define WRITE_NS_MIN (2 * NS_PER_SECOND)
#define WRITE_NS_PER_BYTE 200

struct survey {
	bool reads_contents;
	const char *store_id;
	bool is_old_store;
	struct error failure;
};

/* Returns a generous estimate of the time that writing `size_bytes` takes. */
static int64_t
estimate_write_ns(uint64_t size_bytes)
{
	return WRITE_NS_MIN + (int64_t)(size_bytes * WRITE_NS_PER_BYTE);
}

static uint64_t
make_stamp(const struct stat *info)
{
	const int64_t fields[] = {info->st_size, (int64_t)info->st_ino,
	    redis_files_time_ns(info->st_mtim),
	    redis_files_time_ns(info->st_ctim)};

	return hash64(slice_of((const uint8_t *)fields, sizeof(fields)));
}

static bool
is_own_export(const struct survey *survey, const struct file_digest *digest)
{
	return digest->is_export && survey->store_id != NULL &&
	    (digest->store_id[0] == '\0'
		    ? survey->is_old_store
		    : strcmp(digest->store_id, survey->store_id) == 0);
}

static void
add_contents(struct survey *survey, const char *path, const struct stat *info,
    struct source *source)
{
	int64_t modified_ns = redis_files_time_ns(info->st_mtim);
	struct file_digest digest;
	int64_t created_ns;
	struct error err = {0};

	/* Reading a pipe would consume it. */
	if (!S_ISREG(info->st_mode) ||
	    file_digest_read(path, &digest, &err) != STATUS_OK) {
		if (err.code == STATUS_SHUTDOWN)
			error_copy(&survey->failure, &err);
		digest = (struct file_digest){
		    .sum = make_stamp(info), .older_sum = make_stamp(info)};
	}
	source->digest += digest.sum;
	source->older_digest += digest.older_sum;
	source->is_own &= digest.sum == 0 || is_own_export(survey, &digest);
	created_ns = digest.created_s * NS_PER_SECOND;
	if (created_ns <= source->created_ns)
		return;
	source->created_ns = created_ns;
	if (modified_ns < created_ns - NS_PER_SECOND ||
	    (digest.is_rdb &&
		modified_ns >
		    created_ns + estimate_write_ns((uint64_t)info->st_size)))
		source->copied_ns = modified_ns != 0 ? modified_ns : 1;
}

/* Returns false if there is no such file. */
static bool
add_file(struct survey *survey, const char *path, struct source *source)
{
	struct stat info;

	if (stat(path, &info) != 0 || S_ISDIR(info.st_mode))
		return false;
	source->stamp += make_stamp(&info);
	if (redis_files_time_ns(info.st_mtim) > source->modified_ns)
		source->modified_ns = redis_files_time_ns(info.st_mtim);
	if (survey->reads_contents)
		add_contents(survey, path, &info, source);
	return true;
}

/*
 * The manifest does not count, because Redis rewrites it without a change of
 * the data. Nor do names: Redis 7 moves a single file into the directory.
 */
static void
add_aof(struct survey *survey, const struct translation *translation,
    struct source *aof)
{
	const char *directory = translation->aof_directory_name;
	const char *name = translation->aof_name;
	char path[PATH_BYTES_MAX];
	struct name_list list = {0};
	struct error ignored;
	int64_t directory_ns;
	struct stat info;

	snprintf(path, sizeof(path), "%s/%s" MANIFEST, directory, name);
	if (name_list_read(directory, &list, &ignored) != STATUS_OK) {
		/* An unreadable directory must not pass for an empty one. */
		if (stat(directory, &info) == 0 && S_ISDIR(info.st_mode)) {
			aof->path = directory;
			aof->digest = aof->older_digest = aof->stamp =
			    make_stamp(&info);
			aof->modified_ns = redis_files_time_ns(info.st_mtim);
			aof->is_own = false;
		}
	} else if (path_exists(path)) {
		aof->path = directory;
	}
	for (size_t i = 0; aof->path != NULL && i < list.count; i++) {
		path_join(path, directory, list.names[i]);
		if (strncmp(list.names[i], name, strlen(name)) == 0 &&
		    !path_ends_with(path, MANIFEST))
			(void)add_file(survey, path, aof);
	}
	name_list_deinit(&list);
	directory_ns = aof->modified_ns;
	if (!add_file(survey, name, aof))
		return;
	if (aof->path == NULL)
		aof->path = name;
	else if (aof->modified_ns > directory_ns)
		aof->newer_file = name;
}

static void
run_survey(struct survey *survey, const struct translation *translation,
    struct source out[SOURCE_KINDS])
{
	out[SOURCE_RDB] = out[SOURCE_AOF] =
	    (struct source){.is_own = survey->reads_contents};
	if (add_file(survey, translation->rdb_name, &out[SOURCE_RDB]))
		out[SOURCE_RDB].path = translation->rdb_name;
	add_aof(survey, translation, &out[SOURCE_AOF]);
}

void
redis_files_find(
    const struct translation *translation, struct source out[SOURCE_KINDS])
{
	run_survey(&(struct survey){0}, translation, out);
}

enum status
redis_files_read(const struct translation *translation, const char *store_id,
    bool is_old_store, struct source out[SOURCE_KINDS], struct error *err)
{
	struct survey survey = {.reads_contents = true,
	    .store_id = store_id,
	    .is_old_store = is_old_store};

	run_survey(&survey, translation, out);
	return error_copy(err, &survey.failure);
}
