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
const CONTENT_ROWS = 6;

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

/** @type {(text: string) => boolean} */
const isScore = (text) => /^[-+]?inf(inity)?$/i.test(text) ||
	/^[-+.\de]+$/i.test(text) && Number.isFinite(Number(text));

/**
 * A field of one line, whose read() throws if `problemOf` finds a problem.
 * @param {string} label
 * @param {string} value
 * @param {(text: string) => string} problemOf
 * @returns {Field}
 */
function checkedField(label, value, problemOf) {
	const field = input({name: label, value, required: true});
	function read() {
		const text = field.value.trim();
		if (problemOf(text))
			throw new Error(problemOf(text));
		return text;
	}
	return {element: labelled(label, field), read};
}

/** @type {(value: string) => Field} */
const scoreField = (value) => checkedField("Score", value, (text) =>
	isScore(text) ? "" : `The score "${text}" is not valid. Enter a number, ` +
		"such as 1.5, or inf or -inf.");

const idField = () => checkedField("ID", "*", (text) =>
	/^(\*|\d+-\d+)$/.test(text) ? "" : `The ID "${text}" is not valid. ` +
		"Enter * for the next ID, or two numbers, such as 1700000000000-0.");

/**
 * The fields of one row. They keep their text when the type changes.
 * @param {string} type
 * @param {Row} row the initial content
 */
function rowForm(type, row) {
	/** @type {(label: string) => string} */
	const initial = (label) => row[FORMS[type].labels.indexOf(label)] ?? "";
	/** @type {Record<string, Field>} */
	const named = {ID: idField(), Score: scoreField(initial("Score")),
		Field: bytesField("Field", initial("Field"), 1)};
	/** Every type has one further field, such as "Value" or "Member". */
	const contentLabel = (/** @type {string} */ of) =>
		FORMS[of].labels.filter((label) => !(label in named))[0];
	const content = bytesField("", initial(contentLabel(type)), CONTENT_ROWS);
	const element = make("div", "fields");
	/** @type {Field[]} the further fields of a stream entry */
	const added = [];
	/** @type {Field[]} */
	let fields = [];
	const more = button("Add field", () => {
		added.push(bytesField("Field", "", 1),
			bytesField("Value", "", CONTENT_ROWS));
		setType("stream");
		added.at(-2)?.element.querySelector("textarea")?.focus();
	});
	/** @param {string} chosen */
	function setType(chosen) {
		const isStream = chosen === "stream";
		content.rename(contentLabel(chosen));
		fields = FORMS[chosen].labels.map((label) => named[label] ?? content)
			.concat(isStream ? added : []);
		element.replaceChildren(...fields.map((field) => field.element),
			isStream ? more : "");
	}
	setType(type);
	return {element, setType, read: () => fields.map((field) => field.read())};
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
	const form = rowForm(TYPES[0], []);
	let name = "";
	type.append(...[...TYPES, DOCUMENT].map(
		(name) => new Option(typeName(name), name)));
	type.addEventListener("change", () => form.setType(type.value));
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
	const form = rowForm(type, old ?? []);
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
		`this ${noun}.`, "Save anyway",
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
