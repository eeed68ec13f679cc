#include "frontend/migration/node_link.h"

#include "frontend/client/client.h"
#include "frontend/migration/redis_client.h"

enum status
node_link_open(const struct client_options *options,
    enum status (*refuse)(struct slice text, struct error *err),
    struct redis_client **out, struct error *err)
{
	const struct redis_reply *reply;
	struct connection *connection;

	*out = NULL;
	if (client_connect(options, &connection, err) != STATUS_OK)
		return err->code;
	*out = redis_client_of(connection, options->timeout_ms);
	if (options->secret == NULL)
		return STATUS_OK;
	redis_client_send(*out,
	    (struct slice[]){slice_of_string("AUTH"), client_user_of(options),
		slice_of_string(options->secret)},
	    3);
	if (redis_client_receive(*out, &reply, err) == STATUS_OK) {
		if (reply->type != REDIS_REPLY_ERROR)
			return STATUS_OK;
		(void)refuse(reply->text, err);
	} else if (err->code == STATUS_TIMEOUT) {
		err->code = STATUS_UNAVAILABLE;
	}
	redis_client_close(*out);
	*out = NULL;
	return err->code;
}
