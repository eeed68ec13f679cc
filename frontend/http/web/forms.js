// The elements of the console. Keys and values only ever become text nodes.

import {ApiError} from "./api.js";
import {fromEscaped, fromText, toEscaped, toPlain, toRuns, toUrl}
	from "./bytes.js";
import {at, bytes, duration, make} from "./common.js";
import {applyJsonEdit, formatJson, isJson} from "./json_format.js";

/**
 * @typedef {import("./bytes.js").Bytes} Bytes
 * @typedef {{view: string, db: number, prefix: Bytes, search: Bytes,
 *     flat: boolean, key: Bytes, hasGroups?: boolean, group?: Bytes,
 *     index?: Bytes, position?: number}} Route
 *     what the page shows; stored in the URL's fragment
 * @typedef {{element: HTMLElement, read: () => Bytes}} Field
 */

const VALUE_BYTES = 16384;

/** The user's latest choice applies to the values that are opened next. */
let formatsJson = true;

/** @type {(route: Route) => string} */
export const hrefOf = ({view, db, prefix, search, flat, key, hasGroups,
	group, index, position}) =>
	"#" + [view, db && "db=" + db, prefix && "prefix=" + toUrl(prefix),
		view === "query" && index && "index=" + toUrl(index),
		view === "query" && position && "position=" + position,
		search && "search=" + toUrl(search), key && "key=" + toUrl(key),
		flat && "flat=1", key && hasGroups &&
			(group === undefined ? "groups=1" : "group=" + toUrl(group)),
	].filter(Boolean).join("&");

/** @type {(value: number) => string} */
export const number = (value) => value.toLocaleString("en");

/** @type {(count: number, noun: string) => string} */
export const plural = (count, noun) => number(count) + " " +
	(count === 1 ? noun : noun.replace(/ry$/, "rie") + "s");

/** @type {(deadlineMs: number | undefined) => boolean} */
export const hasPassed = (deadlineMs) =>
	deadlineMs !== undefined && deadlineMs <= Date.now();

/** @type {(deadlineMs: number) => string} */
export const timeLeft = (deadlineMs) => hasPassed(deadlineMs) ? "expired"
	: duration(Math.ceil((deadlineMs - Date.now()) / 1000));

/**
 * @param {Route} route
 * @param {(Node | string)[]} content
 */
export function link(route, ...content) {
	const element = make("a", "", ...content);
	element.setAttribute("href", hrefOf(route));
	return element;
}

/**
 * A link to the console of another shard.
 * @param {string} origin
 * @param {string} text
 * @param {string} fragment
 */
export function shardLink(origin, text, fragment) {
	const element = make("a", "", text);
	element.setAttribute("href", origin + "/-/" + fragment);
	return element;
}

/**
 * @param {string} text
 * @param {() => unknown} onClick
 */
export function button(text, onClick, className = "") {
	const element = make("button", className, text);
	element.setAttribute("type", "button");
	element.addEventListener("click", onClick);
	return element;
}

/** @param {unknown} error */
export function errorMessage(error) {
	const element = make("p", "error",
		error instanceof Error ? error.message : String(error));
	if (error instanceof ApiError && error.origin !== undefined)
		element.append(" ",
			shardLink(error.origin, "Open it there", location.hash));
	element.setAttribute("role", "alert");
	return element;
}

/**
 * The error of a request that lists keys, with advice if it was denied.
 * @type {(error: unknown) => (Node | string)[]}
 */
export const listingError = (error) => [errorMessage(error),
	error instanceof ApiError && error.status === 403 ? make("p", "note",
		"If this user is limited to a prefix, enter that prefix.") : ""];

/** A line whose changes a screen reader announces. */
export function statusLine() {
	const element = make("span", "note");
	element.setAttribute("role", "status");
	return element;
}

/**
 * Shows the result of a write, until the user's next action.
 * @param {string} text
 */
export function showResult(text) {
	at("result").textContent = text;
}

/** @type {(data: Bytes, isMultiline: boolean) => (Node | string)[]} */
const nodesOf = (data, isMultiline) => toRuns(data, isMultiline).map(
	(run, i) => i % 2 === 0 ? run : make("span", "escape", run));

/**
 * Returns where to cut bytes near `limit`, without splitting a character.
 * @param {Bytes} data
 * @param {number} limit
 */
function cutPoint(data, limit) {
	let end = Math.min(limit, data.length);
	while (end < limit + 3 && (data.charCodeAt(end) & 0xc0) === 0x80)
		end++;
	return end;
}

/**
 * Shows the start of a key or value in one line, with highlighted escapes.
 * @param {Bytes} data
 */
export function showShort(data, limit = 256) {
	const end = cutPoint(data, limit);
	return make("bdi", "bytes", ...nodesOf(data.slice(0, end), false),
		...(end < data.length ? [make("span", "escape", "…")] : []));
}

/**
 * Shows `limit` bytes of a value, and a button that shows more.
 * @param {Bytes} data
 * @param {number} limit
 */
export function showLong(data, limit, isMultiline = true) {
	const end = cutPoint(data, limit);
	const element = make("bdi", "bytes");
	// Binary data has more runs than a call can have arguments.
	for (const node of nodesOf(data.slice(0, end), isMultiline))
		element.append(node);
	if (end < data.length)
		element.append(button(bytes(data.length - end) + " more", () =>
			element.replaceWith(showLong(data, limit * 4, isMultiline)),
				"link"));
	return element;
}

/**
 * @param {Text | string} text
 * @param {HTMLElement} control
 */
export const labelled = (text, control) =>
	make("label", "", make("span", "", text), control);

/** @param {Partial<HTMLInputElement>} properties */
export const input = (properties) => Object.assign(
	document.createElement("input"),
	{autocomplete: "off", autocapitalize: "off", spellcheck: false},
	properties);

/**
 * Shows a value under a label, as formatted JSON if it is JSON.
 * @param {Node | string} label
 * @param {Bytes} data
 */
export function showValue(label, data, foldsArrays = false) {
	const formatted = formatJson(data);
	const folded = foldsArrays ? formatJson(data, {folds: true}) : formatted;
	const fold = input({type: "checkbox", name: "Fold", checked: true});
	const body = make("pre");
	const format =
		input({type: "checkbox", name: "Format", checked: formatsJson});
	const draw = () => {
		fold.disabled = !format.checked;
		body.replaceChildren(showLong(format.checked &&
			(fold.checked ? folded : formatted) || data, VALUE_BYTES));
	};
	fold.addEventListener("change", draw);
	format.addEventListener("change", () => {
		formatsJson = format.checked;
		draw();
	});
	draw();
	return make("div", "shown", make("div", "row", make("span", "note", label),
		formatted ? make("label", "check", format, "Format JSON") : "",
		folded !== formatted ? make("label", "check", fold, "Fold long arrays")
			: ""), body);
}

/**
 * Calls `change` when a check box changes. If that throws, the box changes back
 * and shows the error.
 * @param {HTMLInputElement} box
 * @param {() => void} change
 */
function onToggle(box, change) {
	box.addEventListener("change", () => {
		try {
			change();
		} catch (error) {
			box.checked = !box.checked;
			box.setCustomValidity(/** @type {Error} */ (error).message);
			box.reportValidity();
		}
	});
	box.addEventListener("blur", () => box.setCustomValidity(""));
}

/** Thrown by a dialog's `submit` to ask before it does more than was shown. */
export class Confirmation extends Error {
	/**
	 * @param {string} message
	 * @param {string} action the new text of the dialog's button
	 * @param {Node[]} details are shown below the message
	 */
	constructor(message, action, ...details) {
		super(message);
		this.action = action;
		this.details = details;
	}
}

/**
 * Returns the escapes other than \xff, which a user may mean literally.
 * @type {(text: string) => string}
 */
const letterEscapes = (text) =>
	(text.match(/\\./gs) ?? []).filter((one) => one !== "\\x").join("");

/**
 * Text for any bytes, with the box "Escapes". Only binary content turns it on.
 * @param {HTMLTextAreaElement} area
 * @param {boolean} isMultiline
 */
function escapedText(area, isMultiline) {
	const box = input({type: "checkbox", name: "Escapes"});
	/**
	 * The content's own escapes, unless the user has chosen to use escapes.
	 * @type {string | null}
	 */
	let imposed = null;
	/** @param {Bytes} data */
	function fill(data) {
		const plain = toPlain(data, isMultiline);
		box.checked = plain === null;
		area.value = plain ?? toEscaped(data, isMultiline);
		imposed = box.checked ? letterEscapes(area.value) : null;
	}
	function read() {
		if (!isMultiline && area.value.includes("\n"))
			throw new Error(area.name + " has a line break. Remove it, or " +
				"turn on Escapes to keep it as \\x0a.");
		const data = (box.checked ? fromEscaped : fromText)(area.value);
		if (imposed === null || imposed === letterEscapes(area.value))
			return data;
		imposed = null;
		throw new Confirmation(`Escapes are on, because ${area.name} has ` +
			"bytes that are not text. So \\t means a tab, and \\\\ one " +
			"backslash.", "Use escapes");
	}
	onToggle(box, () => {
		const text = box.checked ? toEscaped(fromText(area.value), isMultiline)
			: toPlain(fromEscaped(area.value), isMultiline);
		if (text === null)
			throw new Error("These bytes cannot be shown without escapes.");
		area.value = text;
		imposed = null;
	});
	area.addEventListener("beforeinput", (event) => {
		if (!isMultiline && event.inputType === "insertLineBreak")
			event.preventDefault();
	});
	return {box, fill, read};
}

/**
 * A text area for any bytes; one of a single row is for a name. JSON is edited
 * formatted, and keeps its own white space.
 * @param {string} label
 * @param {Bytes} initial
 * @param {number} rows
 * @returns {Field & {rename: (label: string) => void}}
 */
export function bytesField(label, initial, rows) {
	const formatted = rows > 1 ? formatJson(initial) : null;
	const area = Object.assign(document.createElement("textarea"),
		{rows: formatted ? 3 * rows : rows, name: label, spellcheck: false,
			autocapitalize: "off"});
	const {box: escapes, fill, read: typed} = escapedText(area, rows > 1);
	const format = input({type: "checkbox", name: "Format",
		checked: formatsJson && formatted !== null});
	let unformatted = initial;
	onToggle(format, () => {
		const data = typed();
		if (!format.checked)
			return fill(isJson(data) ? applyJsonEdit(unformatted, data) : data);
		const text = formatJson(data);
		if (text === null)
			throw new Error("This is not a valid JSON object or array.");
		unformatted = data;
		return fill(text);
	});
	fill(format.checked && formatted || initial);
	const caption = new Text(label);
	return {
		element: make("div", "field", labelled(caption, area),
			make("div", "checks",
				formatted ? make("label", "check", format, "Format JSON") : "",
				make("label", "check", escapes, "Escapes (\\xff)"))),
		read: () =>
			format.checked ? applyJsonEdit(unformatted, typed()) : typed(),
		rename: (text) => {
			caption.data = area.name = text;
		},
	};
}

/**
 * Shows the state of a write whose dialog the user has closed.
 * @type {(title: string, state: HTMLElement) => HTMLDialogElement}
 */
const openLateOutcome = (title, state) => openDialog({title, content: [
	make("p", "", "The request had already been sent, so it could not be " +
		"cancelled."), state]});

/**
 * A double click, or an Enter key that is held, must not answer a Confirmation.
 * @param {HTMLElement} form
 * @param {HTMLElement} confirm its button
 */
function ignoreRepeats(form, confirm) {
	confirm.addEventListener("click", (event) => {
		if (event.detail > 1)
			event.preventDefault();
	});
	form.addEventListener("keydown", (event) => {
		if (event.repeat && event.key === "Enter" &&
			!(event.target instanceof HTMLTextAreaElement))
			event.preventDefault();
	});
}

/**
 * Opens a modal form. It closes when `submit` succeeds, and then calls `done`,
 * unless the user has gone elsewhere. Otherwise it shows the error, and keeps
 * the input. If it is closed earlier, another dialog shows the outcome. Without
 * an action, it only shows its content.
 * @param {{title: string, content: (Node | string)[], action?: string,
 *     isDestructive?: boolean, submit?: () => Promise<unknown>,
 *     done?: () => void}} options
 * @returns {HTMLDialogElement}
 */
export function openDialog(
	{title, content, action, isDestructive, submit, done}) {
	const {hash} = location;
	const dialog = document.createElement("dialog");
	const confirm =
		make("button", isDestructive ? "danger" : "primary", action ?? "");
	const problem = make("div", "fields");
	const form = make("form", "", make("h2", "", title), ...content, problem,
		make("div", "actions",
			button(action ? "Cancel" : "Close", () => dialog.close()),
			action ? confirm : ""));
	ignoreRepeats(form, confirm);
	// A button that is really disabled would lose the focus.
	const isBusy = () => confirm.ariaDisabled === "true";
	/** @type {HTMLDialogElement | undefined} */
	let waiting;
	form.addEventListener("submit", async (event) => {
		event.preventDefault();
		if (isBusy())
			return;
		confirm.ariaDisabled = "true";
		problem.replaceChildren();
		try {
			await submit?.();
		} catch (error) {
			const message = errorMessage(error);
			problem.append(message);
			if (error instanceof Confirmation) {
				message.className = "warning";
				confirm.textContent = error.action;
				problem.append(...error.details);
			}
		}
		confirm.ariaDisabled = "false";
		waiting?.remove();
		const isApplied = !problem.hasChildNodes();
		if (!dialog.open)
			openLateOutcome(title,
				isApplied ? make("p", "", "The write was applied.") : problem);
		else if (isApplied)
			dialog.close();
		if (isApplied && location.hash === hash)
			done?.();
	});
	dialog.setAttribute("aria-label", title);
	dialog.addEventListener("close", () => {
		dialog.remove();
		if (isBusy())
			waiting = openLateOutcome(title,
				make("p", "note", "Waiting for the node…"));
	});
	dialog.append(form);
	document.body.append(dialog);
	dialog.showModal();
	return dialog;
}

/**
 * Opens a dialog that needs a reply, or shows why there is none. It does
 * neither if the user has left the view or opened another dialog meanwhile.
 * @template T
 * @param {string} title of the error
 * @param {Promise<T>} reply
 * @param {AbortSignal} signal
 * @param {(result: T) => unknown} open
 */
export async function openAfter(title, reply, signal, open) {
	const show = await reply.then((result) => () => open(result),
		(error) => () => openDialog({title, content: [errorMessage(error)]}));
	if (!signal.aborted && document.querySelector("dialog[open]") === null)
		show();
}

/**
 * A form that sets the prefix of the route. `withTyped` calls a function with
 * the route of the prefix that is typed, or else shows why that is not valid.
 * @param {Route} route
 * @param {string} action
 */
export function prefixForm(route, action) {
	const field = input({name: "prefix", placeholder: "Prefix, such as user:",
		ariaLabel: "Prefix", value: toEscaped(route.prefix, false)});
	const element = make("form", "row", field, make("button", "", action));
	/** @param {(typed: Route) => unknown} use */
	function withTyped(use) {
		let prefix;
		try {
			prefix = fromEscaped(field.value);
		} catch (error) {
			field.setCustomValidity(/** @type {Error} */ (error).message);
			field.reportValidity();
			return;
		}
		use({...route, prefix, search: "", key: ""});
	}
	field.addEventListener("input", () => field.setCustomValidity(""));
	element.addEventListener("submit", (event) => {
		event.preventDefault();
		withTyped(navigate);
	});
	return {element, field, withTyped};
}

/**
 * Links to the prefix up to each of its colons.
 * @param {Route} route
 */
export function breadcrumbs(route) {
	const base = {...route, search: "", key: ""};
	let prefix = "";
	const parts = route.prefix.match(/[^:]*:|[^:]+/g) ?? [];
	return make("nav", "crumbs", link({...base, prefix}, "All keys"),
		...parts.slice(0, 32).map((part) =>
			link({...base, prefix: prefix += part}, showShort(part))));
}

/**
 * Shows a route, and loads all of it again.
 * @param {Route} route
 */
export function navigate(route) {
	if (location.hash !== hrefOf(route))
		history.pushState(null, "", hrefOf(route));
	dispatchEvent(new Event("reload"));
}

/**
 * Calls `draw` now and periodically, until the signal aborts.
 * @param {() => void} draw
 * @param {number} intervalMs
 * @param {AbortSignal} signal
 */
export function redraw(draw, intervalMs, signal) {
	const timer = setInterval(draw, intervalMs);
	signal.addEventListener("abort", () => clearInterval(timer));
	draw();
}

/**
 * Redraws a live table, and returns the state of its connection. The table
 * waits while the pointer or the focus is at one of its links, which would
 * otherwise move away in the middle of a click.
 * @param {HTMLElement} body contains the table
 * @param {() => void} draw
 * @param {number} intervalMs
 * @param {AbortSignal} signal
 */
export function liveTable(body, draw, intervalMs, signal) {
	const state = make("span");
	let problem = "Connecting";
	let isPaused = false;
	function showState() {
		const text = problem || (isPaused ? "Paused" : "Live");
		state.className = "state " + (text === "Live" ? "good" : "warn");
		state.textContent = text;
	}
	redraw(() => {
		isPaused =
			body.querySelector(":is(th, td):hover a, a:focus-visible") !== null;
		showState();
		if (!isPaused)
			draw();
	}, intervalMs, signal);
	/** @type {(isConnected: boolean, reason?: string) => void} */
	const onConnection = (isConnected, reason = "") => {
		problem = isConnected ? "" : "Reconnecting. " + reason;
		showState();
	};
	return {state, onConnection};
}

/** @type {(ms: number) => string} */
export const timeOfDay = (ms) => new Date(ms).toTimeString().slice(0, 8);
