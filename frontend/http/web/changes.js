// Shows the changes to the keys with a prefix as they happen.

import {bytesOf, denials, follow, withPrefix} from "./api.js";
import {make, table} from "./common.js";
import {button, errorMessage, link, liveTable, prefixForm, redraw, showShort,
	timeOfDay} from "./forms.js";
import {DOCUMENT, decodeEntry, parseJson, typeName} from "./values.js";

/**
 * @typedef {import("./api.js").Json} Json
 * @typedef {import("./forms.js").Route} Route
 * @typedef {{event: Json, atMs: number, cells?: (Node | string)[]}} Change
 * @typedef {{path: string, changes: Change[], count: number, cursor: string}}
 *     Log
 */

const ROWS_MAX = 100;
const DRAW_MS = 250;

/** @type {(path: string) => Log} */
const newLog = (path) => ({path, changes: [], count: 0, cursor: ""});

/** The last watch continues when the user returns to it. */
let lastLog = newLog("");
denials.addEventListener("401", () => {
	lastLog = newLog("");
});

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
	const path = withPrefix("watch", route.db, route.prefix);
	const log = lastLog = lastLog.path === path ? lastLog : newLog(path);
	const {changes} = log;
	let drawnCount = 0;
	let isPaused = false;
	const pause = button("Pause", () => {
		isPaused = !isPaused;
		pause.textContent = isPaused ? "Resume" : "Pause";
	});

	/** @param {string} line */
	function onLine(line) {
		const event = parseJson(line);
		log.cursor = event.place ?? log.cursor;
		if (event.event === "place" || event.event === "stale")
			return;
		log.count++;
		if (changes.unshift({event, atMs: Date.now()}) > ROWS_MAX)
			changes.pop();
	}

	redraw(() => {
		total.textContent = log.count === 0 ? ""
			: log.count.toLocaleString("en") + " received";
	}, DRAW_MS, signal);
	const {state, onConnection} = liveTable(body, () => {
		if (isPaused || log.count === drawnCount)
			return;
		drawnCount = log.count;
		body.replaceChildren(table(["Received", "Command", "Key", "Value"],
			changes.map((change) => change.cells =
				change.cells ?? describeChange(route, change))));
	}, DRAW_MS, signal);
	const bar = make("div", "row", state, total, pause);
	follow(() => path + "&after=" + log.cursor, signal, onLine, onConnection)
		.catch((error) => bar.replaceWith(errorMessage(error)));
	return [make("section", "", prefixForm(route, "Watch").element, bar, body)];
}
