/* redis_version - the release of Redis whose replies this server gives. */
#ifndef FRONTEND_REDIS_PROTOCOL_REDIS_VERSION_H
#define FRONTEND_REDIS_PROTOCOL_REDIS_VERSION_H

#define RESP_REDIS_VERSION "7.4.0"

/* The module that has the JSON commands in Redis. Clients look for it. */
#define RESP_JSON_MODULE "ReJSON"
#define RESP_JSON_VERSION 20809

#endif
