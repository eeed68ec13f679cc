/*
 * number_list - numbers that are gathered, and then sorted and looked up.
 *
 * A zeroed list is an empty one.
 */
#ifndef COMMON_BASE_NUMBER_LIST_H
#define COMMON_BASE_NUMBER_LIST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct number_list {
	uint64_t *numbers;
	size_t count;
};

void number_list_add(struct number_list *list, uint64_t number);

/* Afterwards they ascend. */
void number_list_sort(struct number_list *list);

/* Of a list that ascends. */
bool number_list_has(const struct number_list *list, uint64_t number);

/* Frees; the list is empty and usable again. */
void number_list_deinit(struct number_list *list);

#endif
