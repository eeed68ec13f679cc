#include "frontend/redis/commands/transactions/document_route.h"

#include "common/engine/document/document_path.h"
#include "common/engine/types/value_module.h"
#include "frontend/redis/commands/resp_bulk_mutation.h"
#include "frontend/redis/commands/resp_table.h"

bool
document_route_gets_root(const struct resp_call *call)
{
	return call->command->kind == KIND_JSON_GET &&
	    (call->count == 2 ||
		(call->count == 3 &&
		    document_path_is_root(call->arguments[2])));
}

bool
document_route_needs_worker(const struct resp_call *call)
{
	size_t size;

	if (call->command->type != VALUE_JSON)
		return false;
	if (call->command->route != ROUTE_WRITE)
		return !document_route_gets_root(call);
	size = call->arguments[3].size;
	return !document_path_is_root(call->arguments[2]) ||
	    (size > DOCUMENT_FRONTEND_BYTES_MAX &&
		resp_has_memory_to_offload(size));
}
