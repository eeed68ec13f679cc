#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/log/log.h"
#include "tests/support/suite.h"

/* A pipe in the place of stderr, which makes nobody wait. */
struct reader {
	int stderr_fd; /* the true one */
	int fd;
	char text[1 << 17]; /* what was read last */
};

static void
reader_init(struct reader *reader)
{
	int ends[2];

	CU_ASSERT_FATAL(pipe(ends) == 0);
	CU_ASSERT_FATAL(fcntl(ends[1], F_SETFL, O_NONBLOCK) == 0);
	CU_ASSERT_FATAL(fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0);
	reader->fd = ends[0];
	reader->stderr_fd = dup(STDERR_FILENO);
	CU_ASSERT_FATAL(dup2(ends[1], STDERR_FILENO) == STDERR_FILENO);
	close(ends[1]);
	(void)unsetenv("JOURNAL_STREAM");
	log_open("test", LOG_INFO);
}

static void
reader_deinit(struct reader *reader)
{
	(void)dup2(reader->stderr_fd, STDERR_FILENO);
	close(reader->stderr_fd);
	close(reader->fd);
}

static const char *
reader_read(struct reader *reader)
{
	ssize_t got = read(reader->fd, reader->text, sizeof(reader->text) - 1);

	reader->text[got > 0 ? got : 0] = '\0';
	return reader->text;
}

static void
line_begins_with_its_time(void)
{
	static const char pattern[] = "0000-00-00T00:00:00.000Z ";
	static struct reader reader;
	const char *line;

	reader_init(&reader);
	log_event(LOG_DEBUG, "not_wanted", "%s", "");
	log_event(LOG_WARN, "some", "text=\"%s\"", "a\nb\x1b[31m");
	line = reader_read(&reader);
	reader_deinit(&reader);
	for (size_t i = 0; i < strlen(pattern); i++)
		CU_ASSERT_TRUE(pattern[i] == '0'
			? line[i] >= '0' && line[i] <= '9'
			: line[i] == pattern[i]);
	CU_ASSERT_STRING_EQUAL(line + strlen(pattern),
	    "level=warn process=test event=some text=\"a b [31m\"\n");
}

static void
values_cannot_end_their_pair(void)
{
	static struct reader reader;

	reader_init(&reader);
	log_event(LOG_WARN, "some",
	    "a=\"key %s\" b=%s c=%d d=%.*s e=\"%s\" f=%s", "\"x\" \\", "y z=1",
	    3, 2, "\"\nq", "", "");
	CU_ASSERT_STRING_EQUAL(strstr(reader_read(&reader), " a="),
	    " a=\"key \\\"x\\\" \\\\\" b=\"y z=1\" c=3 d=\"\\\" \" e=\"\" "
	    "f=\n");
	reader_deinit(&reader);
}

static void
a_truncated_value_keeps_its_closing_quote(void)
{
	static struct reader reader;
	char value[1100];

	reader_init(&reader);
	memset(value, '\\', sizeof(value));
	for (int size = 400; size <= (int)sizeof(value); size++) {
		const char *rest;
		size_t count;

		log_event(LOG_WARN, "some", "a=\"%.*s\" b=1", size, value);
		rest = strstr(reader_read(&reader), " a=\"") + 4;
		count = strspn(rest, "\\");
		CU_ASSERT_TRUE(count >= 800 && count < 1024 && count % 2 == 0);
		CU_ASSERT_EQUAL(rest[count], '"');
	}
	reader_deinit(&reader);
}

static void
journal_is_given_priorities(void)
{
	static struct reader reader;
	char stream[64];
	struct stat info;

	reader_init(&reader);
	CU_ASSERT_EQUAL(fstat(STDERR_FILENO, &info), 0);
	snprintf(stream, sizeof(stream), "%ju:%ju", (uintmax_t)info.st_dev,
	    (uintmax_t)info.st_ino);
	(void)setenv("JOURNAL_STREAM", stream, 1);
	log_open("test", LOG_DEBUG);
	for (int level = LOG_DEBUG; level <= LOG_ERROR; level++)
		log_event((enum log_level)level, "e", "%s", "");
	CU_ASSERT_STRING_EQUAL(reader_read(&reader),
	    "<7>level=debug process=test event=e\n"
	    "<6>level=info process=test event=e\n"
	    "<4>level=warn process=test event=e\n"
	    "<3>level=error process=test event=e\n");
	/* Another stream, which a parent had. */
	(void)setenv("JOURNAL_STREAM", "1:2", 1);
	log_open("test", LOG_DEBUG);
	log_event(LOG_INFO, "e", "%s", "");
	CU_ASSERT_EQUAL(reader_read(&reader)[4], '-');
	(void)unsetenv("JOURNAL_STREAM");
	reader_deinit(&reader);
}

static void
lines_that_nobody_takes_are_dropped_and_told_of(void)
{
	static struct reader reader;
	char expected[64];
	int taken = 0;

	reader_init(&reader);
	for (int i = 0; i < 5000; i++)
		log_event(LOG_INFO, "many", "number=%d", i);
	for (const char *line = reader_read(&reader); *line != '\0';
	     line = strchr(line, '\n') + 1, taken++) {
		char number[24];

		/* Whole, and in order. */
		CU_ASSERT_PTR_NOT_NULL_FATAL(strchr(line, '\n'));
		snprintf(number, sizeof(number), "number=%d\n", taken);
		CU_ASSERT_EQUAL(
		    strncmp(strstr(line, "number="), number, strlen(number)),
		    0);
	}
	CU_ASSERT_TRUE(taken > 100 && taken < 5000);
	log_tell_dropped();
	snprintf(expected, sizeof(expected),
	    "event=log_lines_dropped lines=%d\n", 5000 - taken);
	CU_ASSERT_PTR_NOT_NULL(strstr(reader_read(&reader), expected));
	/* Once. */
	log_tell_dropped();
	CU_ASSERT_STRING_EQUAL(reader_read(&reader), "");
	reader_deinit(&reader);
}

static void
failed_check_is_logged_before_the_process_ends(void)
{
	static struct reader reader;
	int status = 0;
	pid_t child;

	reader_init(&reader);
	child = fork();
	if (child == 0)
		CHECK(reader.fd == -5);
	CU_ASSERT_EQUAL(waitpid(child, &status, 0), child);
	CU_ASSERT_TRUE(WIFSIGNALED(status));
	CU_ASSERT_PTR_NOT_NULL(strstr(reader_read(&reader),
	    " level=error process=test event=check_failed "
	    "condition=\"reader.fd == -5\" place="));
	reader_deinit(&reader);
}

/* As process 1, with another one that carries lines, if slowly. */
static void
fail_as_first_process(int carried)
{
	static const struct timespec pause = {0, 20000000};
	static struct reader reader;

	reader_init(&reader);
	if (fork() == 0) {
		(void)nanosleep(&pause, NULL);
		(void)reader_read(&reader);
		(void)!write(carried, reader.text, strlen(reader.text));
		_exit(0);
	}
	CHECK(carried == -5);
}

static void
last_words_of_a_container_come_out(void)
{
	char text[1024] = "";
	int carried[2];
	int status = 0;
	pid_t outside;

	CU_ASSERT_FATAL(pipe(carried) == 0);
	outside = fork();
	if (outside == 0) {
		if (unshare(CLONE_NEWUSER | CLONE_NEWPID) != 0)
			_exit(2);
		if (fork() == 0)
			fail_as_first_process(carried[1]);
		(void)wait(&status);
		_exit(0);
	}
	CU_ASSERT_EQUAL(waitpid(outside, &status, 0), outside);
	close(carried[1]);
	(void)!read(carried[0], text, sizeof(text) - 1);
	close(carried[0]);
	if (WEXITSTATUS(status) == 2)
		printf("  no process namespace here: skipped\n");
	else
		CU_ASSERT_PTR_NOT_NULL(strstr(text, "event=check_failed"));
}

static void
a_short_delay_does_not_hide_a_long_one(void)
{
	struct log_slow_limiter slow = {0};
	uint64_t suppressed = 0;

	CU_ASSERT_TRUE(log_slow_limiter_pass(&slow, 1000, 600, &suppressed));
	CU_ASSERT_FALSE(log_slow_limiter_pass(&slow, 2000, 1200, &suppressed));
	CU_ASSERT_TRUE(log_slow_limiter_pass(&slow, 4000, 1201, &suppressed));
	CU_ASSERT_EQUAL(suppressed, 1);
	CU_ASSERT_FALSE(log_slow_limiter_pass(&slow, 13999, 600, &suppressed));
	CU_ASSERT_TRUE(log_slow_limiter_pass(&slow, 14000, 600, &suppressed));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(line_begins_with_its_time),
	    SUITE_CASE(values_cannot_end_their_pair),
	    SUITE_CASE(a_truncated_value_keeps_its_closing_quote),
	    SUITE_CASE(journal_is_given_priorities),
	    SUITE_CASE(lines_that_nobody_takes_are_dropped_and_told_of),
	    SUITE_CASE(failed_check_is_logged_before_the_process_ends),
	    SUITE_CASE(last_words_of_a_container_come_out),
	    SUITE_CASE(a_short_delay_does_not_hide_a_long_one),
	};

	return suite_run("log", cases, SUITE_COUNT(cases), argc, argv);
}
