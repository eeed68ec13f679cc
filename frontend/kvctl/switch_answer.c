#include "frontend/kvctl/switch_answer.h"

#include <poll.h>
#include <stdio.h>
#include <strings.h>
#include <sys/wait.h>
#include <unistd.h>

#include "frontend/kvctl/arguments.h"

#define ANSWER_BYTES_MAX 100

void
switch_question_ask(struct switch_question *question, const struct kvctl *kvctl)
{
	const char *const *options = kvctl->arguments->options;

	*question = (struct switch_question){.command = options[OPTION_EXEC]};
	question->is_answered =
	    question->command == NULL && options[OPTION_YES] != NULL;
	if (question->command == NULL)
		return;
	question->pid = fork();
	if (question->pid != 0)
		return;
	execl("/bin/sh", "sh", "-c", question->command, (char *)NULL);
	_exit(127);
}

/* -1 is the command that could not be begun. */
static enum switch_answer
command_answer(pid_t pid)
{
	int outcome;

	if (pid < 0)
		return SWITCH_ANSWER_BACK;
	if (waitpid(pid, &outcome, WNOHANG) == 0)
		return SWITCH_ANSWER_NONE;
	return WIFEXITED(outcome) && WEXITSTATUS(outcome) == 0
	    ? SWITCH_ANSWER_GO
	    : SWITCH_ANSWER_BACK;
}

static enum switch_answer
typed_answer(void)
{
	struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
	char line[ANSWER_BYTES_MAX];

	if (poll(&input, 1, 0) <= 0)
		return SWITCH_ANSWER_NONE;
	if (fgets(line, sizeof(line), stdin) == NULL)
		return SWITCH_ANSWER_BACK;
	return strncasecmp(line, "go", 2) == 0 ? SWITCH_ANSWER_GO
					       : SWITCH_ANSWER_BACK;
}

enum switch_answer
switch_question_answer(const struct switch_question *question)
{
	if (question->is_answered)
		return SWITCH_ANSWER_GO;
	return question->command != NULL ? command_answer(question->pid)
					 : typed_answer();
}
