/*
 * fixture - runs kvctl in this process, against a server in memory.
 */
#ifndef TESTS_UNIT_KVCTL_FIXTURE_H
#define TESTS_UNIT_KVCTL_FIXTURE_H

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "kvctl/cli/kvctl.h"
#include "tests/support/memory/memory_server.h"
#include "tests/support/memory/memory_store.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define WORDS_MAX 16

struct fixture {
	struct memory_store *store;
	struct memory_server *server;
	struct scratch scratch;
	char out[1 << 16];
	size_t out_bytes;
	char err[4096];
	off_t read_bytes; /* of the input, by others before kvctl runs */
};

static inline void
fixture_init(struct fixture *fixture)
{
	fixture->store = memory_store_create();
	fixture->server = memory_server_start(fixture->store);
	scratch_init(&fixture->scratch);
	/* Ignore the developer's own settings. */
	setenv("XDG_CONFIG_HOME", fixture->scratch.path, 1);
}

static inline void
fixture_deinit(struct fixture *fixture)
{
	memory_server_stop(fixture->server);
	memory_store_close(fixture->store);
	scratch_deinit(&fixture->scratch);
}

/* Puts a file in memory in the place of a standard stream. */
static inline int
divert(int stream, const void *bytes, size_t size)
{
	int kept = dup(stream);
	int fd = memfd_create("stream", 0);

	CU_ASSERT_EQUAL(write(fd, bytes, size), (ssize_t)size);
	lseek(fd, 0, SEEK_SET);
	dup2(fd, stream);
	close(fd);
	return kept;
}

/* Ends a diversion; what was written to it goes to `text`. */
static inline size_t
restore(int stream, int kept, char *text, size_t size_max)
{
	ssize_t size;

	lseek(stream, 0, SEEK_SET);
	size = read(stream, text, size_max - 1);
	CU_ASSERT_FATAL(size >= 0);
	text[size] = '\0';
	dup2(kept, stream);
	close(kept);
	return (size_t)size;
}

/*
 * Runs kvctl on this input; the words end with NULL. Unless they say which node
 * is meant, it is the fixture's.
 */
static inline enum exit_code
run_with(struct fixture *fixture, struct slice input, ...)
{
	char *words_all[WORDS_MAX] = {"", "", "--endpoint",
	    (char *)(uintptr_t)memory_server_endpoint(fixture->server)};
	char **argv = words_all;
	int argc = 4;
	bool is_told = false;
	int in = divert(STDIN_FILENO, input.data, input.size);
	int out = divert(STDOUT_FILENO, "", 0);
	int err = divert(STDERR_FILENO, "", 0);
	enum exit_code code;
	char unused[2];
	va_list words;

	lseek(STDIN_FILENO, fixture->read_bytes, SEEK_SET);
	va_start(words, input);
	while ((argv[argc] = va_arg(words, char *)) != NULL) {
		is_told |= strcmp(argv[argc], "--data-dir") == 0 ||
		    strncmp(argv[argc], "--endpoint", 10) == 0;
		argc++;
	}
	va_end(words);
	argc -= is_told ? 3 : 1;
	argv += is_told ? 3 : 1;
	argv[0] = "kvctl";
	code = kvctl_run(argc, argv);
	fflush(stdout);
	fflush(stderr);
	restore(STDERR_FILENO, err, fixture->err, sizeof(fixture->err));
	fixture->out_bytes =
	    restore(STDOUT_FILENO, out, fixture->out, sizeof(fixture->out));
	restore(STDIN_FILENO, in, unused, sizeof(unused));
	return code;
}

#define RUN(...) run_with(fixture, SLICE_EMPTY, __VA_ARGS__, NULL)
#define EXPECT_OUT(text) CU_ASSERT_STRING_EQUAL(fixture->out, text)

/* Each case runs with a server of its own. */
static inline void
with_fixture(void (*run)(struct fixture *fixture))
{
	struct fixture *fixture = calloc(1, sizeof(*fixture));

	fixture_init(fixture);
	run(fixture);
	fixture_deinit(fixture);
	free(fixture);
}

#endif
