#include "workers/exporter/scrape_token.h"

#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/codec/secret_line.h"
#include "common/log/log.h"
#include "common/worker/accepted_files.h"
#include "common/protocols/access/secret.h"
#include "frontend/http/message/http_credentials.h"

struct scrape_token {
	char *path;
	struct accepted_file file;
	char secret[SECRET_TEXT_BYTES_MAX]; /* "": all requests are denied */
	bool is_unreadable; /* and that was logged */
};

/* The supervisor's copy is emptied too. */
static void
revoke_token(struct scrape_token *token, const char *reason)
{
	token->secret[0] = '\0';
	accepted_files_set(&token->file, &SLICE_EMPTY, reason);
}

static enum status
parse_token(void *context, struct slice content, struct error *err)
{
	struct scrape_token *token = context;
	struct buffer line = {0};
	enum status status = secret_line_take(token->path, content, &line, err);

	if (status == STATUS_OK)
		secret_keep_token(
		    secret_line_trim(buffer_slice(&line)), 0, token->secret);
	if (buffer_size(&line) == 0)
		revoke_token(token, err->text);
	buffer_forget(&line);
	return status;
}

struct scrape_token *
scrape_token_open(const char *path)
{
	struct scrape_token *token = mem_new(sizeof(*token));

	token->path = mem_dup_string(path);
	token->file = (struct accepted_file){.key = CONFIG_METRICS_TOKEN_FILE,
	    .path = token->path,
	    .bytes_max = SECRET_LINE_FILE_BYTES_MAX,
	    .parse = parse_token,
	    .context = token};
	(void)accepted_files_read_copy(&token->file);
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
	struct error err;
	bool is_read;

	if (token == NULL)
		return;
	is_read = accepted_files_read(&token->file, &err) == STATUS_OK;
	if (accepted_files_is_removed(&token->file) && !is_read &&
	    token->secret[0] != '\0') {
		revoke_token(token, err.text);
		accepted_files_report();
		token->is_unreadable = false;
	}
	if (!is_read && !token->is_unreadable)
		log_event(LOG_WARN, "scrape_token_not_readable",
		    "text=\"metrics.token_file cannot be read, so %s\" "
		    "error=\"%s\"",
		    token->secret[0] == '\0'
			? "other hosts are refused"
			: "the previous token stays in use",
		    err.text);
	token->is_unreadable = !is_read;
}

bool
scrape_token_allows(const struct scrape_token *token, struct slice field)
{
	struct http_credentials credentials;
	bool allows;

	if (token == NULL || token->secret[0] == '\0')
		return false;
	allows = http_credentials_take(field, &credentials) &&
	    secret_matches(slice_of_string(token->secret),
		secret_line_trim(credentials.secret));
	buffer_forget(&credentials.memory);
	return allows;
}
