/*
 * journal_resume - continues a journal in its existing files, when recovery has
 * no space for a copy of the last segment. Needs no new block or inode.
 *
 * Inside common/engine/journal only.
 */
#ifndef COMMON_ENGINE_JOURNAL_JOURNAL_RESUME_H
#define COMMON_ENGINE_JOURNAL_JOURNAL_RESUME_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/os/path.h"

struct journal_file;
struct journal_options;
struct journal_writer;

/* The last file that recovery has read: a "*.log" or a "*.next". */
struct journal_end {
	const struct journal_file *file;
	char path[PATH_BYTES_MAX];
	uint64_t offset; /* after its last record */
	bool has_damage; /* before that, in records that are not needed */
};

/*
 * Makes the file durable up to its last record, erases the rest, and sets up
 * the zeroed `writer` to append there. The caller deinitializes the writer,
 * also after a failure.
 */
enum status journal_resume(const struct journal_options *options,
    const struct journal_end *end, struct journal_writer *writer,
    struct error *err) MUST_CHECK;

/*
 * Removes all "*.spare" files but one, whose path goes to `kept`. That is empty
 * if none is usable. Another program could take the space of a removed spare,
 * and a cluster needs room in its log to elect a leader.
 */
enum status journal_resume_spare(const struct journal_options *options,
    char kept[PATH_BYTES_MAX], struct error *err) MUST_CHECK;

#endif
