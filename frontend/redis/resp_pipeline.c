#include "frontend/redis/resp_pipeline.h"

#include "frontend/redis/commands/transactions/multi_route.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/write_client/write_client.h"

size_t
resp_pipeline_growth(const struct resp *resp)
{
	const struct write_client *client = resp->tcp->front->write_client;

	if (resp->session->writes.count == 0)
		return 0;
	return write_client_has_answered(client, resp->enlarging_batch)
	    ? write_client_waiting_bytes(client)
	    : VALUE_BYTES_MAX;
}

void
resp_pipeline_count(struct resp *resp, struct request *request)
{
	struct resp_server *server = resp->tcp->resp;
	const struct write_client *client = resp->tcp->front->write_client;
	uint32_t batch = write_client_next(client);
	size_t count = resp->queued_arguments + resp->call.count;

	if (batch != server->counted_batch)
		server->batch_arguments = 0;
	server->counted_batch = batch;
	server->batch_arguments += count;
	if (write_client_has_answered(client, resp->counted_batch))
		resp->pending_arguments = 0;
	resp->counted_batch = batch;
	resp->pending_arguments += count;
	resp->queued_arguments = 0;
	if (resp->is_in_multi
		? resp_transaction_facts(resp->client.transaction)->enlarges
		: (resp->call.command->flags & CMD_ENLARGES) != 0)
		resp->enlarging_batch = batch;
	if ((server->batch_arguments > PIPELINE_ARGUMENTS_MAX ||
		(resp->call.command->flags & CMD_ADMIN) != 0 ||
		resp->pending_arguments >
		    2 * (size_t)write_client_share(client)) &&
	    !request->is_last)
		request->is_last = request->is_pause = true;
}
