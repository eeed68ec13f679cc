#include "kvctl/backup/s3/s3_process.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "common/client/moment.h"

#define WORDS_MAX 100
#define OUTPUT_BYTES_MAX (64u << 10)
#define READ_BYTES 4096
/* The program may ask a person for a one-time password. */
#define TIMEOUT_MS_MIN 60000
/* The pause between the end of its output and a look for its exit. */
#define EXIT_POLL_MS 2

bool
s3_process_split(struct slice command, struct buffer *out)
{
	bool is_in_word = false;
	uint8_t quote = 0;

	for (size_t i = 0; i < command.size; i++) {
		uint8_t byte = command.data[i];
		uint8_t next = i + 1 < command.size ? command.data[i + 1] : 0;

		if (quote == 0 && isspace(byte)) {
			if (is_in_word)
				buffer_append_byte(out, '\0');
			is_in_word = false;
			continue;
		}
		if (quote == 0 && !is_in_word && byte == '#')
			break;
		is_in_word = true;
		if (byte == '\\' && next != 0 &&
		    (quote == 0 ||
			(quote == '"' && (next == '"' || next == '\\'))))
			buffer_append_byte(out, command.data[++i]);
		else if (quote == 0 ? byte == '"' || byte == '\''
				    : byte == quote)
			quote = quote == 0 ? byte : 0;
		else
			buffer_append_byte(out, byte);
	}
	if (is_in_word)
		buffer_append_byte(out, '\0');
	return quote == 0;
}

struct child {
	pid_t pid; /* 0: it has ended */
	int result; /* of waitpid() */
	int fd; /* its standard output; -1 after the end */
	struct buffer output;
};

static enum status
start_child(struct buffer *text, struct child *child, struct error *err)
{
	char *words[WORDS_MAX + 1] = {0};
	posix_spawn_file_actions_t actions;
	size_t count = 0;
	int fds[2];
	int error;

	for (size_t at = 0; at < buffer_size(text); count++) {
		if (count == WORDS_MAX)
			return error_set(err, STATUS_INVALID,
			    "the command has more than %d words", WORDS_MAX);
		words[count] = (char *)text->data + at;
		at += strlen(words[count]) + 1;
	}
	if (count == 0)
		return error_set(err, STATUS_INVALID, "the command is empty");
	if (pipe2(fds, O_CLOEXEC) != 0)
		return error_set_errno(err, errno, "pipe");
	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, fds[1], STDOUT_FILENO);
	posix_spawn_file_actions_addopen(
	    &actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
	error =
	    posix_spawnp(&child->pid, words[0], &actions, NULL, words, environ);
	posix_spawn_file_actions_destroy(&actions);
	close(fds[1]);
	child->fd = fds[0];
	if (error == 0)
		return STATUS_OK;
	child->pid = 0;
	/* A shell's NAME=VALUE before the program may be a secret. */
	error_set_errno(err, error, "cannot run %.*s",
	    (int)u64_min(strcspn(words[0], "="), 100), words[0]);
	return err->code = STATUS_INVALID;
}

/* Returns true if bytes have arrived within the time. */
static bool
read_output(struct child *child, int timeout_ms)
{
	struct pollfd input = {.fd = child->fd, .events = POLLIN};
	ssize_t size;

	if (poll(&input, 1, timeout_ms) <= 0)
		return false;
	size = read(
	    child->fd, buffer_reserve(&child->output, READ_BYTES), READ_BYTES);
	if (size > 0) {
		buffer_commit(&child->output, (size_t)size);
		return true;
	}
	close(child->fd);
	child->fd = -1;
	return false;
}

/* Waits for the exit, because an agent that it starts may keep the pipe. */
static enum status
await_child(struct child *child, const struct s3_link *link, struct error *err)
{
	uint64_t timeout_ms = u64_max(link->timeout_ms, TIMEOUT_MS_MIN);
	uint64_t end_ms = moment_ms() + timeout_ms;

	while (buffer_size(&child->output) <= OUTPUT_BYTES_MAX) {
		if (child->pid != 0 &&
		    waitpid(child->pid, &child->result, WNOHANG) != 0)
			child->pid = 0;
		if (child->pid == 0) {
			if (!read_output(child, 0))
				return STATUS_OK;
			continue;
		}
		if (s3_link_observe(link, 0, err) != STATUS_OK)
			return err->code;
		if (moment_ms() >= end_ms)
			return error_set(err, STATUS_TIMEOUT,
			    "the program did not finish in %u s",
			    (unsigned)(timeout_ms / 1000));
		(void)read_output(
		    child, child->fd >= 0 ? S3_OBSERVE_MS : EXIT_POLL_MS);
	}
	return error_set(err, STATUS_INVALID,
	    "the program printed more than %u bytes", OUTPUT_BYTES_MAX);
}

static enum status
decode_result(
    const struct child *child, struct s3_credentials *out, struct error *err)
{
	int result = child->result;

	if (result != 0)
		return error_set(err, STATUS_INVALID,
		    "the program ended with %s %d",
		    WIFEXITED(result) ? "exit code" : "signal",
		    WIFEXITED(result) ? WEXITSTATUS(result) : WTERMSIG(result));
	return s3_credentials_decode(buffer_slice(&child->output),
	    S3_JSON_PROCESS, clock_wall_ms(&clock_system) / 1000, out, err);
}

enum status
s3_process_run(struct slice command, const struct s3_link *link,
    struct s3_credentials *out, struct error *err)
{
	struct child child = {.fd = -1};
	struct buffer words = {0};
	enum status status = s3_process_split(command, &words)
	    ? start_child(&words, &child, err)
	    : error_set(err, STATUS_INVALID, "a quote is not closed");

	if (status == STATUS_OK)
		status = await_child(&child, link, err);
	if (status == STATUS_OK)
		status = decode_result(&child, out, err);
	if (child.pid != 0) {
		(void)kill(child.pid, SIGKILL);
		while (waitpid(child.pid, NULL, 0) < 0 && errno == EINTR)
			continue;
	}
	if (child.fd >= 0)
		close(child.fd);
	buffer_forget(&child.output);
	buffer_forget(&words);
	return status;
}
