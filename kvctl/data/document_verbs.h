/*
 * document_verbs - put, get and delete on JSON documents, as JSON.SET,
 * JSON.MERGE, JSON.GET and JSON.DEL.
 */
#ifndef KVCTL_DATA_DOCUMENT_VERBS_H
#define KVCTL_DATA_DOCUMENT_VERBS_H

#include "kvctl/cli/kvctl.h"

struct frame_request;

/*
 * For --merge or --path. `request` has the value, its time to live and its
 * condition.
 */
enum exit_code
document_put(const struct kvctl *kvctl, const struct frame_request *request);

/* These need --path. */
enum exit_code document_get(const struct kvctl *kvctl);
enum exit_code document_delete(const struct kvctl *kvctl);

#endif
