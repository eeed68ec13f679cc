#include "common/os/archive_state.h"

#include "common/os/time_note.h"

/* A disk that is being replaced may be unavailable for this long. */
#define BEHIND_S_MAX 300
/* An archive that has never worked is probably misconfigured. */
#define FIRST_WRITE_S_MAX 5

void
archive_state_read(const char *data_directory, struct archive_state *out)
{
	uint64_t backup_s = time_note_read(data_directory, BACKUP_NOTE_NAME);

	out->archived_s = time_note_read(data_directory, ARCHIVED_NAME);
	out->uploaded_s = time_note_read(data_directory, ARCHIVE_UPLOADED_NAME);
	out->interval_s = time_note_read(data_directory, ARCHIVE_INTERVAL_NAME);
	out->awaits_first_write =
	    time_note_read(data_directory, ARCHIVE_SYNCED_NAME) == 0;
	out->gap_s = time_note_read(data_directory, ARCHIVE_GAP_NAME);
	if (out->gap_s <= backup_s)
		out->gap_s = 0;
}

uint64_t
archive_state_complete_s(const struct archive_state *state)
{
	return state->uploaded_s > 0 ? state->uploaded_s : state->archived_s;
}

static bool
is_behind(const struct archive_state *state, uint64_t done_s, uint64_t now_ms)
{
	return done_s + state->interval_s + BEHIND_S_MAX < now_ms / 1000;
}

bool
archive_state_awaits_upload(const struct archive_state *state, uint64_t now_ms)
{
	return !is_behind(state, state->archived_s, now_ms) &&
	    is_behind(state, archive_state_complete_s(state), now_ms);
}

const char *
archive_state_trouble(const struct archive_state *state, uint64_t now_ms)
{
	if (state->awaits_first_write &&
	    state->archived_s + FIRST_WRITE_S_MAX < now_ms / 1000)
		return "never written: see the log for the reason "
		       "(archive_behind)";
	if (is_behind(state, state->archived_s, now_ms))
		return "behind: see the log for the reason (archive_behind)";
	if (archive_state_awaits_upload(state, now_ms))
		return "the upload to the bucket is behind: see the log of "
		       "kvctl backup follow";
	if (state->gap_s > 0)
		return "no backup was made since the archive's start or last "
		       "gap: make one (kvctl backup create)";
	return "";
}
