/*
 * data_verbs - what the verbs on keys share.
 *
 * Private to kvctl.
 */
#ifndef KVCTL_DATA_DATA_VERBS_H
#define KVCTL_DATA_DATA_VERBS_H

#include "kvctl/cli/kvctl.h"

struct frame_request;

/* Takes --if-absent, --if-present or --if-sequence; else has said why not. */
enum exit_code
data_take_condition(const struct kvctl *kvctl, struct frame_request *request);

/* Appends the keys that the words name; else has said which one is wrong. */
enum exit_code data_take_keys(const struct kvctl *kvctl,
    void (*add)(struct buffer *list, struct slice key), struct buffer *list);

/* Parses a time to live. MISUSED, after it has printed the reason. */
enum exit_code data_take_ttl(const char *text, uint64_t *ttl_ms);

#endif
