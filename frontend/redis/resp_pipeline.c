#include "frontend/redis/resp_pipeline.h"

#include "frontend/write_client/write_client.h"

void
resp_pipeline_count(struct resp *resp, struct request *request)
{
	uint32_t batch = write_client_next(resp->tcp->front->write_client);

	if (batch != resp->counted_batch)
		resp->batch_arguments = 0;
	resp->counted_batch = batch;
	resp->batch_arguments += resp->call.count;
	if (resp->batch_arguments > PIPELINE_ARGUMENTS_MAX && !request->is_last)
		request->is_last = request->is_pause = true;
}
