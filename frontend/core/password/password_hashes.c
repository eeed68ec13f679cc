#include "frontend/core/password/password_hashes.h"

#include "common/codec/append.h"
#include "common/codec/secret_line.h"
#include "common/log/log.h"
#include "common/os/clock.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/worker/front.h"

void
password_hashes_reset(struct password_hashes *hashes, struct buffer password)
{
	password_hashes_deinit(hashes);
	*hashes = (struct password_hashes){.front = hashes->front,
	    .asker = hashes->asker,
	    .password = password};
}

static bool
ask(struct password_hashes *hashes, const struct password_question *question,
    struct buffer *out)
{
	return passwords_ask(identities_passwords(hashes->front->identities),
		   &hashes->asker, question, out) == PASSWORDS_KNOWN;
}

static bool
fits_memory(const struct password_hashes *hashes, struct slice secrets,
    struct error *err)
{
	const struct secret_limits limits =
	    identities_hash_limits(hashes->front->settings);

	return secret_check_memory(secrets, &limits, err) == STATUS_OK;
}

enum password_comparison
password_hashes_find(struct password_hashes *hashes, struct slice secrets)
{
	/* As a login, so that this worker's first client needs no hash. */
	const struct password_question question = {.secrets = secrets,
	    .is_login = true,
	    .asked = secret_line_trim(buffer_slice(&hashes->password))};
	struct buffer found = {0};
	struct error ignored;
	bool is_found;

	if (secrets.size == 0)
		return PASSWORD_IS_OTHER;
	if (!fits_memory(hashes, secrets, &ignored))
		return PASSWORD_IS_NOT_COMPARABLE;
	if (!ask(hashes, &question, &found))
		return PASSWORD_COMPARISON_WAITS;
	is_found = buffer_size(&found) > 0;
	buffer_deinit(&found);
	return is_found ? PASSWORD_IS_SAME : PASSWORD_IS_OTHER;
}

static void
append_rule(struct buffer *rules, struct slice password)
{
	struct buffer rule = {0};

	buffer_append_byte(&rule, '>');
	buffer_append_slice(&rule, password);
	sized_append(rules, buffer_slice(&rule));
	buffer_forget(&rule);
}

/* `hashed` is the result of user_hash(). */
static void
take_hashes(struct password_hashes *hashes, struct slice hashed)
{
	struct slice found;
	struct slice created;

	buffer_clear(&hashes->list, SIZE_MAX);
	while (sized_take(&hashed, &found) && sized_take(&hashed, &created))
		sized_append(&hashes->list, found.size > 0 ? found : created);
}

static bool
search_secrets(struct password_hashes *hashes, struct slice secrets)
{
	struct slice password = buffer_slice(&hashes->password);
	struct password_question question = {.secrets = secrets};
	struct buffer hashed = {0};
	struct buffer rules = {0};
	bool is_known;

	append_rule(&rules, secret_line_trim(password));
	if (secret_line_trim(password).size < password.size)
		append_rule(&rules, password);
	question.asked = buffer_slice(&rules);
	is_known = ask(hashes, &question, &hashed);
	if (is_known) {
		take_hashes(hashes, buffer_slice(&hashed));
		buffer_replace(&hashes->compared, secrets);
	}
	buffer_forget(&rules);
	buffer_deinit(&hashed);
	return is_known;
}

/* Returns the first hash that the user has, or an empty slice. */
static struct slice
find_own(const struct password_hashes *hashes, const struct user *user)
{
	struct slice rest = buffer_slice(&hashes->list);
	struct slice hash;

	while (sized_take(&rest, &hash))
		if (user_find_secret(user, hash) != SIZE_MAX)
			return hash;
	return SLICE_EMPTY;
}

bool
password_hashes_search(struct password_hashes *hashes, const struct user *user)
{
	struct buffer secrets = {0};
	struct error err;
	bool is_known;

	if (find_own(hashes, user).size > 0) {
		/* If the user loses this hash, it may gain another. */
		buffer_clear(&hashes->compared, SIZE_MAX);
		hashes->has_skipped = false;
		return true;
	}
	user_list_secrets(user, &secrets);
	is_known = buffer_size(&hashes->list) > 0 &&
	    slice_equal(
		buffer_slice(&secrets), buffer_slice(&hashes->compared));
	if (!is_known && search_secrets(hashes, buffer_slice(&secrets))) {
		is_known = true;
		hashes->has_skipped = find_own(hashes, user).size == 0 &&
		    !fits_memory(hashes, buffer_slice(&secrets), &err);
		if (hashes->has_skipped)
			log_event(LOG_WARN, "password_not_verified",
			    "text=\"%s\"", err.text);
	}
	buffer_deinit(&secrets);
	return is_known;
}

bool
password_hashes_match(
    const struct password_hashes *hashes, const struct user *user)
{
	struct slice own = find_own(hashes, user);

	return own.size > 0 &&
	    !secret_has_ended(own, clock_wall_ms(&clock_system) / 1000);
}

void
password_hashes_deinit(struct password_hashes *hashes)
{
	password_asker_deinit(&hashes->asker);
	buffer_forget(&hashes->password);
	buffer_deinit(&hashes->list);
	buffer_deinit(&hashes->compared);
}
