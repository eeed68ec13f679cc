/* frame_values - checks the mutations and opaque values of a write request. */
#ifndef FRONTEND_BINARY_FRAME_VALUES_H
#define FRONTEND_BINARY_FRAME_VALUES_H

#include "common/protocols/binary/frame_request.h"

/* INVALID explains the fault. In a batch, *index advances to its command. */
enum status frame_values_check(const struct frame_request *request,
    uint32_t *index, struct error *err) MUST_CHECK;

#endif
