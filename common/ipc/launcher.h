/*
 * launcher - what the frontends know of the redis-server of the image
 * kvstore:redis, which starts the node and leaves a companion process.
 * workers/launcher/FORMAT.md describes the requests.
 */
#ifndef COMMON_IPC_LAUNCHER_H
#define COMMON_IPC_LAUNCHER_H

#include <stdbool.h>
#include <stdlib.h>

#define LAUNCHER_VARIABLE "KV_REDIS_IMAGE"
#define LAUNCHER_PASSWORD_VARIABLE "KV_REDIS_IMAGE_HAS_PASSWORD"
#define LAUNCHER_SOCKET_NAME "launcher.sock" /* in the runtime directory */

/* A request is one byte. Its reply is a line of the Redis protocol. */
enum launcher_request {
	LAUNCHER_STOP = 'q', /* carries the descriptor of the client */
	LAUNCHER_SAVE_USERS = 'u',
};

/* Returns true if the launcher has started this node. */
static inline bool
launcher_is_present(void)
{
	return getenv(LAUNCHER_VARIABLE) != NULL;
}

/* Returns true if the launcher has stored a configured password. */
static inline bool
launcher_has_password(void)
{
	return getenv(LAUNCHER_PASSWORD_VARIABLE) != NULL;
}

#endif
