#include "frontend/workers/exporter/scrape_token.h"

#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/log/log.h"
#include "common/os/file.h"
#include "frontend/access/secret.h"
#include "frontend/access/secret_line.h"
#include "frontend/http/http_credentials.h"

#define BYTES_MAX 4096u

struct scrape_token {
	char *path;
	char secret[SECRET_TEXT_BYTES_MAX]; /* "": all requests are denied */
	bool is_unreadable; /* and that was logged */
};

struct scrape_token *
scrape_token_open(const char *path)
{
	struct scrape_token *token = mem_new(sizeof(*token));

	token->path = mem_dup_string(path);
	scrape_token_refresh(token);
	return token;
}

void
scrape_token_close(struct scrape_token *token)
{
	if (token == NULL)
		return;
	mem_free(token->path);
	mem_free(token);
}

void
scrape_token_refresh(struct scrape_token *token)
{
	struct buffer file = {0};
	struct buffer line = {0};
	struct error err;
	bool is_read;

	if (token == NULL)
		return;
	is_read = file_read_whole(file_system_real(), token->path, BYTES_MAX,
		      &file, &err) == STATUS_OK &&
	    secret_line_take(token->path, buffer_slice(&file), &line, &err) ==
		STATUS_OK;
	if (is_read)
		secret_keep_token(buffer_slice(&line), 0, token->secret);
	else
		token->secret[0] = '\0';
	if (!is_read && !token->is_unreadable)
		log_event(LOG_WARN, "scrape_token_not_readable",
		    "text=\"metrics.token_file cannot be read, so other hosts "
		    "are refused\" error=\"%s\"",
		    err.text);
	token->is_unreadable = !is_read;
	buffer_deinit(&file);
	buffer_deinit(&line);
}

bool
scrape_token_allows(const struct scrape_token *token, struct slice field)
{
	struct http_credentials credentials;
	bool allows;

	if (token == NULL || token->secret[0] == '\0')
		return false;
	allows = http_credentials_take(field, &credentials) &&
	    secret_matches(slice_of_string(token->secret), credentials.secret);
	buffer_forget(&credentials.memory);
	return allows;
}
