#include "kvctl/cli/switch_answer.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/mem.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/cli/privacy.h"

#define ANSWER_BYTES_MAX 100
#define COMMAND_WORDS_MAX 256

/* For a system without a shell, such as the container image. */
static void
exec_words(const char *command)
{
	char *words[COMMAND_WORDS_MAX + 1] = {NULL};
	char *rest = mem_dup(command, strlen(command) + 1);
	size_t count = 0;

	while (count < COMMAND_WORDS_MAX &&
	    (words[count] = strtok_r(rest, " \t", &rest)) != NULL)
		count++;
	if (count == 0 || count == COMMAND_WORDS_MAX ||
	    strpbrk(command, "\"'\\$`|&;<>()*?\n") != NULL) {
		fprintf(stderr,
		    "kvctl: there is no /bin/sh, so --exec takes only a "
		    "program "
		    "and plain arguments\n");
		return;
	}
	execvp(words[0], words);
	perror(words[0]);
}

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
	privacy_set_umask(false);
	execl("/bin/sh", "sh", "-c", question->command, (char *)NULL);
	exec_words(question->command);
	_exit(127);
}

enum status
switch_question_look(
    struct switch_question *question, bool gives_up, struct error *err)
{
	struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
	bool has_command = question->command != NULL;
	bool is_there = true;
	char line[ANSWER_BYTES_MAX];
	int outcome = -1; /* of a command that could not be begun */

	if (has_command) {
		is_there = question->pid < 0 ||
		    waitpid(question->pid, &outcome, WNOHANG) != 0;
		question->is_answered = outcome == 0;
	} else if (!question->is_answered) {
		is_there = poll(&input, 1, 0) > 0;
		question->is_answered = is_there &&
		    fgets(line, sizeof(line), stdin) != NULL &&
		    strncasecmp(line, "go", 2) == 0;
	}
	if (!gives_up && (question->is_answered || !is_there))
		return STATUS_OK;
	return error_set(err, STATUS_SHUTDOWN, "%s",
	    has_command ? "the command failed" : "the answer was not go");
}
