// Parses the lines of /-/trace, and finds the hot keys in them.

import {fromEscaped} from "./bytes.js";

/**
 * @typedef {import("./bytes.js").Bytes} Bytes
 * @typedef {{bytes: Bytes, isKey: boolean, isCut: boolean}} Word
 * @typedef {{timeMs: number, seconds: number, weight: number, size: number,
 *     result: string, user: Bytes, db: number, client: string,
 *     words: Word[]}} Traced
 *     `weight` is the number of requests that a sample represents
 * @typedef {{db: number, key: Word, requests: number, bytes: number}} HotKey
 */

const QUOTED = String.raw`"((?:[^"\\]|\\.)*)"`;
const REQUEST = new RegExp(String.raw`^request (\S+) \S+ \S+ (\d+) (\d+) ` +
	String.raw`(\d+) (\S+) ${QUOTED} \[(\d+) (.*?)\]( [*"].*)$`);
const WORD = new RegExp(String.raw` (\* )?${QUOTED}(~\d+)?`, "g");

export const HOT_WINDOW_MS = 10000;

/**
 * Returns null for a line that is not about a request.
 * @param {string} line
 * @returns {Traced | null}
 */
export function parseTraceLine(line) {
	const match = REQUEST.exec(line);
	if (match === null)
		return null;
	const [, time, us, weight, size, result, user, db, client, words] = match;
	return {timeMs: Number(time) * 1000, seconds: Number(us) / 1e6,
		weight: Number(weight), size: Number(size), result,
		user: fromEscaped(user), db: Number(db), client,
		words: Array.from(words.matchAll(WORD), ([, star, text, cut]) => ({
			bytes: fromEscaped(text), isKey: star !== undefined,
			isCut: cut !== undefined}))};
}

/** Counts the sampled requests of the last HOT_WINDOW_MS by key. */
export class HotKeys {
	/** @param {number} nowMs */
	constructor(nowMs) {
		this.startMs = nowMs;
		/** @type {(HotKey & {atMs: number})[]} */
		this.samples = [];
	}

	/**
	 * @param {Traced} request
	 * @param {number} nowMs
	 */
	add({words, db, weight, size}, nowMs) {
		const keys = words.filter((word) => word.isKey);
		for (const key of keys)
			this.samples.push({db, key, atMs: nowMs, requests: weight,
				bytes: weight * size / keys.length});
	}

	/**
	 * Returns the keys with the most requests, and their rates per second.
	 * @param {number} limit
	 * @param {number} nowMs
	 */
	top(limit, nowMs) {
		const seconds =
			Math.min(HOT_WINDOW_MS,
				Math.max(1000, nowMs - this.startMs)) / 1000;
		/** @type {Map<string, HotKey>} */
		const keys = new Map();
		this.samples = this.samples.filter(
			(sample) => sample.atMs > nowMs - HOT_WINDOW_MS);
		for (const {db, key, requests, bytes} of this.samples) {
			const id = `${db} ${key.isCut} ${key.bytes}`;
			const sum = keys.get(id) ?? {db, key, requests: 0, bytes: 0};
			sum.requests += requests / seconds;
			sum.bytes += bytes / seconds;
			keys.set(id, sum);
		}
		return [...keys.values()].sort((a, b) => b.requests - a.requests)
			.slice(0, limit);
	}
}
