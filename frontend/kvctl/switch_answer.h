/*
 * switch_answer - whether clients were led to the other side of a switch, for
 * which writes wait: by the exit code of --exec, by --yes, or as it is typed.
 */
#ifndef FRONTEND_KVCTL_SWITCH_ANSWER_H
#define FRONTEND_KVCTL_SWITCH_ANSWER_H

#include <stdbool.h>
#include <sys/types.h>

#include "frontend/kvctl/kvctl.h"

enum switch_answer {
	SWITCH_ANSWER_NONE, /* as yet */
	SWITCH_ANSWER_GO,
	SWITCH_ANSWER_BACK,
};

struct switch_question {
	const char *command; /* NULL: somebody types it */
	pid_t pid;
	bool is_answered; /* by --yes */
};

/* Runs the command, if there is one. */
void switch_question_ask(
    struct switch_question *question, const struct kvctl *kvctl);

/* Looks for the answer, and does not wait. */
enum switch_answer
switch_question_answer(const struct switch_question *question);

#endif
