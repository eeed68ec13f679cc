/*
 * peers - the other nodes of a cluster, as -peers lists them.
 *
 * "node2:10002, node3=10.0.0.3:10003": the host is the node's name, unless a
 * name stands in front. The list may have the node itself, and be the same on
 * all nodes.
 *
 * Failure  STATUS_INVALID; the text names the part and what to write instead,
 *          and leaves it to the caller to name the setting.
 * Threads  Pure.
 */
#ifndef CONFIG_PEERS_H
#define CONFIG_PEERS_H

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/codec/name_set.h"
#include "config/value.h"

#define PEERS_MAX (NODES_MAX - 1)
#define MEMBERS_FILE_BYTES_MAX 8192

struct peer {
	char name[NODE_NAME_BYTES_MAX + 1];
	struct address address;
};

struct peers {
	size_t count;
	struct peer peers[PEERS_MAX];
	bool lists_self; /* the text also named this node */
	struct name_set non_voters; /* of a members file; may have this node */
};

/* `self` is this node's name, which is left out. */
enum status peers_parse(const char *text, const char *self, struct peers *out,
    struct error *err) MUST_CHECK;

/*
 * Likewise for a members file, in which line breaks also separate nodes, and
 * the word "non-voter" may follow a node on its line.
 */
enum status peers_parse_file(struct slice content, const char *self,
    struct peers *out, struct error *err) MUST_CHECK;

/* Appends the list without blanks. */
void peers_print(const struct peers *peers, struct buffer *out);

/* Their names and `self`. */
void
peers_names(const struct peers *peers, const char *self, struct name_set *out);

#endif
