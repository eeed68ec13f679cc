#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/handover/handover_channel.h"
#include "tests/support/suite.h"

/* More than fit into one packet. */
#define FD_COUNT 600

struct channel {
	struct handover_end sender;
	struct handover_end receiver;
	struct state_batch received;
	struct error err;
};

static void
open_channel(struct channel *channel)
{
	*channel = (struct channel){0};
	ASSERT_OK(handover_channel_open(
		      &channel->sender, &channel->receiver, &channel->err),
	    &channel->err);
}

static void
close_channel(struct channel *channel)
{
	handover_end_close(&channel->sender);
	handover_end_close(&channel->receiver);
	state_batch_deinit(&channel->received);
}

static enum status
send_text(struct channel *channel, const char *text, size_t fd_count)
{
	struct state_batch batch = {0};
	enum status status;

	buffer_append_slice(&batch.bytes, slice_of_string(text));
	for (size_t i = 0; i < fd_count; i++)
		state_batch_add_fd(&batch, STDERR_FILENO);
	status = handover_send(&channel->sender, &batch, &channel->err);
	state_batch_deinit(&batch);
	return status;
}

static enum status
receive(struct channel *channel)
{
	state_batch_deinit(&channel->received);
	return handover_receive(
	    &channel->receiver, &channel->received, &channel->err);
}

static bool
has_received(const struct channel *channel, const char *text, size_t fd_count)
{
	return channel->received.fd_count == fd_count &&
	    slice_equal(
		buffer_slice(&channel->received.bytes), slice_of_string(text));
}

static void
batches_outlast_their_sender(void)
{
	struct channel channel;
	int last;

	open_channel(&channel);
	CU_ASSERT_EQUAL(receive(&channel), STATUS_BUSY);
	CU_ASSERT_EQUAL(send_text(&channel, "first", FD_COUNT), STATUS_OK);
	CU_ASSERT_EQUAL(send_text(&channel, "second", 0), STATUS_OK);
	handover_end_close(&channel.sender);
	CU_ASSERT_EQUAL(receive(&channel), STATUS_OK);
	CU_ASSERT_FATAL(has_received(&channel, "first", FD_COUNT));
	last = channel.received.fds[FD_COUNT - 1];
	CU_ASSERT_EQUAL(fcntl(last, F_GETFD), FD_CLOEXEC);
	CU_ASSERT_EQUAL(receive(&channel), STATUS_OK);
	CU_ASSERT_TRUE(has_received(&channel, "second", 0));
	/* No record has taken it. */
	CU_ASSERT_EQUAL(fcntl(last, F_GETFD), -1);
	CU_ASSERT_EQUAL(receive(&channel), STATUS_SHUTDOWN);
	close_channel(&channel);
}

static void
the_sender_learns_that_the_successor_is_gone(void)
{
	struct channel channel;

	open_channel(&channel);
	handover_end_close(&channel.receiver);
	CU_ASSERT_EQUAL(send_text(&channel, "state", 1), STATUS_SHUTDOWN);
	close_channel(&channel);
}

static void
another_version_and_a_truncated_file_are_refused(void)
{
	static const uint8_t later[32] = {HANDOVER_VERSION + 1};
	struct channel channel;

	open_channel(&channel);
	CU_ASSERT_EQUAL(send(channel.sender.socket, later, sizeof(later), 0),
	    sizeof(later));
	CU_ASSERT_EQUAL(receive(&channel), STATUS_VERSION);
	CU_ASSERT_EQUAL(send_text(&channel, "state", 0), STATUS_OK);
	CU_ASSERT_EQUAL(ftruncate(channel.sender.file, 4), 0);
	CU_ASSERT_EQUAL(receive(&channel), STATUS_CORRUPT);
	close_channel(&channel);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(batches_outlast_their_sender),
	    SUITE_CASE(the_sender_learns_that_the_successor_is_gone),
	    SUITE_CASE(another_version_and_a_truncated_file_are_refused),
	};

	return suite_run(
	    "handover_channel", cases, SUITE_COUNT(cases), argc, argv);
}
