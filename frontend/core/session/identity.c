#include "frontend/core/session/identity.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/checksum.h"
#include "common/handover/state_coder.h"
#include "common/ipc/launcher.h"
#include "common/ipc/password_state.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/os/clock.h"
#include "common/worker/settings.h"
#include "common/protocols/access/user_change.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/core/worker/front.h"
#include "common/engine/reader/key_reader.h"
#include "frontend/core/session/session.h"

/* Matches no state of the store, and so forces a lookup. */
#define SEQUENCE_UNKNOWN UINT64_MAX

/* For requests that wait while another worker stores the password. */
#define RETRY_MS 20

/* A user's entry at one sequence number, shared by that user's sessions. */
struct known_user {
	unsigned owners; /* sessions, and `recent` */
	char name[USER_NAME_BYTES_MAX + 1];
	uint64_t sequence; /* of the entry; 0 if there is none */
	struct user *user; /* NULL if missing or corrupt */
};

struct identities {
	struct front *front;
	struct key_reader reader;
	struct passwords *passwords;
	struct secret_limits limits;
	/*
	 * Cache of recent users, indexed by the hash of the name. Entries may
	 * be NULL.
	 */
	struct known_user *recent[IDENTITY_KNOWN_MAX];
	bool awaits_first; /* the first user, named in the settings */
	bool has_configured_password;
	struct loop_timer *retry_timer;
	struct user *everything;
	struct log_limiter unreadable;
};

struct secret_limits
identities_hash_limits(const struct settings *settings)
{
	if (settings == NULL)
		return secret_limits_in_process(SECRET_NO_LIMITS);
	return secret_limits_in_process((struct secret_limits){
	    .is_small = settings_is(settings, DERIVED_PASSWORD_COST, "small"),
	    .bytes_max = settings_u64(settings, DERIVED_PASSWORD_BYTES_MAX)});
}

bool
identities_have_configured_password(const struct settings *settings)
{
	return settings_has(settings, CONFIG_FIRST_USER) ||
	    launcher_has_password();
}

struct identities *
identities_create(struct front *front)
{
	struct identities *identities = mem_new(sizeof(*identities));

	identities->front = front;
	identities->reader.view = front->reader;
	identities->limits = identities_hash_limits(front->settings);
	identities->passwords = passwords_create(front->loop,
	    settings_string(front->settings, CONFIG_RUNTIME_DIR),
	    (unsigned)settings_u64(front->settings, DERIVED_PASSWORD_HASHES),
	    &identities->limits);
	identities->everything = user_create_default();
	identities->awaits_first =
	    settings_has(front->settings, CONFIG_FIRST_USER);
	identities->has_configured_password =
	    identities_have_configured_password(front->settings);
	identities->retry_timer =
	    loop_timer_create(front->loop, session_on_room, front);
	identities->unreadable.interval_ms = 10000;
	return identities;
}

struct passwords *
identities_passwords(struct identities *identities)
{
	return identities->passwords;
}

void
identities_reconfigure(struct identities *identities)
{
	const struct settings *settings = identities->front->settings;

	identities->limits = identities_hash_limits(settings);
	passwords_set_limits(identities->passwords,
	    (unsigned)settings_u64(settings, DERIVED_PASSWORD_HASHES),
	    &identities->limits);
}

/* Drops a reference, and frees the user with the last one. Accepts NULL. */
static void
known_release(struct known_user *known)
{
	if (known == NULL || --known->owners > 0)
		return;
	user_close(known->user);
	mem_free(known);
}

void
identities_close(struct identities *identities)
{
	if (identities == NULL)
		return;
	passwords_close(identities->passwords);
	loop_timer_close(identities->retry_timer);
	for (size_t i = 0; i < IDENTITY_KNOWN_MAX; i++)
		known_release(identities->recent[i]);
	key_reader_deinit(&identities->reader);
	user_close(identities->everything);
	mem_free(identities);
}

void
identities_refuse(struct identities *identities)
{
	if (identities != NULL)
		passwords_refuse(identities->passwords);
}

/* Looking up users */

static void
log_unreadable(struct identities *identities, const struct error *err)
{
	uint64_t suppressed;

	if (log_limiter_pass(&identities->unreadable,
		loop_now_ms(identities->front->loop), &suppressed))
		log_event(LOG_ERROR, "user_not_readable",
		    "reason=\"%s\" suppressed=%" PRIu64, err->text, suppressed);
}

/* Refreshes the reader. Fails if the node lags its cluster too far. */
static enum status
refresh(struct front *front, struct error *err)
{
	if (front_refresh(front, err) != STATUS_OK)
		return err->code;
	if (front->reads != NULL &&
	    view_reader_lag_ms(front->reader) > IDENTITY_LAG_MS_MAX)
		return error_set(err, STATUS_UNAVAILABLE,
		    "this node has had no contact with its cluster for over %u "
		    "s, and cannot verify permissions",
		    IDENTITY_LAG_MS_MAX / 1000);
	return STATUS_OK;
}

/*
 * The ask_ functions fail with STATUS_COLD if the data is not in memory, unless
 * their caller has allowed the reader to block.
 */
static enum status
ask_for_any(struct identities *identities, bool *has_one, struct error *err)
{
	static const struct view_scan_limits limits = {.entries_max = 1,
	    .bytes_max = 1,
	    .steps_max = 64,
	    .keys_only = true};
	struct key_range range = {
	    slice_of_string(USER_KEY_PREFIX), slice_of_string(USER_KEYS_END)};
	struct view_reader *reader = identities->front->reader;
	struct view_scan_page page = {.is_end = true};
	struct view_scan *scan = NULL;
	enum status status = view_reader_refresh(reader, err);

	if (status == STATUS_OK)
		status = key_reader_scan(
		    &identities->reader, SYSTEM_DATABASE, &range, &scan, err);
	if (status == STATUS_OK && scan != NULL)
		status = view_scan_read(scan, &limits, &page, err);
	*has_one = page.count > 0 || !page.is_end;
	view_scan_close(scan);
	if (page.count == 0 && !page.is_end &&
	    view_reader_misses(reader) != NULL &&
	    cold_reads_miss(identities->front->cold))
		return error_set(err, STATUS_COLD, "no user is in memory");
	return status;
}

enum status
identities_find_any(
    struct identities *identities, bool *has_one, struct error *err)
{
	struct view_reader *reader = identities->front->reader;
	struct table_misses *misses = view_reader_defer(reader, NULL);
	enum status status = ask_for_any(identities, has_one, err);

	(void)view_reader_defer(reader, misses);
	return status;
}

bool
identities_has_users(struct identities *identities)
{
	struct error unsaid;
	bool has_one;

	return refresh(identities->front, &unsaid) != STATUS_OK ||
	    identities_find_any(identities, &has_one, &unsaid) != STATUS_OK ||
	    has_one;
}

static void
retry_soon(struct identities *identities)
{
	identities->front->needs_room = true;
	if (!loop_timer_is_running(identities->retry_timer))
		loop_timer_start(identities->retry_timer, RETRY_MS);
}

static enum status
ask_for_entry(struct identities *identities, struct slice name,
    struct entry *out, bool *found, struct error *err)
{
	char memory[USER_KEY_BYTES_MAX];

	*found = false;
	if (!user_is_name(name))
		return STATUS_OK;
	return key_reader_ask(&identities->reader, SYSTEM_DATABASE,
	    user_key(name, memory), out, found, err);
}

bool
identities_has_user(struct identities *identities, struct slice name)
{
	struct view_reader *reader = identities->front->reader;
	struct table_misses *misses;
	struct error ignored;
	struct entry entry;
	bool has_user;

	if (!user_is_name(name))
		return false;
	misses = view_reader_defer(reader, NULL);
	if (front_refresh(identities->front, &ignored) != STATUS_OK ||
	    ask_for_entry(identities, name, &entry, &has_user, &ignored) !=
		STATUS_OK)
		has_user = true;
	(void)view_reader_defer(reader, misses);
	return has_user;
}

bool
identities_prefetch_user(struct identities *identities, struct slice name)
{
	struct error ignored;
	struct entry entry;
	bool found;

	return front_refresh(identities->front, &ignored) != STATUS_OK ||
	    ask_for_entry(identities, name, &entry, &found, &ignored) !=
	    STATUS_COLD;
}

bool
identities_await_first(struct identities *identities)
{
	struct error ignored;
	bool has_users;

	if (!identities->awaits_first ||
	    refresh(identities->front, &ignored) != STATUS_OK ||
	    identities_find_any(identities, &has_users, &ignored) != STATUS_OK)
		return false;
	identities->awaits_first = !has_users;
	if (!has_users)
		retry_soon(identities);
	return !has_users;
}

/* Returns true while the configured password of this user may be changing. */
static bool
holds_logins(const struct front *front, struct slice name)
{
	const struct settings *settings = front->settings;

	/* The exporter also runs on a node without a TCP worker. */
	return !front->role->has_no_store &&
	    settings_has(settings, CONFIG_FIRST_USER) &&
	    slice_equal(name,
		slice_of_string(
		    settings_string(settings, CONFIG_FIRST_USER))) &&
	    password_state_read(settings_string(settings, CONFIG_RUNTIME_DIR))
		.holds_logins;
}

/*
 * Looks up a user and returns a new reference, or NULL if the lookup fails.
 * `last` is the result of the previous lookup, or NULL.
 */
static struct known_user *
ask_for_user(struct identities *identities, struct known_user *last,
    struct slice name, struct error *err)
{
	struct known_user **recent =
	    &identities->recent[hash64(name) % IDENTITY_KNOWN_MAX];
	struct known_user *known = last != NULL ? last : *recent;
	struct error damage;
	struct entry entry;
	uint64_t sequence;
	bool is_there;

	if (refresh(identities->front, err) != STATUS_OK ||
	    ask_for_entry(identities, name, &entry, &is_there, err) !=
		STATUS_OK)
		return NULL;
	sequence = is_there ? entry.sequence : 0;
	if (known == NULL || known->sequence != sequence ||
	    !slice_equal(slice_of_string(known->name), name)) {
		known = mem_new(sizeof(*known));
		known->sequence = sequence;
		snprintf(known->name, sizeof(known->name), "%.*s",
		    (int)name.size, (const char *)name.data);
		if (is_there &&
		    user_decode(entry.value, &known->user, &damage) !=
			STATUS_OK)
			log_unreadable(identities, &damage);
		/* Unknown names must not evict real users. */
		if (known->user != NULL) {
			known_release(*recent);
			*recent = known;
			known->owners++;
		}
	}
	known->owners++;
	return known;
}

/* Like ask_for_user(), but blocks on the disk. */
static struct known_user *
find_user(struct identities *identities, struct slice name, struct error *err)
{
	struct view_reader *reader = identities->front->reader;
	struct table_misses *misses = view_reader_defer(reader, NULL);
	struct known_user *known = ask_for_user(identities, NULL, name, err);

	(void)view_reader_defer(reader, misses);
	return known;
}

/* The rights of a client */

bool
identity_is_current(const struct identity *identity)
{
	return identity->is_current || identity->front->reads == NULL;
}

bool
identity_is_limited(const struct identity *identity)
{
	return identity->user != NULL || identity->is_expelled ||
	    identity->has_user_certificate ||
	    (identity->front->needs_names && !identity->is_operator);
}

const char *
identity_name(const struct identity *identity)
{
	return identity->user == NULL ? "default" : identity->user->name;
}

static bool
has_ended(struct slice secret)
{
	return secret_has_ended(secret, clock_wall_ms(&clock_system) / 1000);
}

/* A `nopass` from before the configured password holds only for this host. */
static bool
needs_no_secret(const struct identity *identity, const struct user *user)
{
	const struct stream *stream = identity->session->stream;

	return user->needs_no_password &&
	    (user->admits_other_hosts ||
		!identity->front->identities->has_configured_password ||
		stream == NULL || !stream_is_public(stream));
}

/*
 * Returns true if the user still has the login's secret, and it is unexpired.
 */
static bool
secret_holds(const struct identity *identity, const struct user *user)
{
	struct slice secret;

	if (identity->secret == NULL)
		return identity->is_certified ||
		    needs_no_secret(identity, user);
	secret = slice_of_string(identity->secret);
	return user_find_secret(user, secret) != SIZE_MAX && !has_ended(secret);
}

static void
forget(struct identity *identity)
{
	known_release(identity->user);
	identity->user = NULL;
	if (identity->secret != NULL)
		explicit_bzero(identity->secret, strlen(identity->secret));
	mem_free(identity->secret);
	identity->secret = NULL;
	identity->is_certified = false;
	identity->changes++;
}

static const struct user *
refuse(const struct identity *identity, struct error *err)
{
	struct identities *identities = identity->front->identities;
	bool has_users = true;
	enum status status = refresh(identity->front, err);

	if (status == STATUS_OK)
		status = ask_for_any(identities, &has_users, err);
	if (status == STATUS_COLD)
		return NULL;
	(void)error_set(err, STATUS_INVALID, "log in first%s",
	    status != STATUS_OK || has_users
		? ""
		: "; no user exists yet: create one with 'kvctl user add' on "
		  "the node's host");
	return NULL;
}

/* Looks the user up again, because its entry may have changed. */
static const struct user *
rights_by_name(struct identity *identity, struct error *err)
{
	struct identities *identities = identity->front->identities;
	struct known_user *now = ask_for_user(identities, identity->user,
	    slice_of_string(identity->user->name), err);

	if (now == NULL) {
		identity->sequence = SEQUENCE_UNKNOWN;
		return NULL;
	}
	identity->changes += now != identity->user;
	known_release(identity->user);
	identity->user = now;
	if (now->user != NULL && now->user->is_on &&
	    secret_holds(identity, now->user))
		return now->user;
	forget(identity);
	identity->is_expelled = true;
	return refuse(identity, err);
}

/* Returns the user that the client's certificate names, or the default user. */
static struct known_user *
find_unnamed(struct identity *identity, struct error *err)
{
	char name[USER_NAME_BYTES_MAX + 1];

	stream_certified_name(identity->session->stream, name, sizeof(name));
	identity->is_certified = name[0] != '\0';
	return ask_for_user(identity->front->identities, NULL,
	    slice_of_string(identity->is_certified ? name : "default"), err);
}

/*
 * Returns the rights of a client that has not logged in, if login is required.
 */
static const struct user *
rights_of_unnamed(struct identity *identity, struct error *err)
{
	struct known_user *now = find_unnamed(identity, err);

	if (now == NULL)
		return NULL;
	if (now->user != NULL && now->user->is_on &&
	    secret_holds(identity, now->user)) {
		identity->user = now;
		return now->user;
	}
	known_release(now);
	return refuse(identity, err);
}

/* For a limited client. */
static const struct user *
ask_for_rights(struct identity *identity, struct error *err)
{
	struct front *front = identity->front;
	uint64_t sequence;

	if (identity->is_expelled)
		return refuse(identity, err);
	if (refresh(front, err) != STATUS_OK)
		return NULL;
	sequence = view_reader_sequence(front->reader);
	/* A token can expire without any change to the store. */
	if (identity->user != NULL && identity->sequence == sequence &&
	    (identity->secret == NULL || strchr(identity->secret, '@') == NULL))
		return identity->user->user;
	identity->sequence = sequence;
	return identity->user != NULL ? rights_by_name(identity, err)
				      : rights_of_unnamed(identity, err);
}

const struct user *
identity_ask_rights(struct identity *identity, struct error *err)
{
	return identity_is_limited(identity)
	    ? ask_for_rights(identity, err)
	    : identity->front->identities->everything;
}

const struct user *
identity_rights(struct identity *identity, struct error *err)
{
	const struct user *user = identity_ask_rights(identity, err);
	struct view_reader *reader = identity->front->reader;
	struct table_misses *misses;

	if (LIKELY(user != NULL) || err->code != STATUS_COLD)
		return user;
	misses = view_reader_defer(reader, NULL);
	user = ask_for_rights(identity, err);
	(void)view_reader_defer(reader, misses);
	return user;
}

bool
identity_is_anonymous(struct identity *identity)
{
	struct error ignored;

	return identity->may_be_anonymous &&
	    identity_rights(identity, &ignored) == NULL;
}

bool
identity_has_default_password(const struct identity *identity)
{
	struct identities *identities = identity->front->identities;
	struct error err;
	struct known_user *known =
	    find_user(identities, slice_of_string("default"), &err);
	bool has_one = known != NULL &&
	    (known->user != NULL ? !known->user->needs_no_password
				 : identity->front->needs_names);

	known_release(known);
	return has_one ||
	    holds_logins(identity->front, slice_of_string("default"));
}

/* Logging in */

void
identity_admit(struct identity *identity)
{
	char name[USER_NAME_BYTES_MAX + 1];

	stream_certified_name(identity->session->stream, name, sizeof(name));
	identity->has_certificate = name[0] != '\0';
	if (!identity->has_certificate)
		return;
	identity->front->is_fresh = false;
	identity->has_user_certificate = identities_has_user(
	    identity->front->identities, slice_of_string(name));
}

bool
identity_has_revoked_certificate(const struct identity *identity)
{
	char name[USER_NAME_BYTES_MAX + 1];

	if (!identity->has_certificate || identity->session->stream == NULL)
		return false;
	stream_certified_name(identity->session->stream, name, sizeof(name));
	return name[0] == '\0';
}

void
identity_log_out(struct identity *identity)
{
	forget(identity);
	identity->is_expelled = false;
}

void
identity_deinit(struct identity *identity)
{
	password_asker_deinit(&identity->asker);
	forget(identity);
}

/*
 * Logs the client in as `known`. `secret` is the index of the secret that
 * matched, or SIZE_MAX if none was needed.
 */
static void
let_in(struct identity *identity, struct known_user *known, size_t secret)
{
	identity_log_out(identity);
	identity->user = known;
	known->owners++;
	identity->sequence = view_reader_sequence(identity->front->reader);
	if (secret != SIZE_MAX) {
		struct slice text = buffer_slice(&known->user->secrets[secret]);

		identity->secret = mem_new(text.size + 1);
		memcpy(identity->secret, text.data, text.size);
	}
}

static void
restore_login(struct identity *identity, const struct known_user *passed,
    struct slice secret)
{
	struct error ignored;
	struct known_user *known = find_user(identity->front->identities,
	    slice_of_string(passed->name), &ignored);

	/* The store is not readable now. Keep the name for the next lookup. */
	if (known == NULL) {
		known = mem_new(sizeof(*known));
		memcpy(known->name, passed->name, sizeof(known->name));
		known->sequence = SEQUENCE_UNKNOWN;
		known->owners = 1;
	}
	identity->user = known;
	identity->sequence = SEQUENCE_UNKNOWN;
	identity->changes = known->sequence != passed->sequence;
	if (secret.size > 0) {
		identity->secret = mem_new(secret.size + 1);
		memcpy(identity->secret, secret.data, secret.size);
	}
}

void
identity_code(struct identity *identity, struct state_coder *coder)
{
	struct known_user user = {0};
	struct slice secret = SLICE_EMPTY;

	identity->is_expelled = state_flag(coder, identity->is_expelled);
	if (!state_flag(coder, identity->user != NULL))
		return;
	if (identity->user != NULL)
		user = *identity->user;
	if (identity->secret != NULL)
		secret = slice_of_string(identity->secret);
	state_text(coder, user.name, sizeof(user.name));
	STATE_NUMBER(coder, user.sequence, UINT64_MAX);
	secret = state_bytes(coder, secret, SIZE_MAX);
	if (state_is_restoring(coder))
		restore_login(identity, &user, secret);
}

struct identity_login
identity_describe(const struct identity *identity)
{
	struct identity_login login = {.is_operator = identity->is_operator,
	    .is_certified = identity->is_certified};

	CHECK(!identity->is_expelled);
	if (identity->user != NULL)
		login.user = slice_of_string(identity->user->name);
	if (identity->secret != NULL)
		login.secret = slice_of_string(identity->secret);
	return login;
}

void
identity_assume(struct identity *identity, const struct identity_login *login)
{
	struct known_user user = {0};

	identity_log_out(identity);
	identity->is_operator = login->is_operator;
	if (login->user.size == 0)
		return;
	text_copy(user.name, sizeof(user.name), login->user);
	restore_login(identity, &user, login->secret);
	identity->is_certified = login->is_certified;
}

void
identity_revoke(struct identity *identity)
{
	forget(identity);
	identity->is_operator = false;
	identity->is_expelled = true;
}

/* Verifies or hashes on a thread. `user` may be NULL. */
static enum identity_verdict
ask(struct identities *identities, struct password_request *asker,
    const struct user *user, struct password_question *question,
    struct buffer *out, struct error *err)
{
	struct buffer secrets = {0};
	enum password_answer answer = PASSWORDS_KNOWN;
	enum status status = STATUS_OK;

	user_list_secrets(user, &secrets);
	question->secrets = buffer_slice(&secrets);
	if (!question->is_login)
		status = user_check_memory(question->secrets, question->asked,
		    &identities->limits, err);
	if (status == STATUS_OK)
		answer =
		    passwords_ask(identities->passwords, asker, question, out);
	if (answer == PASSWORDS_BUSY)
		status = error_set(err, STATUS_BUSY,
		    "too many password checks are pending: try again");
	/* The password is not wrong if it may match a skipped secret. */
	if (question->is_login && answer == PASSWORDS_KNOWN &&
	    buffer_size(out) == 0)
		status = secret_check_memory(
		    question->secrets, &identities->limits, err);
	buffer_deinit(&secrets);
	if (status != STATUS_OK)
		return IDENTITY_FAILED;
	return answer == PASSWORDS_WAIT ? IDENTITY_WAITS : IDENTITY_GRANTED;
}

enum identity_verdict
identity_hash(struct identity *identity, const struct user *user,
    struct slice rules, struct buffer *out, struct error *err)
{
	struct password_question question = {.asked = rules};

	return user_needs_hash(rules)
	    ? ask(identity->front->identities, &identity->asker, user,
		  &question, out, err)
	    : IDENTITY_GRANTED;
}

/*
 * Finds the matching secret by the slow hash. *which is SIZE_MAX if none does.
 */
static enum identity_verdict
find_slowly(struct identity *identity, const struct known_user *known,
    struct slice password, size_t *which, struct error *err)
{
	struct buffer found = {0};
	struct password_question question = {
	    .name = slice_of_string(known->name),
	    .is_login = true,
	    .asked = password,
	    .network = stream_network(identity->session->stream)};
	enum identity_verdict verdict = ask(identity->front->identities,
	    &identity->asker, known->user, &question, &found, err);

	*which = user_find_secret(known->user, buffer_slice(&found));
	buffer_deinit(&found);
	return verdict;
}

static enum identity_verdict
judge(struct identity *identity, struct known_user *known, struct slice secret,
    struct error *err)
{
	const struct user *user = known->user;
	enum identity_verdict verdict = IDENTITY_GRANTED;
	size_t which = SIZE_MAX;
	/* Hash for unknown users too, so that timing does not reveal them. */
	bool needs_slow_hash = user == NULL;

	if (user != NULL && user->is_on && needs_no_secret(identity, user)) {
		let_in(identity, known, SIZE_MAX);
		return IDENTITY_GRANTED;
	}
	for (size_t i = 0;
	     user != NULL && i < user->secret_count && which == SIZE_MAX; i++) {
		struct slice kept = buffer_slice(&user->secrets[i]);

		if (secret_is_slow(kept))
			needs_slow_hash = true;
		else if (secret_matches(kept, secret))
			which = i;
	}
	if (which == SIZE_MAX && needs_slow_hash)
		verdict = find_slowly(identity, known, secret, &which, err);
	if (verdict != IDENTITY_GRANTED)
		return verdict;
	if (which == SIZE_MAX || user == NULL || !user->is_on ||
	    has_ended(buffer_slice(&user->secrets[which])))
		return IDENTITY_DENIED;
	let_in(identity, known, which);
	return IDENTITY_GRANTED;
}

static enum identity_verdict
try_login(struct identity *identity, struct slice name, struct slice secret,
    struct error *err)
{
	struct identities *identities = identity->front->identities;
	struct known_user *known;
	enum identity_verdict verdict;
	bool is_held;

	if (identities_await_first(identities))
		return IDENTITY_WAITS;
	is_held = holds_logins(identity->front, name);
	/* The change may have been stored since this turn of the loop began. */
	if (identities->has_configured_password)
		identity->front->is_fresh = false;
	known = ask_for_user(identities, NULL, name, err);
	if (known == NULL)
		return err->code == STATUS_COLD ? IDENTITY_WAITS
						: IDENTITY_FAILED;
	if (is_held) {
		retry_soon(identities);
		verdict = IDENTITY_WAITS;
	} else if (known->sequence == 0 && !identity->front->needs_names &&
	    slice_equal(name, slice_of_string("default"))) {
		/* If login is not required, any client may be that user. */
		identity_log_out(identity);
		verdict = IDENTITY_GRANTED;
	} else {
		verdict = judge(identity, known, secret, err);
	}
	known_release(known);
	return verdict;
}

enum identity_verdict
identity_log_in(struct identity *identity, struct slice name,
    struct slice secret, struct error *err)
{
	enum identity_verdict verdict = try_login(identity, name, secret, err);

	identity->is_logging_in = verdict == IDENTITY_WAITS;
	return verdict;
}

enum identity_verdict
identity_log_in_token(
    struct identity *identity, struct slice token, struct error *err)
{
	struct slice name = secret_token_user(token);

	return name.size == 0 ? IDENTITY_DENIED
			      : identity_log_in(identity, name, token, err);
}
