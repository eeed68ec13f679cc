#include "kvctl/connect/chosen_store.h"

#include <stdio.h>

#include "common/base/mem.h"

struct chosen_store chosen_store;

void
chosen_store_set_endpoints(
    const char *endpoints, enum endpoint_source source, const char *origin)
{
	mem_free(chosen_store.endpoints);
	chosen_store.endpoints =
	    endpoints != NULL ? mem_dup_string(endpoints) : NULL;
	chosen_store.source = source;
	snprintf(
	    chosen_store.origin, sizeof(chosen_store.origin), "%s", origin);
}

void
chosen_store_set_local_port(const char *endpoint)
{
	chosen_store_set_endpoints(
	    endpoint, ENDPOINT_OF_LOCAL_NODE, "local node");
}

void
chosen_store_clear(void)
{
	mem_free(chosen_store.endpoints);
	chosen_store = (struct chosen_store){0};
}
