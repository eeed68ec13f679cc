// Shows the hot keys and the slow requests of this node.

import {follow} from "./api.js";
import {bytes, duration, make, rate, renew, table} from "./common.js";
import {errorMessage, link, liveTable, showShort, timeOfDay} from "./forms.js";
import {HOT_WINDOW_MS, HotKeys, parseTraceLine} from "./trace.js";

/**
 * @typedef {import("./forms.js").Route} Route
 * @typedef {import("./trace.js").Traced} Traced
 * @typedef {import("./trace.js").Word} Word
 */

const HOT_KEYS_MAX = 10;
const SLOW_ROWS_MAX = 50;
const DRAW_MS = 1000;
const THRESHOLDS_US = [100, 1000, 10000, 100000, 1000000];

let thresholdUs = 10000;

/**
 * A key links to its value. One that the trace has cut links to its prefix.
 * @param {Route} route
 * @param {number} db
 * @param {Word} word
 */
function describeWord(route, db, {bytes: data, isKey, isCut}) {
	const text = showShort(data, isKey ? data.length : 64);
	if (!isKey)
		return text;
	return link({...route, view: "keys", db, prefix: isCut ? data : "",
		key: isCut ? "" : data}, text, isCut ? "…" : "");
}

/**
 * A section that shows a trace, or why the node refuses it.
 * @param {(Node | string)[]} heading
 * @param {string} query
 * @param {AbortSignal} signal
 * @param {(request: Traced) => void} onRequest
 * @param {() => HTMLElement} describe
 */
function traceSection(heading, query, signal, onRequest, describe) {
	const body = make("div");
	const {state, onConnection} =
		liveTable(body, () => renew(body, [describe()]), DRAW_MS, signal);
	follow(() => "trace?" + query, signal, (line) => {
		const request = parseTraceLine(line);
		if (request !== null)
			onRequest(request);
	}, onConnection).catch((error) => {
		state.remove();
		body.replaceWith(errorMessage(error), make("p", "note",
			"This view needs permission to run all commands on all keys."));
	});
	return make("section", "", make("div", "row", ...heading, state), body);
}

/**
 * @param {Route} route
 * @param {AbortSignal} signal
 */
function hotKeys(route, signal) {
	const counts = new HotKeys(Date.now());
	const section = traceSection([make("h2", "", "Hot keys")], "sampled=true",
		signal, (request) => counts.add(request, Date.now()), () => {
			const keys = counts.top(HOT_KEYS_MAX, Date.now());
			return keys.length === 0
				? make("p", "note",
					"No key was used on this node in the last " +
					duration(HOT_WINDOW_MS / 1000) + ".")
				: table(["Key", "DB", "Requests", "Traffic"], keys.map((hot) =>
					[describeWord(route, hot.db, hot.key), String(hot.db),
						rate(hot.requests), bytes(hot.bytes) + "/s"]));
		});
	section.id = "hot";
	return section;
}

/**
 * @param {Route} route
 * @param {Traced} request
 */
const describeRequest = (route, request) => [timeOfDay(request.timeMs),
	duration(request.seconds),
	make("span", "", ...request.words.flatMap(
		(word) => [describeWord(route, request.db, word), " "]),
	request.result === "ok" ? "" : make("span", "bad", request.result)),
	make("span", "", showShort(request.user), " " + request.client)];

/**
 * @param {Route} route
 * @param {AbortSignal} signal
 */
function slowRequests(route, signal) {
	const select = Object.assign(document.createElement("select"),
		{name: "Threshold", ariaLabel: "Threshold"});
	/** @type {Traced[]} */
	const requests = [];
	select.append(...THRESHOLDS_US.map((us) => new Option(
		"over " + duration(us / 1e6), String(us), false, us === thresholdUs)));
	select.addEventListener("change", () => {
		thresholdUs = Number(select.value);
		dispatchEvent(new Event("reload"));
	});
	const section = traceSection([make("h2", "", "Slow requests"), select],
		"slower_us=" + thresholdUs, signal, (request) => {
			if (requests.unshift(request) > SLOW_ROWS_MAX)
				requests.pop();
		}, () => requests.length === 0
			? make("p", "note", "None on this node since this view was opened.")
			: table(["Time", "Duration", "Request", "Client"],
				requests.map((request) => describeRequest(route, request))));
	section.id = "slow";
	return section;
}

/** @type {(route: Route, signal: AbortSignal) => HTMLElement[]} */
export const activityView = (route, signal) =>
	[hotKeys(route, signal), slowRequests(route, signal)];
