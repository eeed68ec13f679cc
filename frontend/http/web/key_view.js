// Shows one key: its summary, the actions on all of it, and its value.

import {ApiError, get, read, write} from "./api.js";
import {bytes, make, renew} from "./common.js";
import {isConflict} from "./edits.js";
import {elementView} from "./element_view.js";
import {Confirmation, button, errorMessage, link, navigate, number, openDialog,
	plural, showLong, showShort, showValue, statusLine, timeLeft}
	from "./forms.js";
import {groupList, groupView} from "./group_view.js";
import {EDIT_BYTES_MAX, FORMS, editRow, ttlField} from "./row_dialogs.js";
import {DOCUMENT, changeValue, changeTtl, deleteKey, parseEntry, typeName}
	from "./values.js";

/**
 * @typedef {import("./api.js").Json} Json
 * @typedef {import("./forms.js").Route} Route
 *
 * @typedef {object} View
 * @property {Route} route
 * @property {AbortSignal} signal
 * @property {() => Promise<void>} reload
 * @property {(result: string) => Promise<void>} report reloads after a write,
 *     and shows its result
 * @property {(head: Json) => void} onHead takes a newer state of the key
 *
 * @typedef {{elements: HTMLElement[], load: () => Promise<unknown>,
 *     action?: HTMLElement}} Content the part that depends on the type
 */

/**
 * Shows a string or a document.
 * @param {View} view
 * @param {string} type
 * @returns {Content}
 */
function wholeView({route: {db, key}, signal, reload}, type) {
	const body = make("div");
	const action = make("div");
	async function load() {
		const entry = parseEntry(await read(db, key, signal), Date.now());
		if (entry?.type !== type)
			return reload();
		const [row] = entry.rows;
		const edit = button("Edit", () => editRow(type, row, (changed) =>
			write(db, key, changeValue(entry, changed, Date.now()))
				.then(reload)));
		if (row[0].length > EDIT_BYTES_MAX) {
			edit.toggleAttribute("disabled", true);
			edit.title = "The console edits up to " + bytes(EDIT_BYTES_MAX);
		}
		action.replaceChildren(edit);
		body.replaceChildren(showValue(FORMS[type].labels[0], row[0],
			type === DOCUMENT));
	}
	return {elements: [body], load, action};
}

/** @type {(view: View, type: string) => Content} */
function contentOf(view, type) {
	const {hasGroups, group} = view.route;
	if (type === "string" || type === DOCUMENT)
		return wholeView(view, type);
	if (type !== "stream" || !hasGroups)
		return elementView(view, type);
	return group === undefined ? groupList(view) : groupView(view, group);
}

/** @type {(route: Route, head: Json) => HTMLElement} */
function streamTabs(route, head) {
	const tabs = make("nav", "tabs", ...["Entries",
		`Consumer groups (${number(head.groups)})`].map((text, i) =>
		link({...route, hasGroups: i === 1, group: undefined}, text)));
	tabs.children[route.hasGroups ? 1 : 0].ariaCurrent = "true";
	tabs.ariaLabel = "Parts of the stream";
	return tabs;
}

/** @type {(head: Json) => string} */
const summarize = (head) => [typeName(head.type),
	...head.type === "string" || head.type === DOCUMENT ? []
		: [plural(head.count, FORMS[head.type].noun)],
	bytes(head.bytes),
	head.deadlineMs ? "expires in " + timeLeft(head.deadlineMs) : "no expiry",
].join(" · ");

/**
 * Reads a key's type, size and entity tag. Returns null if it does not exist.
 * @param {View} view
 * @returns {Promise<Json | null>}
 */
async function readHead({route: {db, key}, signal}) {
	try {
		return await get("elements", {db, key, limit: 1, cut: 1}, signal);
	} catch (error) {
		if (error instanceof ApiError && error.status === 404)
			return null;
		throw error;
	}
}

/** @type {(json: Json) => Json} */
const withDeadline = (json) =>
	({...json, deadlineMs: json.ttl && Date.now() + json.ttl * 1000});

/**
 * A key that has changed since it was shown is deleted after a confirmation.
 * @param {View} view
 * @param {string} shownTag
 */
function confirmDeletion(view, shownTag) {
	const {route} = view;
	let etag = shownTag;
	async function submit() {
		try {
			await write(route.db, route.key, deleteKey(etag));
		} catch (error) {
			if (!isConflict(error))
				throw error;
			const head = await readHead(view);
			if (head === null)
				throw new Error("Nothing was deleted: this key no longer " +
					"exists.");
			etag = "*";
			throw new Confirmation("Another client has written this key " +
				"since it was shown, so it was not deleted. It is now:\n" +
				summarize(withDeadline(head)), "Delete anyway");
		}
		navigate({...route, key: ""});
	}
	openDialog({title: "Delete this key?",
		content: [make("p", "", showShort(route.key))],
		action: "Delete", isDestructive: true, submit});
}

/**
 * @param {View} view
 * @param {() => Json} latest returns the key's state
 */
const keyActions = (view, latest) => [
	button("Set TTL", () => {
		const {route, reload} = view;
		const ttl = ttlField(latest().deadlineMs);
		openDialog({title: "Set TTL", content: [ttl.element], action: "Save",
			submit: () => write(route.db, route.key, changeTtl(ttl.read()))
				.then(reload)});
	}),
	button("Delete key", () => confirmDeletion(view, latest().etag))];

/**
 * @param {Route} route
 * @param {AbortSignal} signal
 */
function keyBody(route, signal) {
	const body = make("div", "fields", make("p", "note", "Loading…"));
	const summary = make("span", "note summary");
	const tabs = make("div");
	const result = statusLine();
	/** @type {View} */
	const view = {route, signal, reload, report, onHead};
	/** @type {Json} */
	let head = {};
	/** @type {Content} */
	let content;
	/** @param {Json} json */
	function onHead(json) {
		const isNewType = json.type !== head.type;
		head = withDeadline(json);
		summary.textContent = summarize(head);
		renew(tabs, head.type === "stream" ? [streamTabs(route, head)] : []);
		if (!isNewType)
			return null;
		content = contentOf(view, head.type);
		body.replaceChildren(make("div", "row", summary,
			button("Reload", reload), content.action ?? "",
			...keyActions(view, () => head)), tabs, ...content.elements);
		return content.load();
	}
	/** @param {HTMLElement} reason */
	function showNoValue(reason) {
		head = {};
		body.replaceChildren(
			make("div", "row", reason, button("Reload", reload)));
	}
	async function reload() {
		try {
			const json = await readHead(view);
			if (json === null)
				showNoValue(make("p", "note", "This key does not exist."));
			else
				await (onHead(json) ?? content.load());
		} catch (error) {
			showNoValue(errorMessage(error));
		}
	}
	/** @param {string} text */
	async function report(text) {
		await reload();
		result.textContent = text;
	}
	result.className = "result";
	// A result must not seem to belong to the user's next action.
	document.addEventListener("click", () => result.replaceChildren(),
		{signal});
	reload();
	return [body, result];
}

/**
 * @param {Route} route
 * @param {AbortSignal} signal
 */
export function keyView(route, signal) {
	if (route.key === "")
		return [make("p", "note placeholder",
			"Select a key to see its value.")];
	const back = link({...route, key: ""}, "‹ Keys");
	const heading = make("h2", "", showLong(route.key, 256, false));
	back.className = "back";
	heading.tabIndex = -1;
	return [back, heading, ...keyBody(route, signal)];
}
