#include "kvctl/cli/connections_text.h"

#include "kvctl/cli/field.h"

void
connections_text_print(
    FILE *file, const char *indent, const json_t *connections, bool is_dry)
{
	if (connections == NULL)
		return;
	fprintf(file,
	    is_dry ? "%sconnections: %lld would be passed, and %lld with TLS "
		     "closed\n"
		   : "%sconnections: %lld passed, %lld closed\n",
	    indent, field_number(connections, "passed"),
	    field_number(connections, "closed"));
}
