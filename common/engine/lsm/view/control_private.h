/* control_private - an open block, for control.c and control_history.c. */
#ifndef COMMON_ENGINE_LSM_VIEW_CONTROL_PRIVATE_H
#define COMMON_ENGINE_LSM_VIEW_CONTROL_PRIVATE_H

#include "common/engine/lsm/view/control_format.h"

struct control {
	struct control_block *block; /* mapped; read-only for readers */
	struct file *file; /* kept open to be told from another at its path */
};

#endif
