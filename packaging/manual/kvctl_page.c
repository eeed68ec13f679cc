/* Writes kvctl(1), from the table of its verbs. */
#include <ctype.h>
#include <stdio.h>

#include "kvctl/cli/verbs.h"
#include "packaging/manual/roff.h"

static void
write_heading(const char *task)
{
	printf(".SH ");
	while (*task != '\0')
		putchar(toupper((unsigned char)*task++));
	putchar('\n');
}

static void
write_verb(const struct verb *verb)
{
	if (verb_begins_task(verb))
		write_heading(verb->task);
	printf(".SS kvctl ");
	roff_text(verb->usage);
	putchar('\n');
	putchar(toupper((unsigned char)verb->summary[0]));
	roff_text(verb->summary + 1);
	printf(".\n.PP\n");
	roff_help(verb->details);
	printf(".PP\n.EX\n");
	roff_text(verb->example);
	printf("\n.EE\n");
}

int
main(void)
{
	const struct verb *verb;

	roff_begin("kvctl", 1, "read, write and operate kvstore");
	printf(".SH SYNOPSIS\n.B kvctl\n"
	       "\\fIVERB\\fR [\\fIARGUMENTS\\fR] [\\fIOPTIONS\\fR]\n"
	       ".SH DESCRIPTION\n");
	roff_help("kvctl reads and writes keys on a local or remote node. "
		  "Verbs that administer a node\n"
		  "work on the local node, and must be run as the node's user "
		  "or as root.\n");
	for (size_t i = 0; (verb = verb_at(i)) != NULL; i++)
		write_verb(verb);
	printf(".SH OPTIONS\n");
	roff_help(verb_common_options);
	printf(".SH EXIT STATUS\n");
	roff_help(verb_exit_codes);
	printf(".SH SEE ALSO\n.BR kvstore\\-server (8),\n"
	       ".BR kvstore.yaml (5)\n");
	return roff_end();
}
