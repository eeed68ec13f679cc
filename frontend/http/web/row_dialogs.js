// The dialogs that show, create, edit and delete one row of a value.

import {write} from "./api.js";
import {make} from "./common.js";
import {Confirmation, button, bytesField, errorMessage, input, labelled,
	navigate, openDialog, showShort, showValue} from "./forms.js";
import {DOCUMENT, TYPES, createKey, typeName} from "./values.js";

/**
 * @typedef {import("./forms.js").Field} Field
 * @typedef {import("./forms.js").Route} Route
 * @typedef {import("./values.js").Row} Row
 */

/** A text area with more is too slow to use. */
export const EDIT_BYTES_MAX = 1 << 20;
const SHOWN_FIELDS_MAX = 1000;

/** @type {Record<string, {noun: string, labels: string[]}>} */
export const FORMS = {
	string: {noun: "value", labels: ["Value"]},
	hash: {noun: "field", labels: ["Field", "Value"]},
	list: {noun: "element", labels: ["Element"]},
	set: {noun: "member", labels: ["Member"]},
	zset: {noun: "member", labels: ["Member", "Score"]},
	stream: {noun: "entry", labels: ["ID", "Field", "Value"]},
	[DOCUMENT]: {noun: "document", labels: ["Document"]},
};

/**
 * @param {string} label
 * @param {string} value
 * @returns {Field}
 */
function rowField(label, value) {
	if (label !== "Score" && label !== "ID")
		return bytesField(label, value, label === "Field" ? 1 : 6);
	const field = input({name: label, value, required: true});
	return {element: labelled(label, field), read: () => field.value.trim()};
}

/**
 * The fields of one row.
 * @param {string} type
 * @param {Row} row the initial content
 */
function rowForm(type, row) {
	const fields = FORMS[type].labels.map(
		(label, i) => rowField(label, row[i] ?? ""));
	const element = make("div", "fields", ...fields.map((f) => f.element));
	const more = button("Add field", () => {
		fields.push(rowField("Field", ""), rowField("Value", ""));
		more.before(...fields.slice(-2).map((field) => field.element));
	});
	if (type === "stream")
		element.append(more);
	return {element, read: () => fields.map((field) => field.read())};
}

/** @param {number} [deadlineMs] */
export function ttlField(deadlineMs) {
	const field = input({name: "TTL", type: "number", min: "0.001", step: "any",
		placeholder: "No expiry", value: deadlineMs === undefined ? ""
			: String(Math.max(1,
				Math.ceil((deadlineMs - Date.now()) / 1000)))});
	return {element: labelled("TTL in seconds", field),
		read: () => field.value === "" ? undefined : Number(field.value)};
}

/** @param {Route} route */
export function openNewKey(route) {
	const key = bytesField("Key", route.prefix, 1);
	const type =
		Object.assign(document.createElement("select"), {name: "Type"});
	const ttl = ttlField();
	let form = rowForm(TYPES[0], []);
	let name = "";
	type.append(...[...TYPES, DOCUMENT].map(
		(name) => new Option(typeName(name), name)));
	type.addEventListener("change", () => {
		const {element} = form;
		form = rowForm(type.value,
			type.value === "stream" ? [Date.now() + "-0"] : []);
		element.replaceWith(form.element);
	});
	openDialog({title: "New key", action: "Create",
		content: [key.element, labelled("Type", type), form.element,
			ttl.element],
		submit: () => {
			name = key.read();
			return write(route.db, name,
				createKey(type.value, form.read(), ttl.read()),
				"this key exists. Choose another name");
		},
		done: () => navigate({...route, key: name})});
}

/**
 * Edits a row, or adds one.
 * @param {string} type
 * @param {Row | undefined} old
 * @param {(row: Row) => Promise<unknown>} save
 */
export function editRow(type, old, save) {
	const form = rowForm(type, old ?? (type === "stream" ? ["*"] : []));
	openDialog({title: (old ? "Edit " : "Add ") + FORMS[type].noun,
		content: [form.element], action: "Save",
		submit: () => save(form.read())});
}

/**
 * Asks whether an edit may replace what another client has written.
 * @param {string} type
 * @param {Row} row as it is now
 */
export function overwriteConfirmation(type, row) {
	const last = row.length - 1;
	const noun = FORMS[type].labels[last].toLowerCase();
	return new Confirmation("Nothing was written: another client has changed " +
		`this ${noun}. Your text is kept above.`, "Save anyway",
	showValue("Current " + noun, row[last]));
}

/**
 * @param {string} type
 * @param {Row} row
 * @param {() => Promise<unknown>} submit
 */
export function deleteRow(type, row, submit) {
	openDialog({title: `Delete this ${FORMS[type].noun}?`,
		content: [make("p", "", showShort(row[0]))],
		action: "Delete", isDestructive: true, submit});
}

/**
 * @param {string} type
 * @param {Row} row
 * @returns {HTMLElement[]}
 */
function describeRow(type, row) {
	if (type !== "stream")
		return row.map((cell, i) => showValue(FORMS[type].labels[i], cell));
	const parts = [showValue("ID", row[0])];
	for (let i = 1; i < row.length && parts.length <= SHOWN_FIELDS_MAX; i += 2)
		parts.push(showValue(showShort(row[i]), row[i + 1]));
	return row.length <= 1 + 2 * SHOWN_FIELDS_MAX ? parts
		: [...parts, make("p", "note", "Read the other fields with XRANGE.")];
}

/**
 * Shows all of a row, once it is loaded.
 * @param {string} type
 * @param {Promise<Row | null>} loading null if the row has been deleted
 */
export async function viewRow(type, loading) {
	const {noun} = FORMS[type];
	const body = make("div", "fields", make("p", "note", "Loading…"));
	openDialog({title: "View " + noun, content: [body]});
	try {
		const row = await loading;
		body.replaceChildren(...row === null
			? [make("p", "note", `This ${noun} has been deleted.`)]
			: describeRow(type, row));
	} catch (error) {
		body.replaceChildren(errorMessage(error));
	}
}
