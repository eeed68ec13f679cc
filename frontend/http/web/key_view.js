// Shows one key: its summary, the actions on all of it, and its value.

import {ApiError, get, isConflict, isRefusal, newestOnly, write}
	from "./api.js";
import {bytes, make, renew} from "./common.js";
import {elementView} from "./element_view.js";
import {Confirmation, button, errorMessage, hasPassed, link, navigate, number,
	openDialog, plural, redraw, showLong, showResult, showShort, timeLeft}
	from "./forms.js";
import {groupList, groupView} from "./group_view.js";
import {tagOpenKey} from "./key_list.js";
import {FORMS, ttlField} from "./row_dialogs.js";
import {valueView} from "./value_view.js";
import {DOCUMENT, changeTtl, deleteKey, typeName} from "./values.js";

/**
 * @typedef {import("./api.js").Json} Json
 * @typedef {import("./forms.js").Route} Route
 *
 * @typedef {object} View
 * @property {Route} route
 * @property {AbortSignal} signal
 * @property {() => Promise<void>} reload
 * @property {(writing: Promise<unknown>, result: string) => Promise<void>}
 *     commit waits for a write, reloads the key, and shows the result
 * @property {(head: Json) => void} onHead takes a newer state of the key
 *
 * @typedef {{elements: HTMLElement[], load: () => Promise<unknown>,
 *     action?: HTMLElement}} Content the part that depends on the type
 */

const COUNTDOWN_MS = 1000;

/** @type {(view: View, type: string) => Content} */
function contentOf(view, type) {
	const {hasGroups, group} = view.route;
	if (type === "string" || type === DOCUMENT)
		return valueView(view, type);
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
const summarize = ({type, count, bytes: size, deadlineMs}) => [typeName(type),
	...type === "string" || type === DOCUMENT ? []
		: [plural(count, FORMS[type].noun)],
	bytes(size),
	deadlineMs === undefined ? "no expiry"
		: (hasPassed(deadlineMs) ? "" : "expires in ") + timeLeft(deadlineMs),
].join(" · ");

/**
 * Reads a key's type, size and entity tag. Returns null if it does not exist.
 * @param {Route} route
 * @param {AbortSignal} [signal]
 * @returns {Promise<Json | null>}
 */
async function readHead({db, key}, signal) {
	try {
		return await get("elements", {db, key, limit: 1, cut: 1}, signal);
	} catch (error) {
		if (error instanceof ApiError && error.status === 404)
			return null;
		throw error;
	}
}

/** @type {(json: Json) => Json} */
const withDeadline = (json) => json.ttl === undefined ? json
	: {...json, deadlineMs: Date.now() + json.ttl * 1000};

/**
 * A key that has changed since it was shown is deleted after a confirmation.
 * @param {Route} route
 * @param {string} shownTag
 */
function confirmDeletion(route, shownTag) {
	let etag = shownTag;
	async function submit() {
		try {
			await write(route.db, route.key, deleteKey(etag));
		} catch (error) {
			if (!isConflict(error))
				throw error;
			const head = await readHead(route);
			if (head === null)
				throw new Error("Nothing was deleted: this key no longer " +
					"exists.");
			etag = "*";
			throw new Confirmation("Another client has written this key " +
				"since it was shown, so it was not deleted. It is now:\n" +
				summarize(withDeadline(head)), "Delete anyway");
		}
	}
	openDialog({title: "Delete this key?",
		content: [make("p", "", showShort(route.key))],
		action: "Delete", isDestructive: true, submit,
		done: () => navigate({...route, key: ""})});
}

/**
 * @param {View} view
 * @param {() => Json} latest returns the key's state
 */
const keyActions = ({route, commit}, latest) => [
	button("Set TTL", () => {
		const ttl = ttlField(latest().deadlineMs);
		openDialog({title: "Set TTL", content: [ttl.element], action: "Save",
			submit: () => commit(write(route.db, route.key,
				changeTtl(ttl.read()), "this key no longer exists"),
			"The TTL was saved.")});
	}),
	button("Delete key", () => confirmDeletion(route, latest().etag))];

/**
 * A refusal means that the key is no longer as shown, so it also reloads.
 * @type {(reload: View["reload"]) => View["commit"]}
 */
const committer = (reload) => async (writing, result) => {
	try {
		await writing;
	} catch (error) {
		if (isRefusal(error))
			await reload();
		throw error;
	}
	await reload();
	showResult(result);
};

/**
 * @param {Route} route
 * @param {AbortSignal} signal
 */
function keyBody(route, signal) {
	const body = make("div", "fields", make("p", "note", "Loading…"));
	const summary = make("span", "note summary");
	const tabs = make("div");
	const nextReload = newestOnly(signal);
	/** @type {View} */
	const view = {route, signal, reload, commit: committer(reload), onHead};
	/** @type {Json} */
	let head = {};
	/** @type {Content} */
	let content;
	function showSummary() {
		summary.textContent = summarize(head);
		tagOpenKey(head.type, head.deadlineMs && timeLeft(head.deadlineMs));
	}
	function countDown() {
		if (!head.deadlineMs || summary.textContent === summarize(head))
			return;
		showSummary();
		// Another client may have extended the TTL.
		if (hasPassed(head.deadlineMs))
			reload();
	}
	/** @param {Json} json */
	function onHead(json) {
		const isNewType = json.type !== head.type;
		head = withDeadline(json);
		showSummary();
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
		const newest = nextReload();
		try {
			const json = await readHead(route, newest);
			if (json !== null)
				await (onHead(json) ?? content.load());
			else
				showNoValue(make("p", "note", hasPassed(head.deadlineMs)
					? "This key has expired." : "This key does not exist."));
		} catch (error) {
			if (!newest.aborted)
				showNoValue(errorMessage(error));
		}
	}
	redraw(countDown, COUNTDOWN_MS, signal);
	reload();
	return body;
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
	return [back, heading, keyBody(route, signal)];
}
