#include "replicator/node/log_ages.h"

#include <string.h>

/* Returns the place of the first sample that has entries after `index`. */
static size_t
find_after(const struct log_ages *ages, uint64_t index)
{
	size_t place = ages->count;

	while (place > 0 && ages->samples[place - 1].index > index)
		place--;
	return place;
}

/* Merges the two neighbours that are closest, relative to their age. */
static void
merge_closest(struct log_ages *ages, uint64_t now_ms)
{
	struct log_sample *samples = ages->samples;
	double least_error = 0;
	size_t best = 0;

	for (size_t i = 1; i < ages->count; i++) {
		double error =
		    (double)(samples[i].at_ms - samples[i - 1].at_ms) /
		    (double)(now_ms - samples[i].at_ms + 1);

		if (best == 0 || error < least_error) {
			least_error = error;
			best = i;
		}
	}
	samples[best].at_ms = samples[best - 1].at_ms;
	memmove(&samples[best - 1], &samples[best],
	    (ages->count - best) * sizeof(*samples));
	ages->count--;
}

void
log_ages_note(struct log_ages *ages, uint64_t index, uint64_t now_ms)
{
	size_t place;

	if (index == 0)
		return;
	place = find_after(ages, index - 1);
	if (place < ages->count) {
		ages->samples[place].index = index;
		ages->count = place + 1;
		return;
	}
	if (ages->count == LOG_AGES_SAMPLES_MAX)
		merge_closest(ages, now_ms);
	ages->samples[ages->count++] = (struct log_sample){index, now_ms};
}

uint64_t
log_ages_lag_ms(const struct log_ages *ages, uint64_t index, uint64_t now_ms)
{
	size_t place = find_after(ages, index);

	return place < ages->count ? now_ms - ages->samples[place].at_ms : 0;
}
