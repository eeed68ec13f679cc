// Queries a search index.

import {bytesOf, get} from "./api.js";
import {fromText, toEscaped, toPlain} from "./bytes.js";
import {make, table} from "./common.js";
import {button, errorMessage, input, link, navigate, plural, showShort,
	statusLine} from "./forms.js";

/**
 * @typedef {import("./api.js").Json} Json
 * @typedef {import("./forms.js").Route} Route
 */

/** @type {(route: Route, hit: Json) => Node[]} */
function describeHit(route, hit) {
	const key = bytesOf(hit, "key");
	return [link({...route, view: "keys", search: "", key}, showShort(key)),
		make("div", "", ...hit.fields.slice(0, 20).map(
			(/** @type {Json} */ field) => make("div", "",
				showShort(bytesOf(field, "field")), ": ",
				showShort(bytesOf(field, "value"), 120))),
		hit.fields.length > 20 ? "…" : "")];
}

/** @type {(route: Route, signal: AbortSignal) => Node[]} */
export function queryView(route, signal) {
	const choice = Object.assign(document.createElement("select"),
		{name: "index", ariaLabel: "Index"});
	const text = input({name: "query", ariaLabel: "Query",
		placeholder: "Query, such as @price:[10 20] chair",
		value: toPlain(route.search) ?? toEscaped(route.search, false)});
	const form = make("form", "row", choice, text, make("button", "", "Run"));
	const [status, results] = [statusLine(), make("div", "hits")];
	/** @type {string[]} */
	let names = [];
	/** @type {(error: unknown) => void} */
	const fail = (error) => {
		status.textContent = "";
		results.replaceChildren(errorMessage(error));
	};
	/** @param {number} position */
	async function showPage(position) {
		status.textContent = "Searching…";
		const {count, hits} = await get("query", {db: route.db, position,
			index: route.index || names[0], q: route.search, limit: 20,
			cut: 128}, signal);
		const end = position + hits.length;
		status.textContent = plural(count, "document") +
			(hits.length < count ? `, showing ${position + 1} to ${end}` : "");
		results.replaceChildren(table(["Key", "Fields"],
			hits.map((/** @type {Json} */ hit) => describeHit(route, hit))),
		end < count ? button("Next", () => showPage(end).catch(fail)) : "");
	}
	form.addEventListener("submit", (event) => {
		event.preventDefault();
		navigate({...route, index: names[choice.selectedIndex] ?? route.index,
			search: fromText(text.value)});
	});
	get("indexes", {db: route.db}, signal).then(({indexes}) => {
		names = indexes.map((/** @type {Json} */ row) => bytesOf(row, "name"));
		choice.append(
			...names.map((name) => new Option(toEscaped(name, false))));
		choice.selectedIndex = names.indexOf(route.index || names[0]);
		status.textContent = "No index is available. FT.CREATE makes one.";
		return names.length > 0 ? showPage(0) : undefined;
	}).catch(fail);
	return [make("section", "wide", form, status, results)];
}
