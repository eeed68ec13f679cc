/*
 * frame_format - numbers of the binary protocol, for both of its ends.
 *
 * The prose is frontend/binary/PROTOCOL.md; a change here is a change there.
 * All integers are little-endian.
 */
#ifndef COMMON_PROTOCOLS_BINARY_FRAME_FORMAT_H
#define COMMON_PROTOCOLS_BINARY_FRAME_FORMAT_H

#include "common/base/limits.h"

/*
 * First bytes of a frame. Bytes 0x80 to 0xbf begin no text in UTF-8 or ASCII,
 * so neither is the first byte of a Redis or HTTP request; nor is it of TLS.
 */
#define FRAME_MAGIC_REQUEST 0xabu
#define FRAME_MAGIC_REPLY 0xacu

#define FRAME_VERSION 1u

/* Where the fields of a header are. */
#define FRAME_MAGIC_OFFSET 0
#define FRAME_VERSION_OFFSET 1
#define FRAME_OPCODE_OFFSET 2
#define FRAME_CODE_OFFSET 3 /* flags of a request, status of a reply */
#define FRAME_SIZE_OFFSET 4
#define FRAME_ID_OFFSET 8
#define FRAME_HEADER_BYTES 16

/* No payload is larger, whatever the server is configured to. */
#define FRAME_PAYLOAD_BYTES_MAX BATCH_BYTES_MAX

/* Bytes a PING may carry. */
#define FRAME_PING_BYTES_MAX 1024u

/* A name and a secret of AUTH, each. */
#define FRAME_AUTH_BYTES_MAX 1024u

/* Keys of a MULTI_GET, commands of a BATCH. */
#define FRAME_COUNT_MAX 65536u

/* A scan's page when the request leaves it to the server, and at most. */
#define FRAME_SCAN_COUNT_DEFAULT 1000u
#define FRAME_SCAN_COUNT_MAX 65536u
#define FRAME_SCAN_BYTES_DEFAULT (1u << 20)
#define FRAME_SCAN_BYTES_MAX (16u << 20)

/* Longest time to live and latest deadline: some 31,000 years. */
#define FRAME_TTL_MS_MAX 1000000000000000u

/* Flags of PUT, DELETE and INCREMENT. */
#define FRAME_IF_ABSENT 0x01u
#define FRAME_IF_PRESENT 0x02u
#define FRAME_IF_SEQUENCE 0x04u
#define FRAME_KEEP_TTL 0x08u
#define FRAME_RETURN_OLD 0x10u
/* Of PUT and EXPIRE: the ttl field is milliseconds since 1970. */
#define FRAME_TTL_IS_DEADLINE 0x20u
/*
 * Of PUT: the value is an inline opaque value (common/engine/types/opaque.h).
 */
#define FRAME_OPAQUE 0x40u

/* Flags of EXPIRE: conditions on the deadline that the entry has. */
#define FRAME_IF_NO_TTL 0x01u
#define FRAME_IF_TTL 0x02u
#define FRAME_IF_LATER 0x04u
#define FRAME_IF_SOONER 0x08u

/*
 * Flags of SCAN, GET and MULTI_GET. With deadlines the ttl field of an entry is
 * milliseconds since 1970, 0 likewise for ever. Keys alone are wanted of WATCH,
 * too, but not of GET.
 */
#define FRAME_KEYS_ONLY 0x01u
#define FRAME_WITH_DEADLINES 0x02u
/* From the last key to the first. */
#define FRAME_REVERSE 0x08u

/* Of MULTI_GET: the read is no use of the keys, for eviction. */
#define FRAME_NO_TOUCH 0x08u

/*
 * Of GET, MULTI_GET and SCAN: values that are no strings are wanted, too. The
 * highest byte of an entry's sequence is then the value's type.
 */
#define FRAME_WITH_TYPES 0x04u
#define FRAME_TYPE_SHIFT 56

/* Flags of everything that reads; none: as the server is set. */
#define FRAME_CONSISTENCY_LOCAL 0x10u
#define FRAME_CONSISTENCY_LEASE 0x20u
#define FRAME_CONSISTENCY_QUORUM 0x40u

/*
 * Of everything that has keys: the payload begins with the number of their
 * database, a byte; else they are those of database 0.
 */
#define FRAME_IN_DATABASE 0x80u

/*
 * In the opcode of a SCAN, EXPORT, DELETE_RANGE or WATCH: only the keys of this
 * shard are meant. A scan has no free bit in its flags.
 */
#define FRAME_LOCAL 0x80u

/* The flag of INFO. */
#define FRAME_WITH_SIZE 0x01u

/* Flags of SHARD. */
#define FRAME_WITH_MAP 0x01u
#define FRAME_WITH_EMPTINESS 0x02u

/* The delta of FENCE. Only UPDATE keeps the record of clients' writes. */
#define FRAME_FENCE_RAISE 1
#define FRAME_FENCE_UPDATE 2
#define FRAME_FENCE_REMOVE 3

/* What an error says about the write it answers. */
#define FRAME_OUTCOME_NOT_APPLIED 0u
#define FRAME_OUTCOME_APPLIED 1u
#define FRAME_OUTCOME_UNKNOWN 2u

/* State of one key in the reply to MULTI_GET. */
#define FRAME_KEY_ABSENT 0u
#define FRAME_KEY_FOUND 1u
#define FRAME_KEY_OMITTED 2u

/*
 * Flag of WATCH: keys of all databases. An event tells which one, or this
 * number for a deletion in each.
 */
#define FRAME_ALL_DATABASES 0x02u
#define FRAME_EVERY_DATABASE 255u

/* Flags of WATCH: the prefix is the only key; begin with the present keys. */
#define FRAME_ONE_KEY 0x04u
#define FRAME_INITIAL_KEYS 0x08u

/* A place in a WATCH; empty: from now on. */
#define FRAME_PLACE_BYTES_MAX 64u

/*
 * WATCH: a change comes at least so often, or a place, so that silence tells of
 * a connection that is dead.
 */
#define FRAME_WATCH_SILENCE_MS_MAX 30000u

/* Kinds of events. */
#define FRAME_EVENT_PLACE 0u
#define FRAME_EVENT_GAP 1u
#define FRAME_EVENT_PUT 2u
#define FRAME_EVENT_DELETE 3u
#define FRAME_EVENT_DELETE_RANGE 4u
#define FRAME_EVENT_EXPIRED 5u
#define FRAME_EVENT_RESET 6u
#define FRAME_EVENT_SYNCED 7u
#define FRAME_EVENT_KINDS 8u

/* Bits of an event. */
#define FRAME_EVENT_HAS_VALUE 0x01u

/* Bits in the result of one write. */
#define FRAME_RESULT_AFFECTED 0x01u
#define FRAME_RESULT_HAS_OLD 0x02u
#define FRAME_RESULT_HAS_NUMBER 0x04u

#endif
