#include "frontend/redis/resp_pipeline.h"

#include "frontend/redis/server/resp_server.h"
#include "frontend/write_client/write_client.h"

void
resp_pipeline_count(struct resp *resp, struct request *request)
{
	struct resp_server *server = resp->tcp->resp;
	uint32_t batch = write_client_next(resp->tcp->front->write_client);

	if (batch != server->counted_batch)
		server->batch_arguments = 0;
	server->counted_batch = batch;
	server->batch_arguments += resp->queued_arguments + resp->call.count;
	resp->queued_arguments = 0;
	if (server->batch_arguments > PIPELINE_ARGUMENTS_MAX &&
	    !request->is_last)
		request->is_last = request->is_pause = true;
}
