// Edits of one element. The node checks that this element is still as it was
// shown, so other clients may write the rest of the key meanwhile.

import {bytesOf, editElement, runCommand} from "./api.js";

/**
 * @typedef {import("./api.js").Json} Json
 * @typedef {import("./bytes.js").Bytes} Bytes
 * @typedef {import("./values.js").Row} Row
 *
 * @typedef {{db: number, key: Bytes, type: string}} Collection
 * @typedef {{row: Row, ref?: string}} Shown
 *     an element as it was read; in a list, only its ref identifies it
 */

/**
 * A row of a hash or sorted set may lack its value or score.
 * @param {string} type
 * @param {Row} row
 * @returns {Json}
 */
function encodeRow(type, [first, ...rest]) {
	switch (type) {
	case "hash":
		return {field_b64: btoa(first), value_b64: rest[0] && btoa(rest[0])};
	case "list":
		return {value_b64: btoa(first)};
	case "stream":
		return {id: first === "*" ? undefined : first,
			fields: rest.flatMap((_, i) => i % 2 === 0
				? [encodeRow("hash", rest.slice(i, i + 2))] : [])};
	default:
		return {member_b64: btoa(first), score: rest[0]};
	}
}

/** @type {(type: string, shown: Shown) => Json} */
const encodeShown = (type, {row, ref}) => type === "list" ? {ref}
	: type === "stream" ? {id: row[0]} : encodeRow(type, row);

/** @type {(collection: Collection, row: Row) => Promise<unknown>} */
export const addElement = ({db, key, type}, row) =>
	editElement(db, key, {op: "add", type, new: encodeRow(type, row)});

/**
 * @param {Collection} collection
 * @param {Shown} old
 * @param {Row} row
 */
export const replaceElement = ({db, key, type}, old, row) =>
	editElement(db, key, {op: "replace", type, old: encodeShown(type, old),
		new: encodeRow(type, row)});

/**
 * Reads a field of a hash or a member of a sorted set again. Returns null if it
 * has been removed.
 * @type {(collection: Collection, name: Bytes) => Promise<Row | null>}
 */
export async function currentRow({db, key, type}, name) {
	const value =
		await runCommand(db, [type === "hash" ? "HGET" : "ZSCORE", key, name]);
	return value === null ? null : [name, String(value)];
}

/** @type {(collection: Collection, old: Shown) => Promise<unknown>} */
export const removeElement = ({db, key, type}, old) =>
	editElement(db, key, {op: "remove", type, old: encodeShown(type, old)});

/**
 * Acknowledges a pending entry, or with a consumer claims it for that consumer.
 * @param {{db: number, key: Bytes, group: Bytes}} stream
 * @param {Json} pending an item of /-/pending
 * @param {Bytes} [consumer]
 */
export const settlePending = ({db, key, group}, pending, consumer) =>
	editElement(db, key, {type: "stream", group_b64: btoa(group),
		old: {id: pending.id, deliveries: pending.deliveries,
			consumer_b64: btoa(bytesOf(pending, "consumer"))},
		...consumer === undefined ? {op: "ack"}
			: {op: "claim", new: {consumer_b64: btoa(consumer)}}});
