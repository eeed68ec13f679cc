// The elements of the console. Keys and values only ever become text nodes.

import {ApiError} from "./api.js";
import {fromEscaped, fromText, toEscaped, toPlain, toRuns, toUrl}
	from "./bytes.js";
import {bytes, make} from "./common.js";

/**
 * @typedef {import("./bytes.js").Bytes} Bytes
 * @typedef {{view: string, db: number, prefix: Bytes, key: Bytes,
 *     flat: boolean}} Route what the page shows; stored in the URL's fragment
 * @typedef {{element: HTMLElement, read: () => Bytes}} Field
 */

/** @type {(route: Route) => string} */
export const hrefOf = ({view, db, prefix, key, flat}) => "#" + [view,
	db && "db=" + db, prefix && "prefix=" + toUrl(prefix),
	key && "key=" + toUrl(key), flat && "flat=1"].filter(Boolean).join("&");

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
	element.setAttribute("role", "alert");
	return element;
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
	const element = make("bdi", "bytes",
		...nodesOf(data.slice(0, end), isMultiline));
	if (end < data.length)
		element.append(button(bytes(data.length - end) + " more", () =>
			element.replaceWith(showLong(data, limit * 4, isMultiline)),
				"link"));
	return element;
}

/**
 * @param {string} text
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
 * A text area for any bytes. It uses escapes if its content needs them.
 * @param {string} label
 * @param {Bytes} initial
 * @param {number} rows
 * @returns {Field}
 */
export function bytesField(label, initial, rows) {
	const plain = toPlain(initial);
	const area = Object.assign(document.createElement("textarea"),
		{rows, name: label, spellcheck: false, autocapitalize: "off",
			value: plain ?? toEscaped(initial, true)});
	const escapes = input({type: "checkbox", checked: plain === null});
	escapes.addEventListener("change", () => {
		try {
			const text = escapes.checked ? toEscaped(fromText(area.value), true)
				: toPlain(fromEscaped(area.value));
			if (text === null)
				throw new Error("These bytes cannot be shown without escapes.");
			area.value = text;
		} catch (error) {
			escapes.checked = true;
			escapes.setCustomValidity(/** @type {Error} */ (error).message);
			escapes.reportValidity();
		}
	});
	escapes.addEventListener("blur", () => escapes.setCustomValidity(""));
	return {
		element: make("div", "field", labelled(label, area),
			make("label", "check", escapes, "Escapes (\\xff)")),
		read: () => (escapes.checked ? fromEscaped : fromText)(area.value),
	};
}

/**
 * Opens a modal form. It closes when `submit` succeeds. Otherwise it shows the
 * error, and keeps the input.
 * @param {{title: string, content: (Node | string)[], action: string,
 *     isDestructive?: boolean, submit: () => Promise<unknown>}} options
 */
export function openDialog({title, content, action, isDestructive, submit}) {
	const dialog = document.createElement("dialog");
	const confirm =
		make("button", isDestructive ? "danger" : "primary", action);
	const problem = make("div");
	const form = make("form", "", make("h2", "", title), ...content, problem,
		make("div", "actions", button("Cancel", () => dialog.close()),
			confirm));
	form.addEventListener("submit", async (event) => {
		event.preventDefault();
		confirm.toggleAttribute("disabled", true);
		problem.replaceChildren();
		try {
			await submit();
			dialog.close();
		} catch (error) {
			problem.append(errorMessage(
				error instanceof ApiError && error.status === 412
					? "Nothing was written: another client has created, " +
						"changed or deleted this key. Reload it first."
					: error));
		}
		confirm.toggleAttribute("disabled", false);
	});
	dialog.setAttribute("aria-label", title);
	dialog.addEventListener("close", () => dialog.remove());
	dialog.append(form);
	document.body.append(dialog);
	dialog.showModal();
}

/**
 * A form that sets the prefix of the route.
 * @param {Route} route
 * @param {string} action
 */
export function prefixForm(route, action) {
	const field = input({name: "prefix", placeholder: "Prefix, such as user:",
		ariaLabel: "Prefix", value: toEscaped(route.prefix, false)});
	const form = make("form", "row", field, make("button", "", action));
	field.addEventListener("input", () => field.setCustomValidity(""));
	form.addEventListener("submit", (event) => {
		event.preventDefault();
		try {
			navigate({...route, prefix: fromEscaped(field.value), key: ""});
		} catch (error) {
			field.setCustomValidity(/** @type {Error} */ (error).message);
			field.reportValidity();
		}
	});
	return form;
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

/** The state of a live view's connection. */
export function connectionState() {
	const element = make("span", "state warn", "Connecting");
	/** @type {(isConnected: boolean, reason?: string) => void} */
	const update = (isConnected, reason = "") => {
		element.className = "state " + (isConnected ? "good" : "warn");
		element.textContent = isConnected ? "Live" : "Reconnecting. " + reason;
	};
	return {element, update};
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

/** @type {(ms: number) => string} */
export const timeOfDay = (ms) => new Date(ms).toTimeString().slice(0, 8);
