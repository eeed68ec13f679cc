/* frame_info - the reply to `info`, which PROTOCOL.md specifies. */
#ifndef FRONTEND_BINARY_FRAME_INFO_H
#define FRONTEND_BINARY_FRAME_INFO_H

#include "frontend/binary/frame_call.h"

enum answer frame_info_run(struct frame_call *call);

#endif
