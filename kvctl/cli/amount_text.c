#include "kvctl/cli/amount_text.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>

void
amount_text_duration(uint64_t microseconds, char out[AMOUNT_TEXT_BYTES])
{
	double amount = (double)microseconds;

	if (microseconds < 1000)
		snprintf(
		    out, AMOUNT_TEXT_BYTES, "%" PRIu64 " us", microseconds);
	else if (amount < 99950)
		snprintf(out, AMOUNT_TEXT_BYTES, "%.1f ms", amount / 1e3);
	else if (amount < 999500)
		snprintf(out, AMOUNT_TEXT_BYTES, "%.0f ms", amount / 1e3);
	else
		snprintf(out, AMOUNT_TEXT_BYTES, "%.1f s", amount / 1e6);
}

void
amount_text_count(uint64_t count, char out[AMOUNT_TEXT_BYTES])
{
	char digits[24];
	int size = snprintf(digits, sizeof(digits), "%" PRIu64, count);
	size_t end = 0;

	for (int i = 0; i < size; i++) {
		if (i > 0 && (size - i) % 3 == 0)
			out[end++] = ',';
		out[end++] = digits[i];
	}
	out[end] = '\0';
}

void
amount_text_size(uint64_t bytes, char out[AMOUNT_TEXT_BYTES])
{
	static const char *const units[] = {"KiB", "MiB", "GiB", "TiB"};
	double amount = (double)bytes / 1024;
	size_t unit = 0;

	if (bytes < 1024) {
		snprintf(out, AMOUNT_TEXT_BYTES, "%" PRIu64 " B", bytes);
		return;
	}
	while (amount >= 1023.95 && unit < 3) {
		amount /= 1024;
		unit++;
	}
	snprintf(out, AMOUNT_TEXT_BYTES, "%.1f %s", amount, units[unit]);
}

const char *
amount_text_plural(long long count)
{
	return count == 1 ? "" : "s";
}
