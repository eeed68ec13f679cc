/*
 * survey - the backups and archives beneath a directory or a bucket's prefix.
 *
 * This is the input of a plan. survey_read.h fills it from real places, and a
 * test from a model. Whatever costs downloads is asked through `probes`, and
 * only when a plan needs it.
 *
 * Ownership  A survey owns everything that it points to. A zeroed one is empty.
 */
#ifndef KVCTL_BACKUP_RESTORE_SURVEY_H
#define KVCTL_BACKUP_RESTORE_SURVEY_H

#include "common/engine/shard/slot_table.h"
#include "kvctl/backup/bucket/provenance.h"
#include "kvctl/backup/bucket/bucket_archive.h"
#include "kvctl/backup/backup_sets.h"
#include "storaged/archive/archive_list.h"

#define BRANCH_ID_BYTES sizeof("0123abcd")

struct bucket_place;
struct bucket_timeline;

struct survey_backup {
	struct backup entry;
	struct archive_backup position;
	struct error problem; /* OK, or why its position is unknown */
	struct provenance provenance;
	struct place *place;
	struct branch *branch; /* that has made it */
};

/* A directory or prefix with the backups of one or more stores. */
struct place {
	char url[PATH_BYTES_MAX];
	struct survey_backup *backups; /* oldest first */
	size_t backup_count;
	/* NOT_FOUND: it has no archive. Otherwise why that cannot be read. */
	struct error archive_problem;
	bool is_download; /* a copy of a bucket, which gets no uploads */
	bool is_store; /* `url` is its only backup itself */
	/* Private to the adapters: */
	struct bucket_place *bucket; /* NULL: the backups are directories */
	struct archive_list archive; /* the timelines in a directory */
};

/*
 * What one node has stored of one store in one place, without an interruption
 * by a restore: a timeline and its backups, or only backups.
 */
struct branch {
	struct place *place;
	uint8_t store_id[STORE_ID_BYTES];
	char timeline[BACKUP_NAME_BYTES]; /* "": it has no archive */
	uint64_t begin_ms;
	uint64_t end_ms; /* of its archive or its backups */
	uint64_t archived_ms; /* the archive has every write up to then */
	uint64_t last_write_ms; /* 0: unknown */
	bool is_stopped; /* the archive ends with a clean stop */
	bool is_rolled_back; /* its node continued without its last writes */
	struct provenance head; /* of the archive's end */
	const struct survey_backup *newest; /* NULL: it has made no backup */
	/* From `head`, or else from its backups; 0 or "" if unknown: */
	char node[TIMELINE_NODE_BYTES_MAX + 1];
	uint64_t instance_id;
	uint64_t directory_id;
	uint64_t interval_ms;
	uint8_t deployment_id[DEPLOYMENT_ID_BYTES];
	unsigned shard; /* 0: it is not known to be one */
	bool has_joined; /* it has served as that shard */
	/* Of the slots in the tables that name it; 0 if there are none: */
	uint64_t epoch_min;
	uint64_t epoch_max;
	/* The last result of planner_inspect(): */
	struct provenance inspected;
	uint64_t inspected_ms;
	/* Private to the adapters; at most one is set: */
	const struct archive_timeline *local;
	struct bucket_timeline *remote;
};

struct branch_list {
	struct branch **branches;
	size_t count;
};

struct set_shard {
	unsigned number;
	const struct survey_backup *backup; /* NULL: it is missing */
};

/* One backup of all shards (../shards/FORMAT.md). */
struct survey_set {
	char url[PATH_BYTES_MAX]; /* of the folder that has `sets` */
	char name[BACKUP_NAME_BYTES];
	struct error problem; /* OK, or why its record is unreadable */
	json_t *record; /* or NULL */
	struct set_shard *shards;
	size_t shard_count;
};

struct survey_probes {
	/* Also true for a backup from before a fork: both sides continue it. */
	enum status (*continues)(const struct branch *branch,
	    const struct survey_backup *backup, bool *out, struct error *err);
	enum status (*reach)(const struct branch *branch,
	    const struct survey_backup *backup, struct bucket_reach *out,
	    struct error *err);
	/* Both have archives. True if the later has the earlier one's end. */
	enum status (*takes_over)(const struct branch *later,
	    const struct branch *earlier, bool *out, struct error *err);
	/* Returns the time of the archive's last write; 0: unknown. */
	uint64_t (*last_write_ms)(const struct branch *branch);
	/* Sets loss->code to OK if the backup has all of its files. */
	enum status (*check)(const struct survey_backup *backup,
	    struct error *loss, struct error *err);
	/* Reads the store that a restore of that moment would give. */
	enum status (*inspect)(const struct branch *branch,
	    const struct survey_backup *backup, uint64_t until_ms,
	    struct provenance *out, struct error *err);
};

struct survey {
	char url[PATH_BYTES_MAX]; /* without a backup's name or a store's id */
	char name[BACKUP_NAME_BYTES]; /* that ended the URL; or "" */
	bool is_of_one_store; /* the URL had a store's id */
	const struct survey_probes *probes;
	uint64_t now_ms;
	bool has_unread_shards; /* beside the stores at `url` */
	struct place **places;
	size_t place_count;
	struct branch_list branches;
	struct survey_set *sets; /* by folder, and then oldest first */
	size_t set_count;
};

/* The caller fills in each backup's entry, position, problem and provenance. */
struct place *
survey_add_place(struct survey *survey, const char *url, size_t backup_count);

/* The caller fills in the archive's end, and then calls branch_adopt(). */
struct branch *survey_add_timeline(struct survey *survey, struct place *place,
    const uint8_t store_id[STORE_ID_BYTES], const char *timeline);

/*
 * Call for each readable backup of a place, oldest first. `likely` is the
 * branch whose timeline matches the backup best, or NULL.
 */
enum status survey_attach(struct survey *survey, struct survey_backup *backup,
    struct branch *likely, struct error *err) MUST_CHECK;

/* Call after that. Gives the other backups a branch, and finds rollbacks. */
enum status survey_finish_place(
    struct survey *survey, struct place *place, struct error *err) MUST_CHECK;

/* Releases all but the adapters' members. */
void survey_deinit(struct survey *survey);

/* Takes what the branch does not know yet from a provenance. */
void branch_adopt(struct branch *branch, const struct provenance *provenance);

static inline bool
place_has_unreadable_archive(const struct place *place)
{
	return place->archive_problem.code != STATUS_OK &&
	    place->archive_problem.code != STATUS_NOT_FOUND;
}

static inline bool
branch_has_archive(const struct branch *branch)
{
	return branch->timeline[0] != '\0';
}

/* One backup that says nothing about its node, such as one of 0.6.0. */
static inline bool
branch_is_anonymous(const struct branch *branch)
{
	return !branch_has_archive(branch) && branch->instance_id == 0;
}

/* Writes the value for --history, which does not depend on the URL. */
void branch_id(const struct branch *branch, char out[BRANCH_ID_BYTES]);

void branch_list_add(struct branch_list *list, struct branch *branch);
bool branch_list_has(const struct branch_list *list, const struct branch *one);
void branch_list_deinit(struct branch_list *list);

/* Sets *loss to OK, or to why the backup is unreadable or lacks a file. */
enum status
survey_check(const struct survey *survey, const struct survey_backup *backup,
    struct error *loss, struct error *err) MUST_CHECK;

/* Returns false if that check finds a loss, and true also if it fails. */
bool survey_is_complete(const struct survey *survey,
    const struct survey_backup *backup, struct error *loss);

/* Returns true if backups lie directly at the survey's URL. */
bool survey_has_own_place(const struct survey *survey);

/* Returns true for the newest set of its folder. */
bool
survey_is_last_set(const struct survey *survey, const struct survey_set *set);

/* Returns true if `url` is the folder, or is beneath it. */
bool survey_url_is_in(const char *url, const char *folder);

/*
 * Returns N of the last "shard-N" in the URL, or 0. Sets *root_size to the
 * length of the URL before it, unless that is NULL.
 */
unsigned survey_url_shard(const char *url, size_t *root_size);

#endif
