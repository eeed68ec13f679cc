#include "tests/bench/client/template.h"

#include <inttypes.h>

#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/rng.h"

#define READ_BYTES 65536

struct slot {
	char source;
	size_t offset;
	size_t width;
	uint64_t base;
	uint64_t modulus;
	uint64_t step;
};

struct template
{
	struct slot *slots;
	size_t slot_count;
	uint8_t *pipeline;
	size_t unit_bytes;
	struct rng rng;
};

static void
read_slots(struct template *template, FILE *input)
{
	CHECK(fscanf(input, "%zu", &template->slot_count) == 1);
	template->slots =
	    mem_new_array(template->slot_count + 1, sizeof(struct slot));
	for (size_t i = 0; i < template->slot_count; i++) {
		struct slot *slot = &template->slots[i];

		CHECK(fscanf(input,
			  " %c %zu %zu %" SCNu64 " %" SCNu64 " %" SCNu64,
			  &slot->source, &slot->offset, &slot->width,
			  &slot->base, &slot->modulus, &slot->step) == 6);
		CHECK(strchr("nurt", slot->source) != NULL);
		CHECK(slot->modulus > 0);
	}
	CHECK(fgetc(input) == '\n');
}

struct template *
template_read(FILE *input, unsigned depth, uint64_t seed)
{
	struct template *template = mem_new_array(1, sizeof(*template));
	struct buffer unit = {0};
	size_t size;

	read_slots(template, input);
	while ((size = fread(buffer_reserve(&unit, READ_BYTES), 1, READ_BYTES,
		    input)) > 0)
		buffer_commit(&unit, size);
	size = template->unit_bytes = buffer_size(&unit);
	CHECK(size > 0);
	for (size_t i = 0; i < template->slot_count; i++)
		CHECK(template->slots[i].offset + template->slots[i].width <=
		    size);
	template->pipeline = mem_new_array(depth, size);
	for (unsigned i = 0; i < depth; i++)
		memcpy(template->pipeline + i * size, buffer_slice(&unit).data,
		    size);
	buffer_deinit(&unit);
	template->rng = rng_seeded(seed);
	return template;
}

static void
write_digits(uint8_t *digits, size_t width, uint64_t number)
{
	for (; width > 0; number /= 10)
		digits[--width] = (uint8_t)('0' + number % 10);
}

static void
fill_unit(
    struct template *template, uint8_t *unit, uint64_t number, uint64_t now_us)
{
	uint64_t shared = rng_next(&template->rng);

	for (size_t i = 0; i < template->slot_count; i++) {
		const struct slot *slot = &template->slots[i];
		uint64_t x = now_us;

		if (slot->source == 'n')
			x = number;
		else if (slot->source == 'u')
			x = shared;
		else if (slot->source == 'r')
			x = rng_next(&template->rng);
		write_digits(unit + slot->offset, slot->width,
		    slot->base + x * slot->step % slot->modulus);
	}
}

struct slice
template_fill(
    struct template *template, uint64_t first, unsigned count, uint64_t now_us)
{
	for (unsigned i = 0; i < count; i++)
		fill_unit(template,
		    template->pipeline + i * template->unit_bytes, first + i,
		    now_us);
	return slice_of(template->pipeline, count * template->unit_bytes);
}

void
template_close(struct template *template)
{
	mem_free(template->slots);
	mem_free(template->pipeline);
	mem_free(template);
}
