/*
 * resp_elements - helpers shared by the hash and set commands.
 *
 * Reads use the packed value in place, as it is stored. Writes become an
 * ELEMENTS command. An absent key is treated as an empty value.
 */
#ifndef FRONTEND_REDIS_COMMANDS_COLLECTIONS_RESP_ELEMENTS_H
#define FRONTEND_REDIS_COMMANDS_COLLECTIONS_RESP_ELEMENTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/command/command.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/packed.h"
#include "common/engine/reader/value_view.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/replies/resp_multi_get.h"
#include "frontend/redis/commands/replies/resp_ranges.h"

struct tcp_entry;

/*
 * Opens the value of the key at argument `index`, borrowed until the next
 * lookup. Returns false on an error or a wait: the caller then returns
 * resp_unread().
 */
bool resp_open_value(struct resp_call *call, uint32_t index,
    enum value_type type, struct value_view *out);

/* As resp_look_up(), with all elements of a hash or set in its value. */
bool resp_look_up_whole(
    struct resp_call *call, uint32_t index, struct tcp_entry *out, bool *found);

/*
 * Gathers a value of any of the types in the bit mask `types`. The value is
 * copied into `memory`. `out` is unchanged if the key is absent.
 */
bool resp_open_any(struct resp_call *call, uint32_t index, unsigned types,
    struct arena *memory, struct packed *out);

/* Finds an element of the value that was opened last; false likewise. */
bool resp_find(struct resp_call *call, uint32_t index,
    const struct value_view *value, struct slice member, struct element *out,
    bool *found);

/* The parts of an element that a reply includes. */
enum element_parts {
	PART_MEMBER = 1,
	PART_VALUE = 2,
	PART_SCORE = 4, /* of a sorted set */
	PART_SCORE_TEXT = 8, /* a score as a string, even in RESP3 */
};

/* Writes these parts of all elements, without a header. */
void resp_write_elements(
    struct resp_call *call, struct packed packed, unsigned parts);

/*
 * Ends the call with all elements of the value of key 1. The caller has written
 * their header at offset `mark` of the output.
 */
enum answer resp_reply_all(struct resp_call *call,
    const struct value_view *value, size_t mark, resp_element_writer *write);

/* Replies to each argument from 2 on what the value has for it, or NULL. */
enum answer resp_run_each(
    struct resp_call *call, enum value_type type, resp_field_writer *write);

/*
 * HSCAN and its like: a small value is one page. Of a large one a cursor is a
 * hash, before which all is shown, whatever becomes of the buckets.
 */
enum answer resp_scan_elements(
    struct resp_call *call, enum value_type type, unsigned parts);

/* HRANDFIELD and its like without a count, and with that at argument 2. */
enum answer resp_run_random(struct resp_call *call, enum value_type type);
enum answer
resp_run_randoms(struct resp_call *call, enum value_type type, unsigned parts);

/*
 * Queues one group that makes the elements the whole value of a key, in as many
 * mutations as needed. `first` has the key and the conditions.
 */
enum answer resp_queue_whole(
    struct resp_call *call, struct command first, struct packed value);

/* Queues a DELETE of the key at argument 1, as PENDING_REPLIED. */
enum answer resp_queue_deletion(struct resp_call *call);

/*
 * Encodes the mutation by which a batch returns a key's data to a read that is
 * among writes.
 */
void resp_elements_read(const struct resp_call *call, struct buffer *list);

#endif
