/*
 * group_value - applies mutations to the consumer groups of a stream.
 *
 * Private to common/engine/apply. group_value.c opens the group, and has
 * XGROUP. group_deliveries.c has XREADGROUP and the claims, and group_acks.c
 * has XACK, XACKDEL and XDELEX. A missing key or group is not a failure here,
 * but a status in the result, because the error messages of Redis name both.
 */
#ifndef COMMON_ENGINE_APPLY_STREAMS_GROUP_VALUE_H
#define COMMON_ENGINE_APPLY_STREAMS_GROUP_VALUE_H

#include "common/engine/apply/streams/group_work.h"

/* Returns true for a GROUP_CONTINUES after a mutation that lacked its group. */
bool group_value_is_skipped(struct step *step);

enum status
group_value_change(struct ordered *value, struct error *err) MUST_CHECK;

enum status
group_deliver(struct group_work *work, struct error *err) MUST_CHECK;

/* Also runs if the key or the group is missing. */
enum status
group_acknowledge(struct group_work *work, struct error *err) MUST_CHECK;

#endif
