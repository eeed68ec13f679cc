/*
 * connections_text - says what a restart has done with client connections.
 */
#ifndef KVCTL_CLI_CONNECTIONS_TEXT_H
#define KVCTL_CLI_CONNECTIONS_TEXT_H

#include <stdbool.h>
#include <stdio.h>

#include <jansson.h>

/*
 * Prints a line for the member "connections" of supervisor/PROTOCOL.md. Prints
 * nothing for NULL, as from a server before 0.7.0.
 */
void connections_text_print(
    FILE *file, const char *indent, const json_t *connections, bool is_dry);

#endif
