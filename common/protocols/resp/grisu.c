#include "common/protocols/resp/grisu.h"

#include <string.h>

#define FRACTION_BITS 52
#define IMPLICIT_BIT (UINT64_C(1) << FRACTION_BITS)
/* The binary exponent of subnormal numbers and of the smallest normal ones. */
#define EXPONENT_MIN (-1074)

/* A scaled number has at most this many bits after its binary point. */
#define POINT_MAX 60

#define FIRST_POWER (-300)
#define POWER_STEP 8

/* The leading 64 bits of 10^-300, 10^-292, ... 10^324, rounded to nearest. */
static const uint64_t powers_of_ten[] = {0xab70fe17c79ac6ca, 0xff77b1fcbebcdc4f,
    0xbe5691ef416bd60c, 0x8dd01fad907ffc3c, 0xd3515c2831559a83,
    0x9d71ac8fada6c9b5, 0xea9c227723ee8bcb, 0xaecc49914078536d,
    0x823c12795db6ce57, 0xc21094364dfb5637, 0x9096ea6f3848984f,
    0xd77485cb25823ac7, 0xa086cfcd97bf97f4, 0xef340a98172aace5,
    0xb23867fb2a35b28e, 0x84c8d4dfd2c63f3b, 0xc5dd44271ad3cdba,
    0x936b9fcebb25c996, 0xdbac6c247d62a584, 0xa3ab66580d5fdaf6,
    0xf3e2f893dec3f126, 0xb5b5ada8aaff80b8, 0x87625f056c7c4a8b,
    0xc9bcff6034c13053, 0x964e858c91ba2655, 0xdff9772470297ebd,
    0xa6dfbd9fb8e5b88f, 0xf8a95fcf88747d94, 0xb94470938fa89bcf,
    0x8a08f0f8bf0f156b, 0xcdb02555653131b6, 0x993fe2c6d07b7fac,
    0xe45c10c42a2b3b06, 0xaa242499697392d3, 0xfd87b5f28300ca0e,
    0xbce5086492111aeb, 0x8cbccc096f5088cc, 0xd1b71758e219652c,
    0x9c40000000000000, 0xe8d4a51000000000, 0xad78ebc5ac620000,
    0x813f3978f8940984, 0xc097ce7bc90715b3, 0x8f7e32ce7bea5c70,
    0xd5d238a4abe98068, 0x9f4f2726179a2245, 0xed63a231d4c4fb27,
    0xb0de65388cc8ada8, 0x83c7088e1aab65db, 0xc45d1df942711d9a,
    0x924d692ca61be758, 0xda01ee641a708dea, 0xa26da3999aef774a,
    0xf209787bb47d6b85, 0xb454e4a179dd1877, 0x865b86925b9bc5c2,
    0xc83553c5c8965d3d, 0x952ab45cfa97a0b3, 0xde469fbd99a05fe3,
    0xa59bc234db398c25, 0xf6c69a72a3989f5c, 0xb7dcbf5354e9bece,
    0x88fcf317f22241e2, 0xcc20ce9bd35c78a5, 0x98165af37b2153df,
    0xe2a0b5dc971f303a, 0xa8d9d1535ce3b396, 0xfb9b7cd9a4a7443c,
    0xbb764c4ca7a44410, 0x8bab8eefb6409c1a, 0xd01fef10a657842c,
    0x9b10a4e5e9913129, 0xe7109bfba19c0c9d, 0xac2820d9623bf429,
    0x80444b5e7aa7cf85, 0xbf21e44003acdd2d, 0x8e679c2f5e44ff8f,
    0xd433179d9c8cb841, 0x9e19db92b4e31ba9};

/*
 * A number and the interval of the reals that round to it, in fixed point. All
 * three are multiplied by 10^power.
 */
struct interval {
	uint64_t low;
	uint64_t number;
	uint64_t high;
	int point; /* bits after the binary point: 32 to POINT_MAX */
	int power;
};

/* Returns the upper half of the product, rounded. */
static uint64_t
multiply(uint64_t left, uint64_t right)
{
	__extension__ unsigned __int128 product =
	    (unsigned __int128)left * right + (UINT64_C(1) << 63);

	return (uint64_t)(product >> 64);
}

/* Scales the interval of significand * 2^exponent by a power of ten. */
static struct interval
scale(uint64_t significand, int exponent)
{
	int shift = __builtin_clzll(significand);
	uint64_t number = significand << shift;
	uint64_t half_step = UINT64_C(1) << (shift - 1);
	/* Below a power of two, doubles are twice as dense. */
	uint64_t low =
	    number - (significand == IMPLICIT_BIT ? half_step / 2 : half_step);
	/* 78913 / 2^18 approximates log10(2), and 1741647 / 2^19 log2(10). */
	int power_min = -(((exponent - shift + POINT_MAX + 1) * 78913) >> 18);
	int index = (power_min - FIRST_POWER + POWER_STEP - 1) / POWER_STEP;
	int power = FIRST_POWER + index * POWER_STEP;
	uint64_t factor = powers_of_ten[index];

	/* The bounds move inwards by the rounding error of the products. */
	return (struct interval){
	    .low = multiply(low, factor) + 1,
	    .number = multiply(number, factor),
	    .high = multiply(number + half_step, factor) - 1,
	    .point = shift - exponent - ((power * 1741647) >> 19) - 1,
	    .power = power,
	};
}

/*
 * Returns how often to subtract `unit` from a candidate to bring it closest to
 * the number, within the interval. `candidate`, `number` and `low` are
 * distances below the upper bound.
 */
static unsigned
count_corrections(
    uint64_t candidate, uint64_t number, uint64_t low, uint64_t unit)
{
	unsigned count = 0;

	for (; candidate < number && low - candidate >= unit; count++) {
		uint64_t next = candidate + unit;

		if (next >= number && next - number >= number - candidate)
			break;
		candidate = next;
	}
	return count;
}

/* Returns the shortest prefix of the upper bound that is in the interval. */
static struct grisu_decimal
shorten(const struct interval *interval)
{
	uint64_t one = UINT64_C(1) << interval->point;
	uint64_t width = interval->high - interval->low;
	uint64_t to_number = interval->high - interval->number;
	uint64_t rest = interval->high & (one - 1);
	uint64_t unit = one;
	struct grisu_decimal result = {
	    interval->high >> interval->point, -interval->power};

	if (rest <= width) {
		/* The integer part suffices, perhaps only its first digits. */
		while (result.significand >= 10 &&
		    rest + result.significand % 10 * unit <= width) {
			rest += result.significand % 10 * unit;
			unit *= 10;
			result.significand /= 10;
			result.exponent++;
		}
	} else {
		do {
			rest *= 10;
			width *= 10;
			to_number *= 10;
			result.significand =
			    result.significand * 10 + (rest >> interval->point);
			result.exponent--;
			rest &= one - 1;
		} while (rest >= width);
	}
	result.significand -= count_corrections(rest, to_number, width, unit);
	return result;
}

struct grisu_decimal
grisu_convert(double number)
{
	struct interval interval;
	uint64_t bits;
	int biased;

	memcpy(&bits, &number, sizeof(bits));
	biased = (int)(bits >> FRACTION_BITS);
	bits &= IMPLICIT_BIT - 1;
	interval = biased == 0
	    ? scale(bits, EXPONENT_MIN)
	    : scale(bits | IMPLICIT_BIT, EXPONENT_MIN + biased - 1);
	return shorten(&interval);
}
