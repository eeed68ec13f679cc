/* script_pubsub - counts the subscribers for PUBLISH and PUBSUB in scripts. */
#ifndef WORKERS_SCRIPT_SCRIPT_PUBSUB_H
#define WORKERS_SCRIPT_SCRIPT_PUBSUB_H

#include "frontend/redis/commands/resp_table.h"

struct resp_call;
struct subscription_reader;

/* Returns true for the subcommands of PUBSUB other than HELP. */
static inline bool
script_pubsub_is_query(const struct resp_command *command)
{
	return (command->flags & CMD_PUBSUB) != 0 && command->container != NULL;
}

/* Writes the reply to such a query, or to a PUBLISH or SPUBLISH. */
void
script_pubsub_reply(struct subscription_reader *reader, struct resp_call *call);

#endif
