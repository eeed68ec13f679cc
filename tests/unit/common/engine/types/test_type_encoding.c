#include <string.h>

#include "common/engine/types/elements.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/type_encoding.h"
#include "tests/support/suite.h"

/* Returns true for the operations that Redis reports no event for. */
static bool
may_be_silent(enum value_type type, unsigned number)
{
	if (type == VALUE_STREAM &&
	    (number == ORDERED_DELIVER || number == ORDERED_ACK ||
		number == ORDERED_LOAD))
		return true;
	if (type == VALUE_HASH &&
	    (number == ELEMENTS_REQUIRE_FIELDS ||
		number == ELEMENTS_FIELD_CLOCK))
		return true;
	return number == ELEMENTS_READ || number == ELEMENTS_COLLECT;
}

static void
check_command(const struct mutation_command *command, enum value_type type,
    unsigned number)
{
	CU_ASSERT_PTR_NOT_NULL(command->name);
	CU_ASSERT_NOT_EQUAL(command->access, 0);
	CU_ASSERT_EQUAL(
	    command->access == MUTATION_READ, number == ELEMENTS_READ);
	CU_ASSERT_TRUE(number != ELEMENTS_REPLACE ||
	    command->access == MUTATION_OVERWRITE);
	CU_ASSERT_PTR_NOT_NULL_FATAL(command->event);
	CU_ASSERT_EQUAL(strcmp(command->event, MUTATION_NO_EVENT) == 0,
	    may_be_silent(type, number));
}

static void
every_operation_has_rights_and_an_event(void)
{
	for (enum value_type type = 0; type <= VALUE_TYPE_MAX; type++)
		for (unsigned number = 0; number < MUTATION_OPS; number++) {
			const struct mutation_op *op =
			    &type_encoding(type)->ops[number];

			if (op->command.name == NULL)
				continue;
			check_command(&op->command, type, number);
			for (unsigned i = 0; i < MUTATION_VARIANTS; i++)
				if (op->variants[i].flags != 0)
					check_command(&op->variants[i].command,
					    type, number);
		}
}

/* Size limits admit a write by this bound. */
static void
every_operation_bounds_its_growth(void)
{
	for (enum value_type type = 0; type <= VALUE_TYPE_MAX; type++)
		for (unsigned number = 0; number < MUTATION_OPS; number++) {
			const struct mutation_op *op =
			    &type_encoding(type)->ops[number];

			CU_ASSERT_EQUAL(
			    op->growth != NULL, op->command.name != NULL);
		}
}

/* Generic code copies, restores and checks access with these. */
static void
every_collection_can_be_built_and_read(void)
{
	for (enum value_type type = 0; type <= VALUE_TYPE_MAX; type++) {
		const struct type_encoding *table = type_encoding(type);
		const struct type_encoding *stored =
		    type_encoding(value_type_stored(type));

		if (!value_type_is_collection(type))
			continue;
		CU_ASSERT_PTR_NOT_NULL(table->ops[ELEMENTS_PUT].command.name);
		CU_ASSERT_PTR_NOT_NULL(
		    table->ops[ELEMENTS_REPLACE].command.name);
		CU_ASSERT_PTR_NOT_NULL(stored->ops[ELEMENTS_READ].command.name);
		CU_ASSERT_NOT_EQUAL(stored->event_class, '\0');
	}
}

static void
an_encoding_has_the_name_of_its_type(void)
{
	for (enum value_type number = 0; number <= VALUE_TYPE_MAX; number++) {
		enum value_type type;

		if (value_type_is_opaque(number) &&
		    !value_type_is_visible(number))
			continue;
		CU_ASSERT_TRUE_FATAL(value_type_find(
		    slice_of_string(value_type_name(number)), &type));
		CU_ASSERT_EQUAL(
		    type, value_type_visible(value_type_stored(number)));
		CU_ASSERT_EQUAL(value_type_is_visible(number), type == number);
	}
	CU_ASSERT_STRING_EQUAL(value_type_name(VALUE_TYPE_MAX + 1), "unknown");
}

/* These bytes are an element of a set, and of a list. */
static void
only_collections_have_elements(void)
{
	for (enum value_type type = 0; type <= UINT8_MAX; type++) {
		struct slice bytes = slice_of_string("\1a");
		struct element element;

		CU_ASSERT_EQUAL(element_take(&bytes, type, &element),
		    type == VALUE_SET || type == VALUE_LIST);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(every_operation_has_rights_and_an_event),
	    SUITE_CASE(every_operation_bounds_its_growth),
	    SUITE_CASE(every_collection_can_be_built_and_read),
	    SUITE_CASE(an_encoding_has_the_name_of_its_type),
	    SUITE_CASE(only_collections_have_elements),
	};

	return suite_run(
	    "type_encoding", cases, SUITE_COUNT(cases), argc, argv);
}
