/*
 * spill_regions - the file behind spill.h for a worker whose sandbox forbids
 * creating files. One sparse, unnamed file is opened in advance, and each
 * allocation maps a region of it.
 *
 * Limits     The file takes at most a quarter of the disk's free space.
 * Threads    The caller serializes all calls.
 */
#ifndef COMMON_BASE_SPILL_REGIONS_H
#define COMMON_BASE_SPILL_REGIONS_H

#include <stdbool.h>
#include <stddef.h>

#define SPILL_REGIONS_MAX 512U

struct spill_regions {
	int fd;
	bool is_open;
	size_t bytes; /* the sum of `sizes` */
	size_t sizes[SPILL_REGIONS_MAX]; /* 0: the region is free */
};

/* Returns false, with errno, if the directory cannot have such a file. */
bool spill_regions_open(struct spill_regions *regions, const char *directory);

bool spill_regions_have_room(const struct spill_regions *regions, size_t bytes);

/* Maps `size` zeroed bytes of a free region. Returns NULL without room. */
void *
spill_regions_map(struct spill_regions *regions, size_t size, unsigned *region);

/* Adds disk blocks to a region, up to `size`. Returns false without room. */
bool spill_regions_extend(
    struct spill_regions *regions, unsigned region, size_t size);

/* Frees a region that is no longer mapped. */
void spill_regions_release(struct spill_regions *regions, unsigned region);

#endif
