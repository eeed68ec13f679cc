/*
 * s3_issuers - the HTTP services that issue temporary credentials.
 *
 * Each function makes one attempt. Only STS is reached through a proxy.
 *
 * Failure  UNAVAILABLE or TIMEOUT: a retry may succeed. BUSY: the service
 *          throttles. INVALID: a wrong setting, or a refusal, with the
 *          service's own text. No message contains a token.
 * Threads  Any.
 */
#ifndef KVCTL_BACKUP_S3_S3_ISSUERS_H
#define KVCTL_BACKUP_S3_S3_ISSUERS_H

#include "kvctl/backup/s3/s3_credentials.h"
#include "kvctl/backup/s3/s3_endpoint.h"
#include "kvctl/backup/s3/s3_link.h"

/* A role, and the STS that issues its credentials. */
struct s3_role {
	struct slice arn; /* empty: the server derives it from a web identity */
	struct slice session; /* empty: a default name */
	struct slice external_id; /* empty: none */
	struct slice duration_s; /* empty: the server's default */
	const char *region;
	struct s3_endpoint sts;
};

/* Calls STS's AssumeRoleWithWebIdentity with the file's current token. */
enum status s3_issuers_web_identity(const struct s3_role *role,
    struct slice token_file, const struct s3_link *link,
    struct s3_credentials *out, struct error *err) MUST_CHECK;

/* Calls STS's AssumeRole, signed with `keys`. */
enum status s3_issuers_assume_role(const struct s3_role *role,
    const struct s3_credentials *keys, const struct s3_link *link,
    struct s3_credentials *out, struct error *err) MUST_CHECK;

/* Returns true if the token of a container's role may be sent to the server. */
bool s3_issuers_is_container_agent(const struct s3_server *server);

/* Asks the agent of ECS or EKS Pod Identity. NOT_FOUND: none is configured. */
enum status s3_issuers_container(const struct s3_link *link,
    struct s3_credentials *out, struct error *err) MUST_CHECK;

/* Asks EC2's metadata service, with IMDSv2. */
enum status s3_issuers_aws_instance(const struct s3_link *link,
    struct s3_credentials *out, struct error *err) MUST_CHECK;

/* Asks Google's metadata server for a bearer token. */
enum status s3_issuers_google_instance(const struct s3_link *link,
    struct s3_credentials *out, struct error *err) MUST_CHECK;

#endif
