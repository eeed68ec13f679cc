// Shows the changes to the keys with a prefix as they happen.

import {bytesOf, follow, withPrefix} from "./api.js";
import {make, table} from "./common.js";
import {button, errorMessage, link, liveTable, prefixForm, redraw, showShort,
	timeOfDay} from "./forms.js";
import {DOCUMENT, decodeEntry, parseJson, typeName} from "./values.js";

/**
 * @typedef {import("./api.js").Json} Json
 * @typedef {import("./forms.js").Route} Route
 * @typedef {{event: Json, atMs: number, cells?: (Node | string)[]}} Change
 */

const ROWS_MAX = 100;
const DRAW_MS = 250;

/** @param {Json} event */
function describeValue(event) {
	const {type, rows} = decodeEntry(event, 0);
	return type === "string" || type === DOCUMENT ? showShort(rows[0][0], 100)
		: make("span", "note",
			type === "omitted" ? typeName(event.type ?? "string") : type);
}

/**
 * @param {Route} route
 * @param {Change} change
 */
function describeChange(route, {event, atMs}) {
	const time = timeOfDay(atMs);
	if (event.event === "gap")
		return [time, "gap", make("span", "bad", "Changes are missing."), ""];
	if (event.event === "delete-range") {
		const [from, to] = [bytesOf(event, "from"), bytesOf(event, "to")];
		return [time, event.cause, make("span", "",
			"from ", from > "\0" ? showShort(from) : "the first key",
			" to ", to === "" ? "the last key" : showShort(to)), ""];
	}
	const key = bytesOf(event, "key");
	return [time, event.event === "expired" ? "expired" : event.cause,
		link({...route, view: "keys", key}, showShort(key)),
		event.event === "put" ? describeValue(event) : ""];
}

/**
 * @param {Route} route
 * @param {AbortSignal} signal
 */
export function changesView(route, signal) {
	const total = make("span", "note");
	const body = make("div", "changes", make("p", "note", "No changes yet."));
	/** @type {Change[]} */
	const changes = [];
	let count = 0;
	let drawnCount = 0;
	let cursor = "";
	let isPaused = false;
	const pause = button("Pause", () => {
		isPaused = !isPaused;
		pause.textContent = isPaused ? "Resume" : "Pause";
	});

	/** @param {string} line */
	function onLine(line) {
		const event = parseJson(line);
		cursor = event.place ?? cursor;
		if (event.event === "place" || event.event === "stale")
			return;
		count++;
		if (changes.unshift({event, atMs: Date.now()}) > ROWS_MAX)
			changes.pop();
	}

	redraw(() => {
		total.textContent = count === 0 ? ""
			: count.toLocaleString("en") + " received";
	}, DRAW_MS, signal);
	const {state, onConnection} = liveTable(body, () => {
		if (isPaused || count === drawnCount)
			return;
		drawnCount = count;
		body.replaceChildren(table(["Time", "Command", "Key", "Value"],
			changes.map((change) => change.cells =
				change.cells ?? describeChange(route, change))));
	}, DRAW_MS, signal);
	const bar = make("div", "row", state, total, pause);
	follow(
		() => withPrefix("watch", route.db, route.prefix) + "&after=" + cursor,
		signal, onLine, onConnection)
		.catch((error) => bar.replaceWith(errorMessage(error)));
	return [make("section", "", prefixForm(route, "Watch").element, bar, body)];
}
