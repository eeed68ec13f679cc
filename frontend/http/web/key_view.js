// Shows one key with its value, and edits it.

import {read, write} from "./api.js";
import {fromText} from "./bytes.js";
import {bytes, duration, make, table} from "./common.js";
import {button, bytesField, errorMessage, input, labelled, link, navigate,
	openDialog, showLong, showShort} from "./forms.js";
import {REWRITE_BYTES_MAX, TYPES, changeRow, changeTtl, deleteKey, isEditable,
	nextStreamId, parseEntry} from "./values.js";

/**
 * @typedef {import("./api.js").Json} Json
 * @typedef {import("./forms.js").Field} Field
 * @typedef {import("./forms.js").Route} Route
 * @typedef {import("./values.js").Entry} Entry
 * @typedef {import("./values.js").Row} Row
 * @typedef {{route: Route, entry: Entry, filter: string, first: number,
 *     save: (operations: Json[]) => Promise<void>}} View
 *     `first` is the first row shown, of those that match the filter
 */

const PAGE_ROWS = 50;
const CELL_BYTES = 512;
const STRING_BYTES = 16384;
/** A text area with more is too slow to use. */
const EDIT_BYTES_MAX = 1 << 20;

/** @type {Record<string, {noun: string, labels: string[]}>} */
const FORMS = {
	string: {noun: "value", labels: ["Value"]},
	hash: {noun: "field", labels: ["Field", "Value"]},
	list: {noun: "element", labels: ["Element"]},
	set: {noun: "member", labels: ["Member"]},
	zset: {noun: "member", labels: ["Member", "Score"]},
	stream: {noun: "entry", labels: ["ID", "Field", "Value"]},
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
 * @param {Entry} entry
 * @param {Row} [old]
 */
function rowForm(entry, old) {
	const isStream = entry.type === "stream";
	const row = old ?? (isStream ? [nextStreamId(entry, Date.now())] : []);
	const fields = FORMS[entry.type].labels.map(
		(label, i) => rowField(label, row[i] ?? ""));
	const element = make("div", "fields", ...fields.map((f) => f.element));
	const more = button("Add field", () => {
		fields.push(rowField("Field", ""), rowField("Value", ""));
		more.before(...fields.slice(-2).map((field) => field.element));
	});
	if (isStream)
		element.append(more);
	return {element, read: () => fields.map((field) => field.read())};
}

/** @param {number} [deadlineMs] */
function ttlField(deadlineMs) {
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
	let form = rowForm({type: TYPES[0], rows: []});
	type.append(...TYPES.map((name) => new Option(name)));
	type.addEventListener("change", () => {
		const {element} = form;
		form = rowForm({type: type.value, rows: []});
		element.replaceWith(form.element);
	});
	openDialog({title: "New key", action: "Create",
		content: [key.element, labelled("Type", type), form.element,
			ttl.element],
		submit: async () => {
			const [create] = changeRow({type: type.value, rows: []}, 0,
				form.read(), Date.now());
			await write(route.db, key.read(), [{...create, ttl: ttl.read()}]);
			navigate({...route, key: key.read()});
		}});
}

/**
 * Edits a row, or adds one after the last.
 * @param {View} view
 * @param {number} index
 */
function editRow({entry, save}, index) {
	const old = entry.rows[index];
	const form = rowForm(entry, old);
	const losesTtl = old !== undefined && entry.fieldDeadlinesMs?.has(old[0]);
	openDialog({title: (old ? "Edit " : "Add ") + FORMS[entry.type].noun,
		content: [form.element, losesTtl
			? make("p", "note", "Saving removes this field's own TTL.") : ""],
		action: "Save",
		submit: () => save(changeRow(entry, index, form.read(), Date.now()))});
}

/**
 * @param {View} view
 * @param {number} index
 */
function editButton(view, index, className = "") {
	const element = button("Edit", () => editRow(view, index), className);
	if (view.entry.rows[index].some((cell) => cell.length > EDIT_BYTES_MAX)) {
		element.toggleAttribute("disabled", true);
		element.title = "The console edits up to " + bytes(EDIT_BYTES_MAX);
	}
	return element;
}

/**
 * @param {View} view
 * @param {number} index
 */
function deleteRow({entry, save}, index) {
	openDialog({title: `Delete this ${FORMS[entry.type].noun}?`,
		content: [make("p", "", showShort(entry.rows[index][0]))],
		action: "Delete", isDestructive: true,
		submit: () => save(changeRow(entry, index, null, Date.now()))});
}

/** @type {(deadlineMs: number) => string} */
const timeLeft = (deadlineMs) =>
	duration(Math.max(0, deadlineMs - Date.now()) / 1000);

/** @param {Entry} entry */
const headsOf = ({type, fieldDeadlinesMs}) => type === "stream"
	? ["ID", "Fields"] : [...(type === "list" ? ["Index"] : []),
		...FORMS[type].labels, ...(fieldDeadlinesMs ? ["TTL"] : [])];

/**
 * @param {View} view
 * @param {number} index
 */
function describeRow(view, index) {
	const {type, rows, fieldDeadlinesMs} = view.entry;
	const [first, ...rest] =
		rows[index].map((cell) => showLong(cell, CELL_BYTES));
	const deadlineMs = fieldDeadlinesMs?.get(rows[index][0]);
	const remove = button("Delete", () => deleteRow(view, index), "link");
	if (type === "stream")
		return [first, make("dl", "", ...rest.map(
			(cell, i) => make(i % 2 === 0 ? "dt" : "dd", "", cell))), remove];
	return [...(type === "list" ? [String(index)] : []), first, ...rest,
		...(fieldDeadlinesMs ? [deadlineMs ? timeLeft(deadlineMs) : ""] : []),
		make("span", "", editButton(view, index, "link"), remove)];
}

/**
 * One page of the rows that match the filter.
 * @param {View} view
 * @param {HTMLElement} parent
 */
function showRows(view, parent) {
	const wanted = fromText(view.filter);
	/** @type {number[]} */
	const indexes = [];
	view.entry.rows.forEach((row, i) => {
		if (row.some((cell) => cell.includes(wanted)))
			indexes.push(i);
	});
	const lastPage = Math.max(0, Math.ceil(indexes.length / PAGE_ROWS) - 1);
	const first = view.first = Math.min(view.first, lastPage * PAGE_ROWS);
	const page = indexes.slice(first, first + PAGE_ROWS);
	/** @type {(text: string, to: number) => HTMLElement} */
	const turn = (text, to) => {
		const element = button(text, () => {
			view.first = to;
			showRows(view, parent);
		});
		element.toggleAttribute("disabled",
			to === first || to < 0 || to >= indexes.length);
		return element;
	};
	parent.replaceChildren(page.length === 0 ? make("p", "note", "No elements.")
		: table([...headsOf(view.entry), ""],
			page.map((index) => describeRow(view, index))));
	if (lastPage > 0)
		parent.append(make("div", "row", make("span", "note",
			`${first + 1}–${first + page.length} of ` +
			indexes.length.toLocaleString("en")),
		turn("First", 0), turn("Previous", first - PAGE_ROWS),
		turn("Next", first + PAGE_ROWS), turn("Last", lastPage * PAGE_ROWS)));
}

/** @param {View} view */
function describeValue(view) {
	const {type, rows} = view.entry;
	if (type === "omitted")
		return [make("p", "note", "This collection is larger than 16 MiB. " +
			"Read it with a Redis client: HSCAN, SSCAN, LRANGE, ZRANGE or " +
			"XRANGE.")];
	if (type === "string")
		return [make("pre", "", showLong(rows[0][0], STRING_BYTES))];
	const body = make("div", "elements " + type);
	const canEdit = isEditable(view.entry);
	body.classList.toggle("read-only", !canEdit);
	const filter = input({type: "search", placeholder: "Filter",
		ariaLabel: "Filter", value: view.filter});
	filter.addEventListener("input", () => {
		view.filter = filter.value;
		view.first = 0;
		showRows(view, body);
	});
	showRows(view, body);
	return [make("div", "row", filter, canEdit
		? button("Add " + FORMS[type].noun, () => editRow(view, rows.length))
		: make("span", "note", "Larger than " + bytes(REWRITE_BYTES_MAX) +
			": edit it with a Redis client.")), body];
}

/** @param {Entry} entry */
function summarize({type, rows, deadlineMs, streamState}) {
	const groups = streamState?.groups?.length;
	/** @type {(count: number, noun: string) => string} */
	const plural = (count, noun) => count.toLocaleString("en") + " " +
		(count === 1 ? noun : noun.replace(/y$/, "ie") + "s");
	return [...(type === "omitted" ? [] : [type, type === "string"
		? bytes(rows[0][0].length) : plural(rows.length, FORMS[type].noun)]),
	...(groups ? [plural(groups, "consumer group")] : []),
	deadlineMs ? "expires in " + timeLeft(deadlineMs) : "no expiry"]
		.join(" · ");
}

/**
 * @param {View} view
 * @param {() => void} reload
 */
function toolbar(view, reload) {
	const {route, entry, save} = view;
	return make("div", "row", make("span", "note summary", summarize(entry)),
		button("Reload", reload),
		entry.type === "string" ? editButton(view, 0) : "",
		button("Set TTL", () => {
			const ttl = ttlField(entry.deadlineMs);
			openDialog({title: "Set TTL", content: [ttl.element],
				action: "Save",
				submit: () => save(changeTtl(ttl.read()))});
		}),
		button("Delete key", () => openDialog({title: "Delete this key?",
			content: [make("p", "", showShort(route.key))],
			action: "Delete", isDestructive: true,
			submit: async () => {
				await write(route.db, route.key, deleteKey(entry));
				navigate({...route, key: ""});
			}})));
}

/**
 * @param {Route} route
 * @param {AbortSignal} signal
 */
export function keyView(route, signal) {
	if (route.key === "")
		return [make("p", "note placeholder",
			"Select a key to see its value.")];
	const body = make("div", "fields", make("p", "note", "Loading…"));
	const back = link({...route, key: ""}, "‹ Keys");
	/** @type {View | undefined} */
	let view;
	/** @param {Json[]} operations */
	const save = async (operations) => {
		await write(route.db, route.key, operations);
		await load();
	};
	async function load() {
		try {
			const entry =
				parseEntry(await read(route.db, route.key, signal), Date.now());
			if (entry === null) {
				body.replaceChildren(
					make("p", "note", "This key does not exist."));
				return;
			}
			view = {filter: "", first: 0, ...view, route, entry, save};
			body.replaceChildren(toolbar(view, load), ...describeValue(view));
		} catch (error) {
			body.replaceChildren(errorMessage(error));
		}
	}
	back.className = "back";
	load();
	return [back, make("h2", "", showLong(route.key, 256, false)), body];
}
