/*
 * survey_read - makes the survey of a path or a URL on the command line.
 *
 *   DIRECTORY, s3://BUCKET/PREFIX      everything in it, or beneath it
 *   .../STORE-ID                       one store in a bucket
 *   .../NAME                           one backup, or one set
 *   .../STORE-ID[/backups]/NAME        one backup of one store in a bucket
 *   DATA-DIRECTORY                     itself
 */
#ifndef KVCTL_BACKUP_RESTORE_SURVEY_READ_H
#define KVCTL_BACKUP_RESTORE_SURVEY_READ_H

#include "kvctl/backup/restore/survey.h"

enum survey_depth {
	SURVEY_URL_ONLY,
	SURVEY_NEAREST, /* beneath the URL only if no store is directly at it */
	SURVEY_SHARDS, /* as that, but only "shard-N" if the URL has these */
	SURVEY_ALL,
};

struct survey_options {
	const char *url;
	enum survey_depth depth;
	const char *archive; /* a local one for all places; or NULL */
	bool needs_archive; /* so a backup's path stands for its directory's */
	uint64_t timeout_ms;
};

/* Starts an empty survey of real places, for an adapter to fill. */
void survey_begin(struct survey *out);

/* Finding nothing is no failure. Call survey_close() in any case. */
enum status survey_read(const struct survey_options *options,
    struct survey *out, struct error *err) MUST_CHECK;

/* Reads the time, and the ends of the archives, again. */
enum status survey_refresh(struct survey *survey, struct error *err) MUST_CHECK;

enum status survey_measure(const struct survey_backup *backup,
    struct backup_size *out, struct error *err) MUST_CHECK;

void survey_close(struct survey *survey);

#endif
