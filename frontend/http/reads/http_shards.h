/*
 * http_shards - the body of GET /-/shards: this node's map of the deployment.
 *
 * Private to frontend/http.
 */
#ifndef FRONTEND_HTTP_READS_HTTP_SHARDS_H
#define FRONTEND_HTTP_READS_HTTP_SHARDS_H

struct buffer;
struct session;

void http_shards_append(struct buffer *body, struct session *session);

#endif
