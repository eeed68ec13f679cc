/*
 * password_report - what `status` and `doctor` say about the configured
 * password. `status` is the supervisor's, extended by the node's facts.
 */
#ifndef KVCTL_NODE_PASSWORD_REPORT_H
#define KVCTL_NODE_PASSWORD_REPORT_H

#include <jansson.h>

/* Appends a sentence if the configured password is not the one in effect. */
void password_report_add_warnings(const json_t *status, json_t *warnings);

/* Appends the other ways in that an operator has allowed. */
void password_report_add_notes(const json_t *status, json_t *notes);

/* Returns a new text if a token expires soon, or else NULL. */
json_t *password_report_describe_token(const json_t *status);

#endif
