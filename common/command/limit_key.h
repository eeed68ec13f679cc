/*
 * limit_key - where size limits are stored: under this prefix and their name,
 * in the system database (common/quota/size_limit.h).
 */
#ifndef COMMON_COMMAND_LIMIT_KEY_H
#define COMMON_COMMAND_LIMIT_KEY_H

#define LIMIT_KEY_PREFIX "limit/"

#endif
