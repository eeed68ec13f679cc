/*
 * scrape_token - the secret that lets other hosts read the metrics: one line of
 * a file, which is reloaded when it changes.
 *
 * Failure  While the file is malformed or briefly missing, the last accepted
 *          token stays in use. Without one, or once the file is empty or stays
 *          missing, all requests are denied.
 */
#ifndef WORKERS_EXPORTER_SCRAPE_TOKEN_H
#define WORKERS_EXPORTER_SCRAPE_TOKEN_H

#include <stdbool.h>

#include "common/base/slice.h"

struct scrape_token;

/* `path` is copied. */
struct scrape_token *scrape_token_open(const char *path);

/* NULL is allowed, here and below: there is none. */
void scrape_token_close(struct scrape_token *token);

/* Reads the file; about once a second. */
void scrape_token_refresh(struct scrape_token *token);

/* Whether a field Authorization has it, as Bearer or as Basic's password. */
bool scrape_token_allows(const struct scrape_token *token, struct slice field);

#endif
