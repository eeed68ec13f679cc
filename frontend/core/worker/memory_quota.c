#include "frontend/core/worker/memory_quota.h"

#include "common/base/check.h"
#include "common/metrics/metrics.h"

void
memory_quota_init(struct memory_quota *quota, size_t bytes_max)
{
	*quota = (struct memory_quota){.bytes_max = bytes_max};
	TAILQ_INIT(&quota->claims);
}

void
memory_quota_set_reserve(
    struct memory_quota *quota, size_t bytes, size_t small_bytes_max)
{
	quota->reserve_bytes_max = bytes;
	quota->small_bytes_max = small_bytes_max;
}

static size_t
bytes_in_reserve(const struct memory_claim *claim)
{
	return claim->is_in_reserve ? claim->bytes : 0;
}

/* Whether a waiting claim has priority over this one. */
static bool
must_yield(const struct memory_quota *quota, const struct memory_claim *claim)
{
	const struct memory_claim *other;
	bool is_older = true;

	TAILQ_FOREACH(other, &quota->claims, link) {
		if (other == claim)
			is_older = false;
		else if (other->waits &&
		    (claim->bytes == 0 ? is_older && other->bytes == 0
				       : is_older || other->bytes == 0))
			return true;
	}
	return false;
}

static bool
fits_quota(const struct memory_quota *quota, const struct memory_claim *claim)
{
	size_t others = (quota->bytes - claim->bytes) -
	    (quota->reserve_bytes - bytes_in_reserve(claim));

	return claim == TAILQ_FIRST(&quota->claims) ||
	    (others + claim->wanted <= quota->bytes_max &&
		!must_yield(quota, claim));
}

static bool
fits_reserve(const struct memory_quota *quota, const struct memory_claim *claim)
{
	return claim->wanted <= quota->small_bytes_max &&
	    quota->reserve_bytes - bytes_in_reserve(claim) + claim->wanted <=
	    quota->reserve_bytes_max;
}

static void
set_granted(struct memory_quota *quota, struct memory_claim *claim,
    size_t bytes, bool is_in_reserve)
{
	quota->bytes -= claim->bytes;
	quota->reserve_bytes -= bytes_in_reserve(claim);
	claim->bytes = bytes;
	claim->is_in_reserve = is_in_reserve;
	quota->bytes += claim->bytes;
	quota->reserve_bytes += bytes_in_reserve(claim);
}

static bool
try_grant(struct memory_quota *quota, struct memory_claim *claim)
{
	bool fits = fits_quota(quota, claim);

	claim->waits = !fits && !fits_reserve(quota, claim);
	if (!claim->waits)
		set_granted(quota, claim, claim->wanted, !fits);
	return !claim->waits;
}

/* The second pass serves the growing claims that yielded to later ones. */
static void
grant_waiting(struct memory_quota *quota)
{
	struct memory_claim *claim;

	for (int pass = 0; pass < 2; pass++)
		TAILQ_FOREACH(claim, &quota->claims, link)
			if (claim->waits && try_grant(quota, claim))
				claim->on_grant(claim);
}

void
memory_quota_resize(struct memory_quota *quota, size_t bytes_max)
{
	quota->bytes_max = bytes_max;
	grant_waiting(quota);
}

static void
set_wanted(struct memory_quota *quota, struct memory_claim *claim, size_t bytes)
{
	claim->wanted = bytes > claim->bytes ? bytes : claim->bytes;
	if (claim->is_listed)
		return;
	TAILQ_INSERT_TAIL(&quota->claims, claim, link);
	claim->is_listed = true;
	claim->since_ms = 0;
}

bool
memory_quota_ask(
    struct memory_quota *quota, struct memory_claim *claim, size_t bytes)
{
	set_wanted(quota, claim, bytes);
	if (!try_grant(quota, claim) && quota->on_exhausted != NULL)
		quota->on_exhausted(quota->context);
	return !claim->waits;
}

/* A single claim may have any size. */
static bool
is_exceeded(const struct memory_quota *quota)
{
	return quota->bytes - quota->reserve_bytes > quota->bytes_max &&
	    quota->bytes > TAILQ_FIRST(&quota->claims)->bytes;
}

void
memory_quota_take(
    struct memory_quota *quota, struct memory_claim *claim, size_t bytes)
{
	set_wanted(quota, claim, bytes);
	claim->waits = false;
	set_granted(quota, claim, claim->wanted,
	    claim->is_in_reserve && fits_reserve(quota, claim));
	if (is_exceeded(quota) && quota->on_exhausted != NULL)
		quota->on_exhausted(quota->context);
}

void
memory_quota_renew(
    struct memory_quota *quota, struct memory_claim *claim, size_t bytes)
{
	CHECK(claim->waits);
	set_granted(quota, claim, 0, false);
	claim->wanted = bytes;
	claim->since_ms = 0;
	grant_waiting(quota);
}

void
memory_quota_shrink(
    struct memory_quota *quota, struct memory_claim *claim, size_t bytes)
{
	if (bytes == 0 || claim->bytes == 0) {
		memory_quota_release(quota, claim);
		return;
	}
	claim->wanted = bytes < claim->bytes ? bytes : claim->bytes;
	claim->waits = false;
	set_granted(quota, claim, claim->wanted, claim->is_in_reserve);
	grant_waiting(quota);
}

bool
memory_quota_has_waiting(const struct memory_quota *quota)
{
	const struct memory_claim *claim;

	TAILQ_FOREACH(claim, &quota->claims, link)
		if (claim->waits)
			return true;
	return false;
}

bool
memory_quota_spool_slow(struct memory_quota *quota)
{
	struct memory_claim *claim;
	struct memory_claim *next;
	bool has_slow = false;

	if (!memory_quota_has_waiting(quota) && !is_exceeded(quota))
		return false;
	/* Decide first: spooling one claim grants others. */
	TAILQ_FOREACH(claim, &quota->claims, link) {
		bool is_slow = claim->bytes > 0 && claim->is_slow != NULL &&
		    claim->is_slow(claim);

		claim->must_spool =
		    is_slow || (claim->waits && claim->spool != NULL);
		has_slow |= is_slow;
	}
	for (claim = TAILQ_FIRST(&quota->claims); has_slow && claim != NULL;
	     claim = next) {
		next = TAILQ_NEXT(claim, link);
		if (claim->must_spool)
			claim->spool(claim);
	}
	return true;
}

static struct memory_claim *
find_largest_evictable(const struct memory_quota *quota)
{
	struct memory_claim *largest = NULL;
	struct memory_claim *claim;

	TAILQ_FOREACH(claim, &quota->claims, link)
		if (claim->is_evictable &&
		    (largest == NULL || claim->bytes > largest->bytes))
			largest = claim;
	return largest;
}

void
memory_quota_evict_stalled(struct memory_quota *quota)
{
	struct memory_claim *claim;
	size_t needed = 0;
	size_t used = quota->bytes;

	TAILQ_FOREACH(claim, &quota->claims, link) {
		bool is_stalled =
		    claim->is_stalled != NULL && claim->is_stalled(claim);

		claim->is_evictable = is_stalled && claim->bytes > 0;
		if (claim->waits && !is_stalled)
			needed += claim->wanted - claim->bytes;
	}
	while (needed > 0 && used + needed > quota->bytes_max &&
	    (claim = find_largest_evictable(quota)) != NULL) {
		used -= claim->bytes;
		claim->is_evictable = false;
		metrics_add(METRIC_CLIENTS_EVICTED, 0, 0, 1);
		claim->evict(claim);
	}
}

void
memory_quota_check(
    struct memory_quota *quota, uint64_t now_ms, uint64_t patience_ms)
{
	struct memory_claim *claim;
	struct memory_claim *next;
	bool some_wait = memory_quota_has_waiting(quota);

	for (claim = TAILQ_FIRST(&quota->claims); claim != NULL; claim = next) {
		next = TAILQ_NEXT(claim, link);
		if (claim->waits || claim->on_late == NULL)
			continue;
		if (claim->since_ms == 0)
			claim->since_ms = now_ms;
		if (some_wait && now_ms - claim->since_ms > patience_ms)
			claim->on_late(claim);
	}
}

void
memory_quota_release(struct memory_quota *quota, struct memory_claim *claim)
{
	if (!claim->is_listed)
		return;
	TAILQ_REMOVE(&quota->claims, claim, link);
	set_granted(quota, claim, 0, false);
	claim->is_listed = false;
	claim->waits = false;
	grant_waiting(quota);
}
