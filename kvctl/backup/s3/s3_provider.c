#include "kvctl/backup/s3/s3_provider.h"

#include <pthread.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/client/moment.h"
#include "kvctl/backup/s3/s3_sources.h"

#define MARGIN_MS_MAX ((uint64_t)15 * 60 * 1000)
/* An issuer may repeat credentials that are about to expire. */
#define RENEWAL_PAUSE_MS_MIN 1000
#define RETRY_PAUSE_MS_MAX 30000
#define LIFETIME_S_MAX UINT32_MAX

struct s3_provider {
	struct s3_settings settings;
	/* Held by the thread that reads a source. It guards `source`. */
	pthread_mutex_t reading;
	const struct s3_source *source; /* NULL: none has worked yet */
	/* Guards the remaining fields, and is never held during a wait. */
	pthread_mutex_t lock;
	struct s3_credentials issued;
	/* On the monotonic clock; 0 while nothing is issued. */
	uint64_t renew_ms;
	uint64_t end_ms;
};

enum freshness {
	EXPIRED,
	DUE,
	FRESH
};

struct s3_provider *
s3_provider_create(const struct s3_settings *settings)
{
	struct s3_provider *provider = mem_new(sizeof(*provider));

	provider->settings = *settings;
	pthread_mutex_init(&provider->reading, NULL);
	pthread_mutex_init(&provider->lock, NULL);
	return provider;
}

void
s3_provider_close(struct s3_provider *provider)
{
	pthread_mutex_destroy(&provider->reading);
	pthread_mutex_destroy(&provider->lock);
	explicit_bzero(provider, sizeof(*provider));
	mem_free(provider);
}

static enum freshness
copy_issued(struct s3_provider *provider, struct s3_credentials *out)
{
	uint64_t now_ms = moment_ms();
	enum freshness freshness = EXPIRED;

	pthread_mutex_lock(&provider->lock);
	if (now_ms < provider->renew_ms)
		freshness = FRESH;
	else if (now_ms < provider->end_ms)
		freshness = DUE;
	if (freshness != EXPIRED)
		*out = provider->issued;
	pthread_mutex_unlock(&provider->lock);
	return freshness;
}

static void
keep_issued(struct s3_provider *provider, const struct s3_credentials *issued,
    uint64_t asked_ms)
{
	uint64_t lifetime_ms = 1000 *
	    (issued->expires ? u64_min(issued->lifetime_s, LIFETIME_S_MAX)
			     : LIFETIME_S_MAX);

	pthread_mutex_lock(&provider->lock);
	provider->issued = *issued;
	provider->end_ms = asked_ms + lifetime_ms;
	provider->renew_ms = u64_max(moment_ms() + RENEWAL_PAUSE_MS_MIN,
	    provider->end_ms - u64_min(lifetime_ms / 2, MARGIN_MS_MAX));
	pthread_mutex_unlock(&provider->lock);
}

/* Spares a failing issuer a call for each request. */
static void
postpone_renewal(struct s3_provider *provider)
{
	uint64_t now_ms = moment_ms();

	pthread_mutex_lock(&provider->lock);
	provider->renew_ms = now_ms +
	    u64_min(
		u64_excess(provider->end_ms, now_ms) / 4, RETRY_PAUSE_MS_MAX);
	pthread_mutex_unlock(&provider->lock);
}

static enum status
read_source(struct s3_provider *provider, const struct s3_link *link,
    struct s3_credentials *out, struct error *err)
{
	uint64_t asked_ms = moment_ms();
	enum status status = s3_sources_read(
	    &provider->settings, link, &provider->source, out, err);

	if (status == STATUS_OK && out->origin == S3_ISSUED)
		keep_issued(provider, out, asked_ms);
	if (status == STATUS_OK || status == STATUS_SHUTDOWN)
		return status;
	if (copy_issued(provider, out) != EXPIRED) {
		postpone_renewal(provider);
		return STATUS_OK;
	}
	/* A file of keys, or of a token, may be in the middle of a rewrite. */
	if (status == STATUS_INVALID && provider->source != NULL)
		err->code = STATUS_UNAVAILABLE;
	return err->code;
}

enum status
s3_provider_get(struct s3_provider *provider, const struct s3_link *link,
    struct s3_credentials *out, struct error *err)
{
	enum freshness freshness = copy_issued(provider, out);
	enum status status = STATUS_OK;

	if (freshness == EXPIRED)
		pthread_mutex_lock(&provider->reading);
	else if (freshness == FRESH ||
	    pthread_mutex_trylock(&provider->reading) != 0)
		return STATUS_OK;
	/* Another thread may have renewed them meanwhile. */
	if (copy_issued(provider, out) != FRESH)
		status = read_source(provider, link, out, err);
	pthread_mutex_unlock(&provider->reading);
	return status;
}

void
s3_provider_reject(
    struct s3_provider *provider, const struct s3_credentials *rejected)
{
	pthread_mutex_lock(&provider->lock);
	if (s3_credentials_equal(&provider->issued, rejected))
		provider->renew_ms = provider->end_ms = 0;
	pthread_mutex_unlock(&provider->lock);
}
