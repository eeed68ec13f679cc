/*
 * event_classes - the classes of keyspace events that are enabled, as in
 * Redis's parameter notify-keyspace-events. The value is an entry of the store,
 * so it applies to all nodes and survives restarts.
 */
#ifndef FRONTEND_CORE_EXPIRY_EVENT_CLASSES_H
#define FRONTEND_CORE_EXPIRY_EVENT_CLASSES_H

#include <stdbool.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/feed/change.h"

struct front;

/* The name of the parameter, and the key of the entry in SYSTEM_DATABASE. */
#define EVENT_CLASSES_KEY CHANGE_EVENT_CLASSES_KEY

/* By the letters of the parameter. */
enum event_class {
	EVENT_CLASS_KEYSPACE = 0x0001, /* K: on channels of keys */
	EVENT_CLASS_KEYEVENT = 0x0002, /* E: on channels of events */
	EVENT_CLASS_GENERIC = 0x0004, /* g */
	EVENT_CLASS_STRING = 0x0008, /* $ */
	EVENT_CLASS_LIST = 0x0010, /* l */
	EVENT_CLASS_SET = 0x0020, /* s */
	EVENT_CLASS_HASH = 0x0040, /* h */
	EVENT_CLASS_ZSET = 0x0080, /* z */
	EVENT_CLASS_EXPIRED = 0x0100, /* x */
	EVENT_CLASS_EVICTED = 0x0200, /* e */
	EVENT_CLASS_STREAM = 0x0400, /* t */
	EVENT_CLASS_MISS = 0x0800, /* m: there are none */
	EVENT_CLASS_MODULE = 0x1000, /* d */
	EVENT_CLASS_NEW = 0x2000, /* n: there are none */
};

/* A: all classes except K, E, m and n. */
#define EVENT_CLASS_ALL 0x17fcu

/* Returns true if `classes` sends events of any class in `wanted`. */
static inline bool
event_classes_send(unsigned classes, unsigned wanted)
{
	return (classes & wanted) != 0 &&
	    (classes & (EVENT_CLASS_KEYSPACE | EVENT_CLASS_KEYEVENT)) != 0;
}

/* Returns false for an unknown letter. */
bool event_classes_parse(struct slice text, unsigned *out);

/* As Redis writes them. */
#define EVENT_CLASSES_BYTES 16
void event_classes_format(unsigned classes, char out[EVENT_CLASSES_BYTES]);

/* Reads the current value from the store. STATUS_COLD: it is not in memory. */
enum status event_classes_ask(
    struct front *front, unsigned *out, struct error *err) MUST_CHECK;

/* Returns false if the value is not in memory: the request must wait. */
bool event_classes_prefetch(struct front *front);

/* Like event_classes_ask(), but blocks on the disk. */
enum status event_classes_read(
    struct front *front, unsigned *out, struct error *err) MUST_CHECK;

#endif
