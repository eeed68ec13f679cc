#include "frontend/redis/pubsub/subscribers.h"

#include "common/base/check.h"
#include "common/base/mem.h"

void
subscribers_init(struct subscribers *subscribers)
{
	*subscribers = (struct subscribers){0};
	TAILQ_INIT(&subscribers->patterns);
	TAILQ_INIT(&subscribers->all);
}

void
subscribers_deinit(struct subscribers *subscribers)
{
	CHECK(subscribers->topics.count == 0);
	name_table_deinit(&subscribers->topics);
}

struct resp_subscriber *
resp_subscriber_create(struct subscribers *subscribers, struct resp *resp)
{
	struct resp_subscriber *subscriber = mem_new(sizeof(*subscriber));

	subscriber->resp = resp;
	for (unsigned i = 0; i < SUBSCRIPTION_KINDS; i++)
		TAILQ_INIT(&subscriber->hearings[i]);
	TAILQ_INSERT_TAIL(&subscribers->all, subscriber, link);
	return subscriber;
}

void
resp_subscriber_close(
    struct subscribers *subscribers, struct resp_subscriber *subscriber)
{
	if (subscriber == NULL)
		return;
	for (unsigned i = 0; i < SUBSCRIPTION_KINDS; i++)
		CHECK(subscriber->counts[i] == 0);
	TAILQ_REMOVE(&subscribers->all, subscriber, link);
	message_output_deinit(&subscriber->owed);
	mem_free(subscriber);
}

struct topic *
subscribers_find(const struct subscribers *subscribers, enum subscription kind,
    struct slice name)
{
	return name_table_find(&subscribers->topics, kind, name);
}

static struct topic *
topic_create(
    struct subscribers *subscribers, enum subscription kind, struct slice name)
{
	struct topic *topic =
	    name_table_add(&subscribers->topics, kind, name, sizeof(*topic));

	TAILQ_INIT(&topic->hearings);
	if (kind == SUBSCRIPTION_PATTERN)
		TAILQ_INSERT_TAIL(&subscribers->patterns, topic, link);
	return topic;
}

static void
topic_close(struct subscribers *subscribers, struct topic *topic)
{
	if (topic->named.space == SUBSCRIPTION_PATTERN)
		TAILQ_REMOVE(&subscribers->patterns, topic, link);
	name_table_remove(&subscribers->topics, &topic->named);
}

/* Returns the subscription, or NULL. Searches the shorter of the two lists. */
static struct hearing *
hearing_of(const struct resp_subscriber *subscriber, const struct topic *topic)
{
	struct hearing *hearing;

	if (subscriber->counts[topic->named.space] < topic->count) {
		TAILQ_FOREACH(hearing,
		    &subscriber->hearings[topic->named.space], of_subscriber)
			if (hearing->topic == topic)
				return hearing;
		return NULL;
	}
	TAILQ_FOREACH(hearing, &topic->hearings, of_topic)
		if (hearing->subscriber == subscriber)
			return hearing;
	return NULL;
}

bool
subscribers_have(const struct subscribers *subscribers,
    const struct resp_subscriber *subscriber, enum subscription kind,
    struct slice name)
{
	const struct topic *topic = subscribers_find(subscribers, kind, name);

	return topic != NULL && hearing_of(subscriber, topic) != NULL;
}

struct hearing *
subscribers_add(struct subscribers *subscribers,
    struct resp_subscriber *subscriber, enum subscription kind,
    struct slice name)
{
	struct topic *topic = subscribers_find(subscribers, kind, name);
	struct hearing *hearing;

	if (topic == NULL)
		topic = topic_create(subscribers, kind, name);
	else if (hearing_of(subscriber, topic) != NULL)
		return NULL;
	hearing = mem_new(sizeof(*hearing));
	hearing->subscriber = subscriber;
	hearing->topic = topic;
	TAILQ_INSERT_TAIL(&topic->hearings, hearing, of_topic);
	topic->count++;
	TAILQ_INSERT_TAIL(&subscriber->hearings[kind], hearing, of_subscriber);
	subscriber->counts[kind]++;
	return hearing;
}

bool
subscribers_remove(struct subscribers *subscribers,
    struct resp_subscriber *subscriber, enum subscription kind,
    struct slice name)
{
	struct topic *topic = subscribers_find(subscribers, kind, name);
	struct hearing *hearing =
	    topic != NULL ? hearing_of(subscriber, topic) : NULL;

	if (hearing == NULL)
		return false;
	TAILQ_REMOVE(&topic->hearings, hearing, of_topic);
	TAILQ_REMOVE(&subscriber->hearings[kind], hearing, of_subscriber);
	subscriber->counts[kind]--;
	mem_free(hearing);
	if (--topic->count == 0)
		topic_close(subscribers, topic);
	return true;
}
