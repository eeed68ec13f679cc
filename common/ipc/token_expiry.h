/*
 * token_expiry - the next token to expire, for `kvctl status`.
 *
 * The first TCP worker keeps it in a file in the runtime directory
 * (frontend/core/password/token_monitor.h).
 */
#ifndef COMMON_IPC_TOKEN_EXPIRY_H
#define COMMON_IPC_TOKEN_EXPIRY_H

#include <stdint.h>

#define TOKEN_EXPIRY_NAME "token-expiry"
#define TOKEN_EXPIRY_FILE TOKEN_EXPIRY_NAME ".state"

/* An expiry is announced this long before. */
#define TOKEN_EXPIRY_NOTICE_S (UINT64_C(7) * 86400)

struct token_expiry {
	uint64_t end_s; /* since 1970; 0: no token expires */
	char user[72];
};

#endif
