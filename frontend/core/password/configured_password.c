#include "frontend/core/password/configured_password.h"

#include <string.h>
#include <unistd.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/engine/command/command.h"
#include "common/engine/command/system_keys.h"
#include "common/ipc/password_state.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/file.h"
#include "common/store/password_record.h"
#include "common/worker/password_setting.h"
#include "common/worker/settings.h"
#include "common/protocols/access/configured_secret.h"
#include "frontend/core/password/open_users.h"
#include "frontend/core/password/password_hashes.h"
#include "frontend/core/password/password_history.h"
#include "frontend/core/password/user_scan.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/session/session.h"
#include "common/engine/reader/key_reader.h"
#include "frontend/core/store/reads.h"
#include "frontend/core/worker/front.h"
#include "frontend/write_client/write_submit.h"

#define FILE_CHECK_MS 1000
#define RECORD_LOG_MS 60000
/* While logins wait for the reader to catch up. */
#define CATCH_UP_MS 10

/*
 * NO_PASSWORD -> COMPARING -> APPLYING -> CONFIRMING -> TRACKING
 *
 * APPLYING skips CONFIRMING if it has nothing to write. A reload with another
 * password returns to COMPARING.
 */
enum phase {
	NO_PASSWORD,
	COMPARING, /* the setting with the node's record */
	APPLYING,
	CONFIRMING, /* waits until this node shows the write */
	TRACKING,
};

/* A user's entry. */
struct stored_user {
	char name[USER_NAME_BYTES_MAX + 1];
	uint64_t sequence; /* 0 if there is no entry */
	struct user *user; /* NULL if it is missing or malformed */
};

struct configured_password {
	struct write_waiter waiter; /* first */
	struct front *front;
	struct key_reader reader;
	char name[USER_NAME_BYTES_MAX + 1];
	enum phase phase;
	bool is_changed; /* the setting differs from the record */
	struct password_hashes hashes;
	struct password_record record;
	struct buffer history; /* as of this step */
	bool has_record;
	bool is_record_unsaved;
	int record_fd; /* -1 if the file could not be created */
	struct read_permit permit;
	uint64_t reads; /* read barriers that were asked for */
	uint64_t applied_index; /* of the reader, when this step began */
	bool is_writing;
	/* The log's event for the write that ends APPLYING; else NULL. */
	const char *write_event;
	struct open_users open_users;
	struct password_state state;
	struct file *state_file;
	bool has_logged_refusal;
	struct loop_timer *timer;
	struct loop_timer *file_timer;
	struct log_limiter record_log;
};

/* The node's record */

/* Returns the recorded hashes if they are of this user, or else none. */
static struct slice
recorded_hashes(const struct configured_password *configured, const char *name)
{
	return slice_equal(buffer_slice(&configured->record.user),
		   slice_of_string(name))
	    ? buffer_slice(&configured->record.hashes)
	    : SLICE_EMPTY;
}

static void
log_record_failure(
    struct configured_password *configured, const struct error *err)
{
	uint64_t suppressed;

	if (log_limiter_pass(&configured->record_log,
		loop_now_ms(configured->front->loop), &suppressed))
		log_event(LOG_WARN, "password_not_recorded",
		    "reason=\"%s\" text=\"the next start may not notice a "
		    "changed password; kvctl doctor would report that\"",
		    err->text);
}

/* If the write fails, the copy in memory still serves a reload. */
static void
save_record(struct configured_password *configured)
{
	struct slice hashes = buffer_slice(&configured->hashes.list);
	struct password_record *record = &configured->record;
	struct error err;

	if (!configured->is_record_unsaved &&
	    slice_equal(recorded_hashes(configured, configured->name), hashes))
		return;
	buffer_replace(&record->user, slice_of_string(configured->name));
	buffer_replace(&record->hashes, hashes);
	record->is_restored = false;
	configured->has_record = true;
	configured->is_record_unsaved = configured->record_fd >= 0 &&
	    password_record_write(configured->record_fd, record, &err) !=
		STATUS_OK;
	if (configured->is_record_unsaved)
		log_record_failure(configured, &err);
}

/* Reading and writing users */

static void
decode_user(
    struct slice name, const struct entry *entry, struct stored_user *out)
{
	struct error reported_at_logins;

	text_copy(out->name, sizeof(out->name), name);
	out->sequence = entry->sequence;
	(void)!user_decode(entry->value, &out->user, &reported_at_logins);
}

static bool
read_user(struct configured_password *configured, struct stored_user *out)
{
	struct slice name = slice_of_string(configured->name);
	char memory[USER_KEY_BYTES_MAX];
	struct error ignored;
	struct entry entry;
	bool is_found;

	if (password_history_read(&configured->reader, &configured->history,
		&ignored) != STATUS_OK ||
	    key_reader_get(&configured->reader, SYSTEM_DATABASE,
		user_key(name, memory), &entry, &is_found,
		&ignored) != STATUS_OK)
		return false;
	text_copy(out->name, sizeof(out->name), name);
	if (is_found)
		decode_user(name, &entry, out);
	return true;
}

/* Logins have waited long enough. Each attempt needs its own read barrier. */
static void
note_failure(struct configured_password *configured)
{
	configured->reads++;
	configured->state.holds_logins = false;
	configured->state.is_write_delayed =
	    configured->phase == APPLYING && configured->is_changed;
}

/*
 * Returns true if the reader showed all that was acknowledged before, when this
 * step began.
 */
static bool
is_current(struct configured_password *configured)
{
	struct front *front = configured->front;
	const struct read_wish wish = {.consistency = CONSISTENCY_QUORUM,
	    .end = configured->reads,
	    .arrived = configured->reads};
	enum read_verdict verdict;
	struct error ignored;

	if (front->reads == NULL)
		return true;
	verdict =
	    reads_judge(front->reads, &configured->permit, &wish, &ignored);
	if (verdict == READ_FAILS)
		note_failure(configured);
	if (verdict != READ_GOES)
		return false;
	if (configured->applied_index >= configured->permit.index)
		return true;
	loop_timer_start(configured->timer, CATCH_UP_MS);
	return false;
}

/* The configured user is written together with the history. */
static void
write_user(struct configured_password *configured,
    const struct stored_user *stored, const char *event)
{
	char memory[USER_KEY_BYTES_MAX];
	struct command commands[] = {
	    {.op = COMMAND_PUT,
		.database = SYSTEM_DATABASE,
		.flags = command_if_unchanged(stored->sequence),
		.sequence = stored->sequence,
		.key = user_key(slice_of_string(stored->name), memory)},
	    {.op = COMMAND_PUT,
		.database = SYSTEM_DATABASE,
		.key = slice_of_string(PASSWORD_HISTORY_KEY)}};
	size_t count = strcmp(stored->name, configured->name) == 0 ? 2 : 1;
	struct buffer value = {0};
	struct error ignored;

	user_encode(stored->user, &value);
	commands[0].value = buffer_slice(&value);
	password_history_add(
	    &configured->history, buffer_slice(&configured->hashes.list));
	commands[1].value = buffer_slice(&configured->history);
	configured->write_event = event;
	configured->is_writing =
	    write_submit_group(configured->front->write_client, commands, count,
		&configured->waiter, &ignored) == STATUS_OK;
	if (!configured->is_writing)
		note_failure(configured);
	buffer_deinit(&value);
}

static void
on_result(struct write_waiter *waiter, const struct write_result *result)
{
	struct configured_password *configured =
	    (struct configured_password *)waiter;

	configured->is_writing = false;
	if (result->outcome != WRITE_EVALUATED ||
	    (result->group.result != GROUP_APPLIED &&
		result->group.result != GROUP_CONDITION_FAILED)) {
		note_failure(configured);
		return;
	}
	/* After a conflict with another writer, the user is read again. */
	configured->reads++;
	loop_timer_start(configured->timer, 0);
	if (result->group.result != GROUP_APPLIED ||
	    configured->write_event == NULL)
		return;
	log_event(
	    LOG_INFO, configured->write_event, "user=\"%s\"", configured->name);
	/* A reload may have brought yet another password meanwhile. */
	if (configured->phase == APPLYING) {
		save_record(configured);
		configured->phase = CONFIRMING;
	}
}

/* A changed auth.user, or a restored store, may leave a password elsewhere. */
struct other_user {
	const struct configured_password *configured;
	struct stored_user found; /* without its configured password */
};

static void
visit_other_user(void *context, struct slice name, const struct entry *entry)
{
	struct other_user *other = context;
	struct stored_user *found = &other->found;

	if (found->user != NULL || !user_is_name(name) ||
	    slice_equal(name, slice_of_string(other->configured->name)))
		return;
	decode_user(name, entry, found);
	if (found->user == NULL ||
	    configured_secret_replace(found->user, SLICE_EMPTY,
		recorded_hashes(other->configured, found->name)))
		return;
	user_close(found->user);
	found->user = NULL;
}

/* Returns true if no other user has a configured password any more. */
static bool
clear_other_users(struct configured_password *configured)
{
	struct other_user other = {.configured = configured};
	struct buffer cursor = {0};
	struct error ignored;
	enum status status;

	do
		status = user_scan_page(&configured->reader, &cursor,
		    visit_other_user, &other, &ignored);
	while (status == STATUS_OK && buffer_size(&cursor) > 0 &&
	    other.found.user == NULL);
	buffer_deinit(&cursor);
	if (other.found.user == NULL) {
		if (status != STATUS_OK)
			note_failure(configured);
		return status == STATUS_OK;
	}
	write_user(configured, &other.found, NULL);
	user_close(other.found.user);
	return false;
}

/* Phases */

static void
compare(struct configured_password *configured)
{
	struct slice recorded = recorded_hashes(configured, configured->name);
	enum password_comparison comparison = configured->has_record
	    ? password_hashes_find(&configured->hashes, recorded)
	    : PASSWORD_IS_NOT_COMPARABLE;

	if (comparison == PASSWORD_COMPARISON_WAITS)
		return;
	if (comparison == PASSWORD_IS_SAME)
		buffer_replace(&configured->hashes.list, recorded);
	configured->is_changed = comparison == PASSWORD_IS_OTHER;
	configured->phase = APPLYING;
}

/* `nopass` from before the password was configured. */
static bool
has_leftover_nopass(const struct user *user)
{
	return user != NULL && user->needs_no_password &&
	    !user->admits_other_hosts;
}

/* Returns true if the user has lost the password that this node had before. */
static bool
is_outdated(
    const struct configured_password *configured, const struct user *user)
{
	struct slice recorded = recorded_hashes(configured, configured->name);
	struct slice hash;

	if (configured->record.is_restored ||
	    (recorded.size == 0 && buffer_size(&configured->record.user) > 0))
		return false;
	while (sized_take(&recorded, &hash))
		if (user_find_secret(user, hash) != SIZE_MAX)
			return false;
	return true;
}

/* Returns false if the change is not to be applied, or not yet. */
static bool
check_history(struct configured_password *configured, const struct user *user)
{
	enum password_comparison comparison = is_outdated(configured, user)
	    ? password_hashes_find(
		  &configured->hashes, buffer_slice(&configured->history))
	    : PASSWORD_IS_OTHER;

	/* Another node has applied it, and it may have been replaced since. */
	if (comparison == PASSWORD_IS_SAME) {
		configured->is_changed = false;
		loop_timer_start(configured->timer, 0);
	}
	return comparison != PASSWORD_IS_SAME &&
	    comparison != PASSWORD_COMPARISON_WAITS;
}

/* Release 0.7.0 wrote neither a history nor which secret it had configured. */
static void
claim_old_password(
    const struct configured_password *configured, struct user *user)
{
	struct slice recorded = recorded_hashes(configured, configured->name);

	if (buffer_size(&configured->history) == 0 &&
	    (recorded.size > 0 || configured->record.is_restored))
		configured_secret_guess(
		    user, recorded, buffer_slice(&configured->hashes.list));
}

static void
apply(struct configured_password *configured, struct stored_user *stored)
{
	struct slice hashes = buffer_slice(&configured->hashes.list);
	struct error ignored;
	bool has_users;

	if (identities_find_any(configured->front->identities, &has_users,
		&ignored) != STATUS_OK) {
		note_failure(configured);
		return;
	}
	if (!configured->is_changed) {
		save_record(configured);
		if (has_users && !has_leftover_nopass(stored->user)) {
			configured->phase = TRACKING;
			return;
		}
	}
	/* A cluster that needs new members for its writes must admit them. */
	if (configured->is_changed)
		configured->state.verdict = PASSWORD_ACCEPTED;
	if (!is_current(configured))
		return;
	configured->state.verdict = PASSWORD_ACCEPTED;
	if (configured->is_changed &&
	    (!check_history(configured, stored->user) ||
		!clear_other_users(configured)))
		return;
	if (stored->sequence == 0)
		stored->user = user_create_default();
	if (stored->user == NULL) {
		note_failure(configured);
		return;
	}
	if (configured->is_changed)
		claim_old_password(configured, stored->user);
	if (configured_secret_replace(stored->user, hashes,
		configured->record.is_restored
		    ? hashes
		    : recorded_hashes(configured, configured->name)))
		write_user(configured, stored,
		    has_users ? "password_applied" : "first_user");
	else
		configured->phase = TRACKING;
}

static void
set_verdict(struct configured_password *configured, const struct user *user)
{
	const struct password_hashes *hashes = &configured->hashes;
	struct password_state *state = &configured->state;
	enum password_verdict verdict = PASSWORD_REFUSED;

	if (password_hashes_match(hashes, user) && user->is_on)
		verdict = PASSWORD_ACCEPTED;
	else if (hashes->has_skipped)
		verdict = PASSWORD_UNKNOWN;
	if (verdict == PASSWORD_REFUSED && !configured->has_logged_refusal)
		log_event(LOG_WARN, "password_not_applied",
		    "user=\"%s\" text=\"this node's configured password has "
		    "been replaced or revoked; configure the current one\"",
		    configured->name);
	configured->has_logged_refusal = verdict == PASSWORD_REFUSED;
	state->verdict = (uint8_t)verdict;
	state->keeps_former = verdict == PASSWORD_ACCEPTED &&
	    configured_secret_keeps_other(user, buffer_slice(&hashes->list));
}

static void
track(struct configured_password *configured, struct stored_user *stored)
{
	configured->state.holds_logins = false;
	configured->state.is_write_delayed = false;
	save_record(configured);
	set_verdict(configured, stored->user);
	/* The write's condition makes a read barrier unnecessary. */
	if (stored->user != NULL &&
	    configured_secret_claim(
		stored->user, buffer_slice(&configured->hashes.list)))
		write_user(configured, stored, NULL);
}

static void
advance(struct configured_password *configured)
{
	struct stored_user stored = {0};

	if (configured->phase == COMPARING)
		compare(configured);
	if (configured->phase == CONFIRMING && is_current(configured))
		configured->phase = TRACKING;
	if ((configured->phase != APPLYING && configured->phase != TRACKING) ||
	    configured->is_writing)
		return;
	if (!read_user(configured, &stored)) {
		note_failure(configured);
		return;
	}
	if (!password_hashes_search(&configured->hashes, stored.user)) {
		if (configured->phase == TRACKING)
			configured->state.verdict = PASSWORD_UNKNOWN;
	} else {
		if (configured->phase == APPLYING)
			apply(configured, &stored);
		if (configured->phase == TRACKING)
			track(configured, &stored);
	}
	user_close(stored.user);
}

static void
on_timer(void *context)
{
	struct configured_password *configured = context;
	struct front *front = configured->front;
	struct error ignored;

	/* A stopping worker leaves the state to its successor. */
	if (front->stage != FRONT_SERVES)
		return;
	loop_timer_start(configured->timer, PASSWORD_STATE_PERIOD_MS);
	if (view_reader_refresh(front->reader, &ignored) != STATUS_OK)
		return;
	configured->applied_index = view_reader_applied_index(front->reader);
	advance(configured);
	open_users_step(&configured->open_users, &configured->reader,
	    configured->state.open_users);
	password_state_publish(configured->state_file, &configured->state);
}

static void
on_hashed(void *context)
{
	struct configured_password *configured = context;

	loop_timer_start(configured->timer, 0);
}

static void
on_permit(struct read_permit *permit)
{
	on_hashed(
	    (char *)permit - offsetof(struct configured_password, permit));
}

/* The setting */

static bool
is_in_use(
    const struct configured_password *configured, const struct buffer *password)
{
	return slice_equal(
	    buffer_slice(password), buffer_slice(&configured->hashes.password));
}

/* Keeps the report on the file current. Only a reload applies its password. */
static void
on_file_timer(void *context)
{
	struct configured_password *configured = context;
	struct buffer password = {0};
	struct error reported;

	configured->state.needs_reload =
	    password_setting_read(configured->front->settings, &password,
		&reported) == STATUS_OK &&
	    !is_in_use(configured, &password);
	buffer_forget(&password);
	loop_timer_start(configured->file_timer, FILE_CHECK_MS);
}

static enum status
load_password(struct configured_password *configured, struct error *err)
{
	struct buffer password = {0};

	if (password_setting_read(
		configured->front->settings, &password, err) != STATUS_OK)
		return err->code;
	configured->state.needs_reload = false;
	if (is_in_use(configured, &password)) {
		buffer_forget(&password);
		return STATUS_OK;
	}
	password_hashes_reset(&configured->hashes, password);
	configured->phase = COMPARING;
	configured->write_event = NULL;
	configured->reads++;
	configured->state.verdict = PASSWORD_UNKNOWN;
	configured->state.holds_logins = true;
	configured->state.is_write_delayed = false;
	return STATUS_OK;
}

static enum status
open_setting(struct configured_password *configured, struct error *err)
{
	const struct settings *settings = configured->front->settings;
	struct slice name =
	    slice_of_string(settings_string(settings, CONFIG_FIRST_USER));
	struct error cause;
	bool has_users;

	if (!user_is_name(name))
		return error_set(err, STATUS_INVALID,
		    "auth.user (KVSTORE_USER): a user name must have 1 to %u "
		    "bytes, without spaces, quotes, colons or control "
		    "characters",
		    USER_NAME_BYTES_MAX);
	text_copy(configured->name, sizeof(configured->name), name);
	if (load_password(configured, err) != STATUS_OK &&
	    (err->code != STATUS_NOT_FOUND ||
		identities_find_any(configured->front->identities, &has_users,
		    &cause) != STATUS_OK ||
		!has_users))
		/* Starting the worker again would not help. */
		return err->code = STATUS_INVALID;
	if (password_record_open(settings_string(settings, CONFIG_DATA_DIR),
		&configured->record_fd, &cause) == STATUS_OK)
		configured->has_record = password_record_read(
		    configured->record_fd, &configured->record);
	else
		log_record_failure(configured, &cause);
	loop_timer_start(configured->file_timer, FILE_CHECK_MS);
	return STATUS_OK;
}

enum status
configured_password_start(
    struct front *front, struct configured_password **out, struct error *err)
{
	const char *runtime =
	    settings_string(front->settings, CONFIG_RUNTIME_DIR);
	struct configured_password *configured;

	*out = NULL;
	if (!identities_have_configured_password(front->settings)) {
		password_state_clear(runtime);
		return STATUS_OK;
	}
	*out = configured = mem_new(sizeof(*configured));
	configured->waiter.on_result = on_result;
	configured->front = front;
	configured->reader.view = front->reader;
	configured->hashes = (struct password_hashes){.front = front,
	    .asker = {.on_known = on_hashed, .context = configured}};
	configured->record_fd = -1;
	configured->record_log.interval_ms = RECORD_LOG_MS;
	configured->permit.on_settled = on_permit;
	configured->timer =
	    loop_timer_create(front->loop, on_timer, configured);
	configured->file_timer =
	    loop_timer_create(front->loop, on_file_timer, configured);
	/* The image kvstore:redis has stored its password already. */
	if (password_setting_is_given(front->settings) &&
	    open_setting(configured, err) != STATUS_OK)
		return err->code;
	loop_timer_start(configured->timer, 0);
	return password_state_open(
	    runtime, &configured->state, &configured->state_file, err);
}

void
configured_password_reconfigure(struct configured_password *configured)
{
	struct error reported;

	if (configured == NULL ||
	    !password_setting_is_given(configured->front->settings) ||
	    load_password(configured, &reported) != STATUS_OK)
		return;
	/* Before the reload ends, so that no login overtakes the change. */
	password_state_publish(configured->state_file, &configured->state);
	loop_timer_start(configured->timer, 0);
}

void
configured_password_close(struct configured_password *configured)
{
	if (configured == NULL)
		return;
	reads_release(configured->front->reads, &configured->permit);
	loop_timer_close(configured->timer);
	loop_timer_close(configured->file_timer);
	password_hashes_deinit(&configured->hashes);
	password_record_deinit(&configured->record);
	buffer_deinit(&configured->history);
	if (configured->record_fd >= 0)
		close(configured->record_fd);
	open_users_deinit(&configured->open_users);
	key_reader_deinit(&configured->reader);
	file_close(configured->state_file);
	mem_free(configured);
}
