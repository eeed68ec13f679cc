#include "frontend/core/worker/cpu_time.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/os/clock.h"
#include "common/os/small_file.h"

uint64_t
cpu_time_used_us(void)
{
	return clock_thread_cpu_ns() / 1000;
}

uint64_t
cpu_time_delayed_us(void)
{
	char text[128];
	uint64_t delayed_ns;

	small_file_text("/proc/thread-self", "schedstat", text, sizeof(text));
	return sscanf(text, "%*u %" SCNu64, &delayed_ns) == 1
	    ? delayed_ns / 1000
	    : 0;
}
