// Values of all types as rows of bytes, and the writes to a whole key.
//
//   string     one row: [value]
//   ReJSON-RL  one row: [text of the document]
//   hash       [field, value]
//   list, set  [element]
//   zset       [member, score]
//   stream     [id, field, value, field, value, ...]

import {fromText} from "./bytes.js";

/**
 * @typedef {import("./bytes.js").Bytes} Bytes
 * @typedef {import("./api.js").Json} Json
 * @typedef {Bytes[]} Row
 *
 * @typedef {object} Entry
 * @property {string} type "omitted" if the value is too large to be read
 * @property {Row[]} rows
 * @property {string} [etag]
 * @property {number} [deadlineMs] by the browser's clock
 */

export const TYPES = ["string", "hash", "list", "set", "zset", "stream"];
export const DOCUMENT = "ReJSON-RL";

/**
 * Returns the name that the console shows for a type of the API.
 * @type {(type: string) => string}
 */
export const typeName = (type) => type === DOCUMENT ? "JSON" : type;

/**
 * JavaScript sorts the members of an object whose names are numbers, but the
 * fields of a stream entry have an order. So such names get a prefix that no
 * valid text has.
 */
const NUMERIC_NAME = /([{,]")(\d+":)/g;
const NAME_PREFIX = "\udc00";

/**
 * Returns the text of the member "json" in the objects at a depth, or "".
 * @param {string} text valid JSON without white space
 * @param {number} wanted
 */
function documentText(text, wanted) {
	const name = '"json":';
	let start = 0;
	for (let at = 0, depth = 0; at < text.length; at++) {
		if (start > 0 && depth === wanted && ",}".includes(text[at]))
			return text.slice(start, at);
		if (depth === wanted && text.startsWith(name, at))
			start = at + name.length;
		depth += Number("[{".includes(text[at])) -
			Number("]}".includes(text[at]));
		if (text[at] === '"')
			while (text[++at] !== '"')
				at += Number(text[at] === "\\");
	}
	return "";
}

/**
 * Parses a change, or the response to a read of one key. A document stays text,
 * because JavaScript would round its numbers and reorder its members.
 * @param {string} text
 * @returns {Json}
 */
export function parseJson(text) {
	const json =
		JSON.parse(text.replace(NUMERIC_NAME, "$1" + NAME_PREFIX + "$2"));
	const entry = json.results?.[0] ?? json;
	if ("json" in entry)
		entry.json = documentText(text, entry === json ? 1 : 3);
	return json;
}

/** @type {(object: Json) => [string, any][]} */
const membersOf = (object) => Object.entries(object).map(([name, value]) =>
	[name[0] === NAME_PREFIX ? name.slice(1) : name, value]);

/**
 * @param {string} type
 * @param {any} value
 * @param {(text: string) => Bytes} decode
 * @returns {Row[]}
 */
function decodeRows(type, value, decode) {
	/** @type {(texts: string[]) => Row} */
	const decodeAll = (texts) => texts.map((text) => decode(text));
	switch (type) {
	case "string":
		return [[decode(value)]];
	case "hash":
		return membersOf(value).map(decodeAll);
	case "zset":
		return value.map((/** @type {Json} */ {member, score}) =>
			[decode(member), String(score)]);
	case "stream":
		return value.map((/** @type {Json} */ {id, fields, pairs}) =>
			[id, ...decodeAll((pairs ?? membersOf(fields)).flat())]);
	default:
		return value.map((/** @type {string} */ text) => [decode(text)]);
	}
}

/**
 * Decodes the value of a read or of a change, as parseJson() returns it.
 * @param {Json} json
 * @param {number} nowMs
 * @returns {Entry}
 */
export function decodeEntry(json, nowMs) {
	const {etag, ttl} = json;
	const deadlineMs = ttl === undefined ? undefined : nowMs + ttl * 1000;
	if ("json" in json)
		return {type: DOCUMENT, rows: [[fromText(json.json)]], etag,
			deadlineMs};
	for (const type of TYPES) {
		const name = type === "string" ? "value" : type;
		const value = json[name] ?? json[name + "_b64"];
		if (value === undefined)
			continue;
		const decode = name in json ? fromText
			: (/** @type {string} */ text) => atob(text);
		return {type, rows: decodeRows(type, value, decode), etag, deadlineMs};
	}
	return {type: "omitted", rows: [], etag, deadlineMs};
}

/**
 * Parses the response to a read. Returns null if the key does not exist.
 * @param {string} text
 * @param {number} nowMs
 */
export function parseEntry(text, nowMs) {
	const [result] = parseJson(text).results;
	return result.found ? decodeEntry(result, nowMs) : null;
}

/**
 * Other text could end the member early, and add operations to the batch.
 * @type {(text: Bytes) => Bytes}
 */
function checkDocument(text) {
	try {
		JSON.parse(text);
	} catch {
		throw new Error("This is not valid JSON.");
	}
	return text;
}

/** @type {(type: string, row: Row) => Json} */
function encodeValue(type, [first, ...rest]) {
	const encoded = rest.map((bytes) => btoa(bytes));
	switch (type) {
	case "string":
		return {value_b64: btoa(first)};
	case DOCUMENT:
		return {json: checkDocument(first)};
	case "hash":
		return {hash_b64: {[btoa(first)]: encoded[0]}};
	case "zset":
		return {zset_b64: [{member: btoa(first), score: rest[0]}]};
	case "stream":
		// A put needs an ID, so "*" takes the time from the browser's clock.
		return {stream_b64: [{id: first === "*" ? Date.now() + "-0" : first,
			pairs: encoded.flatMap(
				(_, i) => i % 2 === 0 ? [encoded.slice(i, i + 2)] : [])}]};
	default:
		return {[type + "_b64"]: [btoa(first)]};
	}
}

/**
 * Returns the operations that create a key with one row, unless it exists.
 * @type {(type: string, row: Row, ttl: number | undefined) => Json[]}
 */
export const createKey = (type, row, ttl) =>
	[{op: "put", if_none_match: "*", ...encodeValue(type, row), ttl}];

/**
 * Returns the operations that replace a string or a document, and keep its TTL.
 * They fail if the key has changed since it was read.
 * @type {(entry: Entry, row: Row, nowMs: number) => Json[]}
 */
export const changeValue = ({type, etag, deadlineMs}, row, nowMs) =>
	[{op: "put", if_match: etag, ...encodeValue(type, row),
		ttl: deadlineMs && Math.max(1, Math.round(deadlineMs - nowMs)) / 1000}];

/**
 * With the tag "*", the key may have changed, but must still exist.
 * @type {(etag: string) => Json[]}
 */
export const deleteKey = (etag) => [{op: "delete", if_match: etag}];

/**
 * Without a TTL, the key does not expire.
 * @type {(ttl: number | undefined) => Json[]}
 */
export const changeTtl = (ttl) =>
	[{op: ttl === undefined ? "persist" : "expire", ttl, if_match: "*"}];
