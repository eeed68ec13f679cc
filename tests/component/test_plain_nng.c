/*
 * A storaged as a process, asked by a program that knows the library nng and
 * the bytes of common/ipc/message.h, and nothing of ours.
 *
 * KVSTORE_BUILD names the build.
 */
#include <nng/nng.h>
#include <nng/protocol/reqrep0/req.h>
#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/worker/settings.h"
#include "tests/support/engine/store_folders.h"
#include "tests/support/suite.h"
#include "tests/support/nodes/worker_process.h"

#define HEADER_BYTES 16
#define HELLO 1
#define STATUS 3
#define UNKNOWN 999
#define WAIT_MS 20000

struct stage {
	struct store_folders folders;
	char sink[PATH_BYTES_MAX];
	struct worker_process worker;
	nng_socket socket;
};

static void
start(struct stage *stage)
{
	struct buffer settings = {0};

	worker_settings_storaged(
	    &settings, &stage->folders, stage->sink, false);
	settings_add(&settings, CONFIG_DISK_SOFT_LIMIT, "1");
	worker_process_start(&stage->worker, "storaged", &settings);
	worker_process_await_ready(&stage->worker);
	buffer_deinit(&settings);
}

static void
stage_init(struct stage *stage)
{
	char url[PATH_BYTES_MAX + 8];

	memset(stage, 0, sizeof(*stage));
	store_folders_init(&stage->folders);
	path_join(stage->sink, stage->folders.runtime, "sink-0.sock");
	start(stage);
	CHECK(nng_req0_open(&stage->socket) == 0);
	CHECK(
	    nng_socket_set_ms(stage->socket, NNG_OPT_RECVTIMEO, WAIT_MS) == 0);
	snprintf(url, sizeof(url), "ipc://%s", stage->sink);
	CHECK(nng_dial(stage->socket, url, NULL, 0) == 0);
}

static void
stage_deinit(struct stage *stage)
{
	worker_process_stop(&stage->worker);
	store_folders_deinit(&stage->folders);
}

/* Sends a request without a payload. */
static void
ask(nng_ctx context, uint16_t type)
{
	const uint8_t request[HEADER_BYTES] = {
	    'K', 'V', 'C', 'P', 1, 0, (uint8_t)type, (uint8_t)(type >> 8)};
	nng_aio *aio;
	nng_msg *message;

	CHECK(nng_aio_alloc(&aio, NULL, NULL) == 0);
	CHECK(nng_msg_alloc(&message, 0) == 0);
	CHECK(nng_msg_append(message, request, sizeof(request)) == 0);
	nng_aio_set_msg(aio, message);
	nng_ctx_send(context, aio);
	nng_aio_wait(aio);
	CU_ASSERT_EQUAL(nng_aio_result(aio), 0);
	nng_aio_free(aio);
}

/* Takes the reply: its type and status, and that its payload has this in it. */
static void
expect(nng_ctx context, uint8_t type, bool is_refused, const char *text)
{
	nng_aio *aio;
	nng_msg *message;
	const uint8_t *reply;
	size_t size;

	CHECK(nng_aio_alloc(&aio, NULL, NULL) == 0);
	nng_aio_set_timeout(aio, WAIT_MS);
	nng_ctx_recv(context, aio);
	nng_aio_wait(aio);
	CU_ASSERT_EQUAL_FATAL(nng_aio_result(aio), 0);
	message = nng_aio_get_msg(aio);
	reply = nng_msg_body(message);
	size = nng_msg_len(message);
	CU_ASSERT_TRUE_FATAL(size > HEADER_BYTES);
	CU_ASSERT_EQUAL(memcmp(reply, "KVCP\1\0", 6), 0);
	CU_ASSERT_EQUAL(reply[6], type);
	CU_ASSERT_EQUAL(reply[8] != 0, is_refused);
	CU_ASSERT_EQUAL(reply[12] + 256 * reply[13], size - HEADER_BYTES);
	CU_ASSERT_PTR_NOT_NULL(memmem(
	    reply + HEADER_BYTES, size - HEADER_BYTES, text, strlen(text)));
	nng_msg_free(message);
	nng_aio_free(aio);
}

static void
worker_answers_several_requests_of_one_connection(void)
{
	struct stage stage;
	nng_ctx contexts[3];

	stage_init(&stage);
	for (int i = 0; i < 3; i++)
		CHECK(nng_ctx_open(&contexts[i], stage.socket) == 0);
	ask(contexts[0], STATUS);
	ask(contexts[1], UNKNOWN);
	ask(contexts[2], STATUS);
	expect(contexts[2], STATUS, false, "\"sequence\"");
	expect(contexts[1], HELLO, true, "");
	expect(contexts[0], STATUS, false, "\"sequence\"");
	for (int i = 0; i < 3; i++)
		nng_ctx_close(contexts[i]);
	stage_deinit(&stage);
}

static void
next_worker_answers_the_same_socket(void)
{
	struct stage stage;
	nng_ctx context;

	stage_init(&stage);
	CHECK(nng_ctx_open(&context, stage.socket) == 0);
	for (int i = 0; i < 3; i++) {
		ask(context, STATUS);
		expect(context, STATUS, false, "\"sequence\"");
		worker_process_kill(&stage.worker);
		start(&stage);
	}
	nng_ctx_close(context);
	stage_deinit(&stage);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(worker_answers_several_requests_of_one_connection),
	    SUITE_CASE(next_worker_answers_the_same_socket),
	};

	return suite_run("plain_nng", cases, SUITE_COUNT(cases), argc, argv);
}
