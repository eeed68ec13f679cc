// Shows the largest prefixes and keys under a prefix.

import {bytes, make, renew, table} from "./common.js";
import {breadcrumbs, button, link, listingError, number, plural, prefixForm,
	showShort, statusLine} from "./forms.js";
import {Sizes} from "./pages.js";
import {typeName} from "./values.js";

/**
 * @typedef {import("./forms.js").Route} Route
 * @typedef {import("./pages.js").Sized} Sized
 */

/**
 * A size, with a bar for its share of the largest.
 * @param {Sized} sized
 * @param {Sized[]} all
 */
function describeSize(sized, [largest]) {
	const element = make("span", "share", bytes(sized.bytes));
	element.style.setProperty("--share",
		Math.round(100 * sized.bytes / largest.bytes) + "%");
	return element;
}

/** @type {(route: Route, prefixes: Sized[]) => HTMLElement} */
const describePrefixes = (route, prefixes) => prefixes.length === 0
	? make("p", "note", "No key has a further colon.")
	: table(["Prefix", "Keys", "Size"], prefixes.map((sized) => [
		link({...route, prefix: sized.name}, showShort(sized.name)),
		number(sized.count ?? 0), describeSize(sized, prefixes)]));

/** @type {(route: Route, keys: Sized[]) => HTMLElement} */
const describeKeys = (route, keys) => keys.length === 0
	? make("p", "note", "No keys.")
	: table(["Key", "Type", "Elements", "Size"], keys.map((sized) => [
		link({...route, view: "keys", key: sized.name}, showShort(sized.name)),
		typeName(sized.type ?? ""),
		sized.count === undefined ? "" : number(sized.count),
		describeSize(sized, keys)]));

/**
 * @param {Route} route
 * @param {AbortSignal} signal
 */
export function sizesView(route, signal) {
	const sizes = new Sizes(route.db, route.prefix);
	const status = statusLine();
	const problem = make("div");
	const [prefixes, keys] = [make("div", "figures"), make("div", "figures")];
	let isRunning = false;
	let isStopped = false;
	const toggle = button("Stop", () => {
		isStopped = isRunning;
		return isRunning || measure();
	});
	/** @param {string} state */
	const showState = (state) => {
		status.textContent = `${state} ${plural(sizes.examined, "key")}`;
	};
	async function measure() {
		isRunning = true;
		toggle.textContent = "Stop";
		problem.replaceChildren();
		try {
			while (sizes.cursor !== null && !isStopped) {
				showState("Measuring…");
				await sizes.step(signal);
				renew(prefixes, [describePrefixes(route, sizes.prefixes())]);
				renew(keys, [describeKeys(route, sizes.keys)]);
			}
		} catch (error) {
			problem.replaceChildren(...listingError(error));
		}
		isRunning = false;
		showState(sizes.cursor === null ? "Measured" : "Stopped after");
		toggle.textContent = "Continue";
		toggle.hidden = sizes.cursor === null;
	}
	measure();
	return [make("section", "wide", prefixForm(route, "Measure").element,
		make("div", "row", breadcrumbs(route), status, toggle), problem),
	make("section", "prefixes", make("h2", "", "Largest prefixes"), prefixes),
	make("section", "largest", make("h2", "", "Largest keys"), keys)];
}
