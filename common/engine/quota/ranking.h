/*
 * ranking - the order in which an eviction policy gives up keys.
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_QUOTA_RANKING_H
#define COMMON_ENGINE_QUOTA_RANKING_H

enum ranking {
	RANKING_LRU, /* by the later of the last write and the last read */
	RANKING_LFU, /* as LRU, but protected keys go last, by their scores */
	RANKING_LRM, /* by the last write */
	RANKING_TTL, /* by the deadline */
	RANKING_RANDOM, /* all keys have the same rank */
};

/* `policy` is the number of an evicting policy (size_limit.h). */
enum ranking ranking_of_policy(unsigned policy);

#endif
