// Reads the routes of the HTTP API that have cursors: pages of elements and of
// consumer groups, matching keys, and sizes.

import {bytesOf, get} from "./api.js";
import {fromEscaped} from "./bytes.js";

/**
 * @typedef {import("./api.js").Json} Json
 * @typedef {import("./api.js").Listed} Listed
 * @typedef {import("./api.js").Query} Query
 * @typedef {import("./bytes.js").Bytes} Bytes
 * @typedef {import("./values.js").Row} Row
 *
 * @typedef {object} Page
 * @property {Json} head the first response, with the type, count and tag
 * @property {Json[]} items in ascending order
 * @property {number} first the position of the first item, without a filter
 * @property {number} reached the position of the latest response
 * @property {string | null} before the cursor of the previous page
 * @property {string | null} after the cursor of the next page
 *
 * @typedef {{name: Bytes, bytes: number, count?: number, type?: string}} Sized
 */

const SIZED_ROWS = 20;
const WHOLE_BYTES = 16 << 20;

/**
 * Gives each element of a list the ref by which an edit identifies it.
 * @param {Json} json a response
 */
function attachRefs({elements, refs = []}) {
	for (const [i, ref] of refs.entries())
		elements[i].ref = ref;
}

/**
 * Fills one page, in as many requests as a filter needs. Yields the page after
 * each response that leaves it incomplete, and returns the complete page.
 * @param {string} route
 * @param {Query} query its limit is the size of the page
 * @param {Query} start a cursor, position or id, and the direction
 * @param {AbortSignal} signal
 * @returns {AsyncGenerator<Page, Page>}
 */
export async function* readPage(route, query, start, signal) {
	const {reverse} = start;
	const rows = Number(query.limit);
	let head;
	/** @type {Json[]} */
	let items = [];
	for (;;) {
		const json = await get(route,
			{...query, ...start, limit: rows - items.length}, signal);
		head = head ?? json;
		attachRefs(json);
		items = reverse ? [...json[route].reverse(), ...items]
			: [...items, ...json[route]];
		const page = {head, items, reached: json.position,
			first: Math.max(0, head.position - (reverse ? items.length : 0)),
			before: reverse ? json.next : head.previous,
			after: reverse ? head.previous : json.next};
		if (json.next === null || items.length >= rows)
			return page;
		yield page;
		start = {cursor: json.next, reverse};
	}
}

/**
 * @param {string} type
 * @param {Json} element
 * @returns {Row}
 */
export function rowOf(type, element) {
	/** @type {(json: Json) => Row} */
	const pair = (json) => [bytesOf(json, "field"), bytesOf(json, "value")];
	switch (type) {
	case "hash":
		return pair(element);
	case "list":
		return [bytesOf(element, "value")];
	case "set":
		return [bytesOf(element, "member")];
	case "zset":
		return [bytesOf(element, "member"), element.score];
	default:
		return [element.id, ...element.fields.flatMap(pair)];
	}
}

/**
 * Returns all of an element, which its page may have cut.
 * @param {Query} query the database and the key
 * @param {string} type
 * @param {Json} element
 * @param {AbortSignal} signal
 * @returns {Promise<import("./edits.js").Shown>}
 */
export async function wholeElement(query, type, element, signal) {
	const start = rowOf(type, element);
	if (element.cursor === undefined)
		return {row: start, ref: element.ref};
	const json = await get("elements", {...query, cursor: element.cursor,
		limit: 1, cut: WHOLE_BYTES, refs: true}, signal);
	attachRefs(json);
	for (const other of json.elements) {
		const row = rowOf(type, other);
		if (start.every((cell, i) => row[i]?.startsWith(cell)))
			return {row, ref: other.ref};
	}
	throw new Error("This element has been changed, moved or removed. " +
		"Reload the key.");
}

/**
 * Returns a stream entry, or null if it has been deleted.
 * @param {Query} query the database and the key
 * @param {string} id
 * @param {AbortSignal} signal
 */
export async function streamEntry(query, id, signal) {
	const {elements: [entry]} = await get("elements",
		{...query, id, limit: 1, cut: WHOLE_BYTES}, signal);
	return entry?.id === id ? rowOf("stream", entry) : null;
}

/** @type {(data: Bytes) => Bytes} */
const literal = (data) => data.replace(/[*?[\\]/g, "\\$&");

/**
 * Returns the pattern for a search. Text without a wildcard is searched for
 * anywhere after the prefix. A backslash that escapes nothing stands for
 * itself, as in App\Jobs.
 * @param {Bytes} search may have escapes such as \xff
 * @param {Bytes} prefix
 * @returns {Bytes}
 */
function patternOf(search, prefix) {
	const pattern = search.replace(
		/\\(?:(x[0-9a-fA-F]{2}|[nrt])|[-*?[\]^\\])?/g,
		(escape, byte) => byte ? literal(fromEscaped(escape))
			: escape.padEnd(2, "\\"));
	return /[*?[]/.test(pattern.replace(/\\[^]/g, "")) ? pattern
		: `${literal(prefix)}*${pattern}*`;
}

/**
 * Lists the keys with the prefix that match, and for each response the number
 * of keys that have been examined so far.
 * @param {number} db
 * @param {Bytes} search
 * @param {Bytes} prefix
 * @param {AbortSignal} signal
 * @returns {AsyncGenerator<Listed | number, void>}
 */
async function* matchKeys(db, search, prefix, signal) {
	const match = patternOf(search, prefix);
	let examined = 0;
	for (let cursor = ""; cursor !== null;) {
		const json = await get("search",
			{db, match, prefix, cursor, local: true}, signal);
		yield examined += json.examined;
		for (const entry of json.keys)
			yield {name: bytesOf(entry, "key"), type: entry.type,
				ttl: entry.ttl};
		cursor = json.next;
	}
}

/**
 * Runs a search, and yields as matchKeys() does. Brackets are common in keys:
 * they are text if they are the only wildcards and no key matches.
 * @param {number} db
 * @param {Bytes} search
 * @param {Bytes} prefix
 * @param {AbortSignal} signal
 * @returns {AsyncGenerator<Listed | number, void>}
 */
export async function* searchKeys(db, search, prefix, signal) {
	let hasMatch = false;
	for await (const found of matchKeys(db, search, prefix, signal)) {
		hasMatch = hasMatch || typeof found !== "number";
		yield found;
	}
	const text = search.replace(/\\[^]|\[/g,
		(part) => part === "[" ? "\\[" : part);
	if (!hasMatch && text !== search && !/[*?]/.test(search))
		yield* matchKeys(db, text, prefix, signal);
}

/** @type {(all: Sized[]) => Sized[]} */
const largest = (all) =>
	all.sort((a, b) => b.bytes - a.bytes).slice(0, SIZED_ROWS);

/** Finds the largest keys and prefixes under a prefix, step by step. */
export class Sizes {
	/**
	 * @param {number} db
	 * @param {Bytes} prefix
	 */
	constructor(db, prefix) {
		this.query = {db, prefix};
		/** @type {string | null} null after the last step */
		this.cursor = "";
		this.examined = 0;
		/** @type {Sized[]} */
		this.keys = [];
		/** @type {Sized[]} */
		this.complete = [];
		/** @type {Sized[]} the last prefix, which the next step may continue */
		this.open = [];
	}

	/** @param {AbortSignal} signal */
	async step(signal) {
		const json = await get("sizes",
			{...this.query, cursor: this.cursor ?? "", local: true}, signal);
		const totals = this.open;
		for (const total of json.prefixes) {
			const name = bytesOf(total, "prefix");
			const earlier =
				totals.at(-1)?.name === name ? totals.pop() : undefined;
			totals.push({name, bytes: total.bytes + (earlier?.bytes ?? 0),
				count: total.keys + (earlier?.count ?? 0)});
		}
		this.open = totals.splice(-1);
		this.complete = largest([...this.complete, ...totals]);
		this.keys = largest([...this.keys, ...json.keys.map(
			(/** @type {Json} */ key) =>
				({...key, name: bytesOf(key, "key")}))]);
		this.examined += json.examined;
		this.cursor = json.next;
	}

	prefixes() {
		return largest([...this.complete, ...this.open]);
	}
}
