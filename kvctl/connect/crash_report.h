/*
 * crash_report - finds the report that storaged leaves in a crash loop.
 */
#ifndef KVCTL_CONNECT_CRASH_REPORT_H
#define KVCTL_CONNECT_CRASH_REPORT_H

#include <stdbool.h>

#include "common/store/crash_record.h"

struct kvctl;

/* Returns true if out->report has one. The node need not be running. */
bool crash_report_find(const struct kvctl *kvctl, struct crash_record *out);

#endif
