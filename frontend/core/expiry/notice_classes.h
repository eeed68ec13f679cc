/*
 * notice_classes - the classes of keyspace events that are enabled, as in
 * Redis's parameter notify-keyspace-events. The value is an entry of the store,
 * so it applies to all nodes and survives restarts.
 */
#ifndef FRONTEND_CORE_EXPIRY_NOTICE_CLASSES_H
#define FRONTEND_CORE_EXPIRY_NOTICE_CLASSES_H

#include <stdbool.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/feed/change.h"

struct front;

/* The name of the parameter, and the key of the entry in SYSTEM_DATABASE. */
#define NOTICES_KEY CHANGE_EVENT_CLASSES_KEY

/* By the letters of the parameter. */
enum notice_class {
	NOTICE_KEYSPACE = 0x0001, /* K: on channels of keys */
	NOTICE_KEYEVENT = 0x0002, /* E: on channels of events */
	NOTICE_GENERIC = 0x0004, /* g */
	NOTICE_STRING = 0x0008, /* $ */
	NOTICE_LIST = 0x0010, /* l */
	NOTICE_SET = 0x0020, /* s */
	NOTICE_HASH = 0x0040, /* h */
	NOTICE_ZSET = 0x0080, /* z */
	NOTICE_EXPIRED = 0x0100, /* x */
	NOTICE_EVICTED = 0x0200, /* e */
	NOTICE_STREAM = 0x0400, /* t */
	NOTICE_MISS = 0x0800, /* m: there are none */
	NOTICE_MODULE = 0x1000, /* d: likewise */
	NOTICE_NEW = 0x2000, /* n: likewise */
};

/* A: all classes except K, E, m and n. */
#define NOTICE_ALL 0x17fcu

/* Returns true if `classes` sends events of any class in `wanted`. */
static inline bool
notice_classes_send(unsigned classes, unsigned wanted)
{
	return (classes & wanted) != 0 &&
	    (classes & (NOTICE_KEYSPACE | NOTICE_KEYEVENT)) != 0;
}

/* Returns false for an unknown letter. */
bool notice_classes_parse(struct slice text, unsigned *out);

/* As Redis writes them. */
#define NOTICE_CLASSES_BYTES 16
void notice_classes_format(unsigned classes, char out[NOTICE_CLASSES_BYTES]);

/* Reads the current value from the store. STATUS_COLD: it is not in memory. */
enum status notice_classes_ask(
    struct front *front, unsigned *out, struct error *err) MUST_CHECK;

/* Like notice_classes_ask(), but blocks on the disk. */
enum status notice_classes_read(
    struct front *front, unsigned *out, struct error *err) MUST_CHECK;

#endif
