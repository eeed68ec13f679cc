#include "frontend/core/collector/sweep_schedule.h"

#include "common/base/arithmetic.h"

#define NS_PER_MS 1000000u

/* Ordinarily sweeps take 2 % of a processor, and a tenth of the time. */
#define PAUSE_MS_MIN 5000u
#define PAUSE_PER_CPU 50u
#define PAUSE_PER_ELAPSED 10u

/* After a range deletion, and while the disk is short. */
#define URGENT_PAUSE_MS_MIN 1000u
#define URGENT_PAUSE_MS_MAX 20000u
#define URGENT_PAUSE_PER_ELAPSED 10u

static uint64_t
pause_ms(const struct sweep_schedule *schedule, bool is_urgent)
{
	uint64_t urgent_ms =
	    URGENT_PAUSE_PER_ELAPSED * schedule->elapsed_ns / NS_PER_MS;
	uint64_t usual_ns = u64_max(PAUSE_PER_CPU * schedule->cpu_ns,
	    PAUSE_PER_ELAPSED * schedule->elapsed_ns);

	if (!is_urgent)
		return u64_max(PAUSE_MS_MIN, usual_ns / NS_PER_MS);
	return urgent_ms > URGENT_PAUSE_MS_MAX
	    ? URGENT_PAUSE_MS_MAX
	    : u64_max(URGENT_PAUSE_MS_MIN, urgent_ms);
}

bool
sweep_schedule_start(
    struct sweep_schedule *schedule, const struct sweep_facts *facts)
{
	uint64_t newest =
	    u64_max(schedule->newest_range_sequence, facts->range_sequence);
	bool is_urgent =
	    facts->is_disk_short || newest > schedule->range_sequence;

	schedule->newest_range_sequence = newest;
	if (schedule->is_complete &&
	    schedule->write_count == facts->write_count)
		return false;
	if (schedule->ended_ms != 0 &&
	    facts->now_ms < schedule->ended_ms + pause_ms(schedule, is_urgent))
		return false;
	*schedule = (struct sweep_schedule){.is_complete = true,
	    .write_count = facts->write_count,
	    .range_sequence = newest,
	    .newest_range_sequence = newest};
	return true;
}

void
sweep_schedule_count(struct sweep_schedule *schedule, uint64_t cpu_ns,
    uint64_t elapsed_ns, uint64_t now_ms)
{
	schedule->cpu_ns += cpu_ns;
	schedule->elapsed_ns += elapsed_ns;
	schedule->ended_ms = now_ms;
}

void
sweep_schedule_repeat(struct sweep_schedule *schedule)
{
	schedule->is_complete = false;
}
