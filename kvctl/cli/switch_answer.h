/*
 * switch_answer - confirms that clients were redirected in a cutover, while
 * writes are paused: by the exit code of --exec, by --yes, or at a prompt.
 */
#ifndef KVCTL_CLI_SWITCH_ANSWER_H
#define KVCTL_CLI_SWITCH_ANSWER_H

#include <stdbool.h>
#include <sys/types.h>

#include "kvctl/cli/kvctl.h"

struct switch_question {
	const char *command; /* NULL: prompt the user */
	pid_t pid;
	bool is_answered; /* with go: at first by --yes */
};

/* Runs the command, if there is one. */
void switch_question_ask(
    struct switch_question *question, const struct kvctl *kvctl);

/*
 * Looks for the answer, and does not wait: OK if there is none yet, or it is
 * go. SHUTDOWN: it is back, or the caller `gives_up`.
 */
enum status switch_question_look(struct switch_question *question,
    bool gives_up, struct error *err) MUST_CHECK;

#endif
