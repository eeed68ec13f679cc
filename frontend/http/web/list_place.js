// Remembers the user's place in each list of keys, and returns to it when the
// list is loaded again: after a write, or on the way back from another view.

import {make} from "./common.js";
import {isFocusParked} from "./focus.js";
import {hrefOf} from "./forms.js";
import {RecentMap} from "./recent_map.js";

/**
 * @typedef {import("./bytes.js").Bytes} Bytes
 * @typedef {{rows: number, scrollTop: number, name: Bytes}} Place
 *     `name` is the key or prefix that was opened last
 */

/** @type {RecentMap<Place>} by the list's URL */
const places = new RecentMap();

/**
 * @param {Bytes} name
 * @param {HTMLElement} link
 */
export function namedRow(name, link) {
	link.dataset.name = name;
	return make("li", "", link);
}

/**
 * Loads as many rows as the list had before, and restores its place.
 * @param {import("./forms.js").Route} route
 * @param {HTMLElement} box scrolls the rows, which are sorted by their names
 * @param {AbortSignal} signal aborts before the list is removed
 * @param {(rows: number) => Promise<void>} load
 */
export async function keepPlace(route, box, signal, load) {
	const href = hrefOf({...route, key: ""});
	const old = places.get(href) ?? {rows: 0, scrollTop: 0, name: ""};
	const links = box.getElementsByTagName("a");
	let name = route.key || old.name;
	box.addEventListener("click", ({target}) => {
		name = /** @type {Element} */ (target).closest("a")?.dataset.name ??
			name;
	});
	await load(old.rows);
	if (signal.aborted)
		return;
	signal.addEventListener("abort", () =>
		places.set(href, {rows: links.length, scrollTop: box.scrollTop, name}));
	// The user may have scrolled while the rows arrived.
	box.scrollTop = box.scrollTop || old.scrollTop;
	// A deleted key leaves its place to the next one.
	if (isFocusParked())
		([...links].find((link) => (link.dataset.name ?? "") >= name) ??
			links[links.length - 1])?.focus();
}
