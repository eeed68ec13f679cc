#include "kvctl/backup/s3/s3_request.h"

#include "common/base/arithmetic.h"
#include "common/base/backoff.h"
#include "common/os/random.h"
#include "common/os/sleep.h"
#include "common/client/moment.h"
#include "kvctl/backup/s3/s3_provider.h"

#define BACKOFF_MS_FIRST 100
#define BACKOFF_MS_MAX 10000
/* How long a patient channel retries. Throttling often lasts a minute. */
#define PATIENCE_MS 120000
#define RESTARTS_MAX 3

/* The failures since a request last made progress. */
struct failures {
	unsigned count;
	uint64_t first_ms;
	uint64_t delay_ms; /* after the last one, without jitter */
	bool is_throttled; /* any of them */
	bool has_renewed; /* the credentials, after the server rejected them */
};

/*
 * Runs one attempt. A refusal is temporary if there are other credentials by
 * now: these may have expired, or been revoked, on their way.
 */
static enum status
try_once(struct s3_channel *channel, struct s3_request *request,
    struct failures *failures, struct error *err)
{
	struct s3_provider *provider = channel->provider;
	struct s3_credentials used;
	struct s3_credentials current;
	struct error ignored;
	enum status status = s3_link_observe(&channel->link, 0, err);

	if (status == STATUS_OK)
		status = s3_provider_get(provider, &channel->link, &used, err);
	failures->is_throttled |= status == STATUS_BUSY;
	if (status != STATUS_OK)
		return status == STATUS_BUSY ? (err->code = STATUS_UNAVAILABLE)
					     : status;
	request->is_throttled = request->is_unauthenticated = false;
	status = s3_attempt_run(channel, request, &used, err);
	failures->is_throttled |= request->is_throttled;
	/* An issuer always has new ones, so a wrong role would never fail. */
	if (request->is_unauthenticated &&
	    (!failures->has_renewed || status == STATUS_UNAVAILABLE)) {
		s3_provider_reject(provider, &used);
		failures->has_renewed = true;
	}
	if ((status == STATUS_INVALID || status == STATUS_CONFLICT) &&
	    (s3_provider_get(provider, &channel->link, &current, &ignored) !=
		    STATUS_OK ||
		!s3_credentials_equal(&used, &current)))
		return err->code = STATUS_UNAVAILABLE;
	return status;
}

/*
 * Waits for a random 50 to 100 % of a delay that doubles with each failure. The
 * time since the failed attempt started counts as part of it.
 */
static enum status
back_off(const struct s3_channel *channel, struct failures *failures,
    uint64_t started_ms, struct error *err)
{
	uint64_t delay_ms =
	    backoff_next(failures->delay_ms, BACKOFF_MS_FIRST, BACKOFF_MS_MAX);
	uint64_t jitter;
	uint64_t end_ms;

	failures->delay_ms = delay_ms;
	random_fill(&jitter, sizeof(jitter));
	end_ms = started_ms + delay_ms - jitter % (delay_ms / 2);
	for (uint64_t now_ms = moment_ms(); now_ms < end_ms;
	     now_ms = moment_ms()) {
		if (s3_link_observe(&channel->link, 0, err) != STATUS_OK)
			return err->code;
		sleep_ms(u64_min(end_ms - now_ms, S3_OBSERVE_MS));
	}
	return STATUS_OK;
}

/* A server that has never answered is more likely mistyped than down. */
static bool
may_retry(const struct s3_channel *channel, const struct failures *failures)
{
	return failures->count < channel->settings.attempts_max ||
	    (channel->settings.is_patient &&
		(failures->is_throttled || channel->has_succeeded) &&
		moment_ms() < failures->first_ms + PATIENCE_MS);
}

enum status
s3_request_run(
    struct s3_channel *channel, struct s3_request *request, struct error *err)
{
	const struct s3_sink *sink = request->sink;
	/* Only a new maximum is progress, since a server may ignore Range. */
	uint64_t reached = sink != NULL ? sink->size : 0;
	struct failures failures = {0};
	unsigned restarts = 0;

	for (;;) {
		uint64_t started_ms = moment_ms();
		enum status status = try_once(channel, request, &failures, err);

		if (status != STATUS_UNAVAILABLE && status != STATUS_TIMEOUT)
			return status;
		/* A new connection may reach a healthier server. */
		s3_link_disconnect(&channel->link);
		if (sink != NULL && sink->is_resumable &&
		    sink->size > reached) {
			reached = sink->size;
			failures = (struct failures){0};
			continue;
		}
		/* The object was replaced, and its download starts again. */
		if (reached > 0 && sink->size == 0 && restarts++ < RESTARTS_MAX)
			reached = 0;
		if (failures.count++ == 0)
			failures.first_ms = moment_ms();
		/* An address may accept connections, and then not serve. */
		channel->link.first_address++;
		if (!may_retry(channel, &failures))
			return failures.count == 1
			    ? status
			    : error_wrap(
				  err, "after %u attempts", failures.count);
		if (back_off(channel, &failures, started_ms, err) != STATUS_OK)
			return err->code;
	}
}
