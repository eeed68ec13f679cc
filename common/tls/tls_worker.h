/*
 * tls_worker - TLS with the certificate, key and CA that a worker's settings
 * name. It starts from their last accepted contents, and reports what it
 * accepts and refuses (common/worker/accepted_files.h).
 *
 * Threads  None inside.
 */
#ifndef COMMON_TLS_TLS_WORKER_H
#define COMMON_TLS_TLS_WORKER_H

#include <stdbool.h>

#include "common/base/status.h"

struct tls;
struct tls_files;

/* As tls_open(). It fails only if there are no usable copies either. */
enum status tls_worker_open(const struct tls_files *files, struct tls **out,
    struct error *err) MUST_CHECK;

/* As tls_refresh(). Drops the authority if its file stays missing or empty. */
enum status
tls_worker_refresh(struct tls *tls, bool *is_new, struct error *err) MUST_CHECK;

#endif
