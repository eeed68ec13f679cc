/*
 * key_slot - the Redis Cluster hash slot of a key: the CRC16 (XMODEM) of its
 * hash tag, or of the whole key if it has none, modulo the number of slots.
 *
 * A hash tag is the text between the first '{' and the next '}', unless that is
 * empty. Clients use it to keep related keys in one slot.
 */
#ifndef COMMON_CODEC_KEY_SLOT_H
#define COMMON_CODEC_KEY_SLOT_H

#include "common/base/slice.h"

#define KEY_SLOTS 16384

/* The tag, or the whole key. */
struct slice key_tag(struct slice key);

int key_slot(struct slice key);

#endif
