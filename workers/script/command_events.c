#include "workers/script/command_events.h"

#include <string.h>

#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"

struct command_event {
	const char *command;
	enum event_label label;
	/* A group of one command has the right event without a label. */
	bool is_native;
};

static const struct command_event events[] = {
    {"copy", EVENT_LABEL_COPY_TO, false},
    {"geoadd", EVENT_LABEL_ZADD, true},
    {"georadius", EVENT_LABEL_GEORADIUSSTORE, false},
    {"georadiusbymember", EVENT_LABEL_GEORADIUSSTORE, false},
    {"geosearchstore", EVENT_LABEL_GEOSEARCHSTORE, false},
    {"hdel", EVENT_LABEL_HDEL, true},
    {"hmset", EVENT_LABEL_HSET, true},
    {"hset", EVENT_LABEL_HSET, true},
    {"json.arrappend", EVENT_LABEL_JSON_ARRAPPEND, false},
    {"json.arrinsert", EVENT_LABEL_JSON_ARRINSERT, false},
    {"json.arrpop", EVENT_LABEL_JSON_ARRPOP, false},
    {"json.arrtrim", EVENT_LABEL_JSON_ARRTRIM, false},
    {"json.clear", EVENT_LABEL_JSON_CLEAR, false},
    {"json.del", EVENT_LABEL_JSON_DEL, false},
    {"json.forget", EVENT_LABEL_JSON_DEL, false},
    {"json.merge", EVENT_LABEL_JSON_MERGE, false},
    {"json.mset", EVENT_LABEL_JSON_MSET, false},
    {"json.numincrby", EVENT_LABEL_JSON_NUMINCRBY, false},
    {"json.nummultby", EVENT_LABEL_JSON_NUMMULTBY, false},
    {"json.strappend", EVENT_LABEL_JSON_STRAPPEND, false},
    {"json.toggle", EVENT_LABEL_JSON_TOGGLE, false},
    {"lpush", EVENT_LABEL_LPUSH, true},
    {"lpushx", EVENT_LABEL_LPUSH, true},
    {"pfadd", EVENT_LABEL_PFADD, false},
    {"pfmerge", EVENT_LABEL_PFADD, false},
    {"restore", EVENT_LABEL_RESTORE, false},
    {"rpush", EVENT_LABEL_RPUSH, true},
    {"rpushx", EVENT_LABEL_RPUSH, true},
    {"sadd", EVENT_LABEL_SADD, true},
    {"sdiffstore", EVENT_LABEL_SDIFFSTORE, false},
    {"sinterstore", EVENT_LABEL_SINTERSTORE, false},
    {"sort", EVENT_LABEL_SORTSTORE, false},
    {"spop", EVENT_LABEL_SPOP, false},
    {"srem", EVENT_LABEL_SREM, true},
    {"sunionstore", EVENT_LABEL_SUNIONSTORE, false},
    {"zadd", EVENT_LABEL_ZADD, true},
    {"zdiffstore", EVENT_LABEL_ZDIFFSTORE, false},
    {"zinterstore", EVENT_LABEL_ZINTERSTORE, false},
    {"zrangestore", EVENT_LABEL_ZRANGESTORE, false},
    {"zrem", EVENT_LABEL_ZREM, true},
    {"zremrangebylex", EVENT_LABEL_ZREMRANGEBYLEX, false},
    {"zremrangebyrank", EVENT_LABEL_ZREMRANGEBYRANK, false},
    {"zremrangebyscore", EVENT_LABEL_ZREMRANGEBYSCORE, false},
    {"zunionstore", EVENT_LABEL_ZUNIONSTORE, false},
};

/* These need a label only if they move a rebuilt stream into place. */
static const struct command_event stream_events[] = {
    {"delconsumer", EVENT_LABEL_DELCONSUMER, true},
    {"xack", EVENT_LABEL_SILENT, true},
    {"xackdel", EVENT_LABEL_XDEL, true},
    {"xclaim", EVENT_LABEL_SILENT, true},
    {"xdel", EVENT_LABEL_XDEL, true},
    {"xdelex", EVENT_LABEL_XDEL, true},
};

static enum event_label
find_stream_label(const char *name, const struct batch_builder *group)
{
	const size_t count = sizeof(stream_events) / sizeof(stream_events[0]);
	struct batch_cursor cursor =
	    batch_builder_since(group, &(struct batch_mark){0});
	struct command first;
	bool is_end;

	if (!batch_cursor_next(&cursor, &first, &is_end) ||
	    first.database != SYSTEM_DATABASE)
		return EVENT_LABEL_NONE;
	for (size_t i = 0; i < count; i++)
		if (strcmp(stream_events[i].command, name) == 0)
			return stream_events[i].label;
	return EVENT_LABEL_NONE;
}

enum event_label
command_events_label(const char *name, const struct batch_builder *group)
{
	for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++) {
		const struct command_event *event = &events[i];

		if (event->command[0] == name[0] &&
		    strcmp(event->command, name) == 0)
			return event->is_native && group->end.command_count == 1
			    ? EVENT_LABEL_NONE
			    : event->label;
	}
	return find_stream_label(name, group);
}
