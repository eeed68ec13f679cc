/*
 * time_note - a file that holds only a time in seconds, usually since 1970: 12
 * digits and a line feed.
 *
 * A node's other processes use it to learn when something was last true.
 */
#ifndef COMMON_OS_TIME_NOTE_H
#define COMMON_OS_TIME_NOTE_H

#include <stdint.h>

#include "common/base/status.h"

struct file_system;

/* 0 where nothing is noted. */
uint64_t time_note_read(const char *folder, const char *name);

/*
 * Written over in one piece, and not synced: for what may be older than true.
 * Where it fails, what was noted before stays.
 */
void time_note_write(struct file_system *fs, const char *folder,
    const char *name, uint64_t time_s);

/*
 * Like time_note_write(), but the note is on disk when this returns OK. An
 * existing note is overwritten in place, which also works on a full disk.
 */
enum status time_note_write_synced(struct file_system *fs, const char *folder,
    const char *name, uint64_t time_s, struct error *err) MUST_CHECK;

/* Replaces the note. It is on disk when this returns OK. */
enum status time_note_replace(struct file_system *fs, const char *folder,
    const char *name, uint64_t time_s, struct error *err) MUST_CHECK;

#endif
