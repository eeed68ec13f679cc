/*
 * virtual_time - makes a test of a loop independent of the machine's load.
 *
 * In a program that is linked with this module, the monotonic clock stands
 * still while the loop has work. When the loop would block, the clock jumps to
 * its next timer. So a timer expires only after all earlier events are handled.
 *
 * Limits  One loop at a time, on one thread. The loop does not wait for other
 *         threads or processes while one of its timers is running.
 */
#ifndef TESTS_SUPPORT_LOOP_VIRTUAL_TIME_H
#define TESTS_SUPPORT_LOOP_VIRTUAL_TIME_H

#include <stdint.h>

/* Takes the place of a sleep, or of slow work. */
void virtual_time_advance(uint64_t ms);

#endif
