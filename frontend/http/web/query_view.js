// Queries a search index, and shows the hits as a table of its fields.

import {ApiError, bytesOf, get, runCommand} from "./api.js";
import {fromText, toEscaped, toPlain} from "./bytes.js";
import {make, table} from "./common.js";
import {button, errorMessage, input, link, navigate, plural, showShort,
	statusLine} from "./forms.js";

/**
 * @typedef {import("./api.js").Json} Json
 * @typedef {import("./bytes.js").Bytes} Bytes
 * @typedef {import("./forms.js").Route} Route
 * @typedef {{key: Bytes, values: Map<Bytes, Bytes>}} Hit
 *
 * @typedef {object} Index
 * @property {Bytes} name
 * @property {boolean} [isJson]
 * @property {{name: Bytes, type: string}[]} [fields] unless FT.INFO is denied
 * @property {{count: number, key: Bytes, reason: Bytes}} [failures]
 */

const PAGE_HITS = 20;
const CELL_BYTES = 120;
/** Without the index's fields, the documents choose the columns. */
const GUESSED_COLUMNS_MAX = 20;

/** @type {(list: any[]) => Map<Bytes, any>} */
const toMap = (list) => new Map(
	list.flatMap((name, i) => i % 2 === 0 ? [[name, list[i + 1]]] : []));

/** @type {(db: number, name: Bytes, signal: AbortSignal) => Promise<Index>} */
async function readIndex(db, name, signal) {
	let info;
	try {
		info = toMap(await runCommand(db, ["FT.INFO", name], signal));
	} catch (error) {
		if (error instanceof ApiError && error.status === 403)
			return {name};
		throw error;
	}
	const errors = toMap(info.get("Index Errors"));
	return {name,
		isJson: toMap(info.get("index_definition")).get("key_type") === "JSON",
		fields: info.get("attributes").map(toMap).map(
			(/** @type {Map<Bytes, any>} */ field) =>
				({name: field.get("attribute"), type: field.get("type")})),
		failures: {count: Number(info.get("hash_indexing_failures")),
			key: errors.get("last indexing error key"),
			reason: errors.get("last indexing error")}};
}

/** @type {(index: Index) => Bytes[] | undefined} */
const columnsOf = ({fields}) =>
	fields?.filter(({type}) => type !== "VECTOR").map(({name}) => name);

/**
 * Dialect 3 returns all values of a JSON path, as an array. Strings lose their
 * quotes here, and numbers keep their digits.
 * @type {(values: Bytes) => Bytes}
 */
function unwrapValues(values) {
	const items = JSON.parse(values).flat();
	return !values.includes("\\u") &&
		items.every((/** @type {any} */ item) => typeof item === "string")
		? items.join(", ") : values.slice(1, -1);
}

/**
 * @param {Route} route
 * @param {Index} index
 * @param {number} position
 * @param {AbortSignal} signal
 * @returns {Promise<{count: number, hits: Hit[]}>}
 */
async function search(route, index, position, signal) {
	const columns = columnsOf(index);
	const [count, ...items] = await runCommand(route.db, ["FT.SEARCH",
		index.name, route.search || "*", "LIMIT", position, PAGE_HITS,
		"DIALECT", index.isJson ? 3 : 2,
		...columns ? ["RETURN", columns.length, ...columns] : []], signal);
	const decode = index.isJson ? unwrapValues : String;
	return {count, hits: items.flatMap((/** @type {any} */ key,
		/** @type {number} */ i) => Array.isArray(key) ? [] : [{key,
		values: new Map([...toMap(Array.isArray(items[i + 1]) ? items[i + 1]
			: [])].map(([name, value]) => [name, decode(value)]))}])};
}

/**
 * A long value is shown from shortly before the first word of the query in it.
 * @param {Bytes} value
 * @param {Bytes} query
 */
function showExcerpt(value, query) {
	// Only ASCII changes its case, so the offsets are those of the value.
	const lower = value.replace(/[A-Z]+/g, (text) => text.toLowerCase());
	const words = query.replace(/@[\w|]+/g, "").match(/[\w\x80-\xff]{3,}/g);
	const found = Math.min(...(words ?? [])
		.map((word) => lower.indexOf(word.replace(/s$/, "").toLowerCase()))
		.filter((offset) => offset >= 0));
	const start = found < CELL_BYTES - 20 || found === Infinity ? 0
		: value.indexOf(" ", found - 40) + 1;
	const isCut = start > 0 && start <= found;
	return make("span", "", isCut ? make("span", "escape", "…") : "",
		showShort(isCut ? value.slice(start) : value, CELL_BYTES));
}

/** @type {(route: Route, key: Bytes) => HTMLElement} */
const keyLink = (route, key) =>
	link({...route, view: "keys", search: "", key}, showShort(key));

/** @type {(route: Route, index: Index, hits: Hit[]) => HTMLElement} */
function describeHits(route, index, hits) {
	const columns = columnsOf(index) ?? [...new Set(hits.flatMap(
		({values}) => [...values.keys()]))].slice(0, GUESSED_COLUMNS_MAX);
	const element = make("div", "scrolled", table(
		["Key", ...columns.map((name) => toEscaped(name, false))],
		hits.map(({key, values}) => [keyLink(route, key), ...columns.map(
			(name) => showExcerpt(values.get(name) ?? "", route.search))])));
	// The keyboard can then scroll a wide table.
	element.tabIndex = 0;
	return element;
}

/** @type {(route: Route, index: Index) => (Node | string)[]} */
function describeIndex(route, {fields, failures}) {
	return [fields ? make("p", "note schema", ...fields.map(({name, type}) =>
		make("span", "", showShort("@" + name), " " + type))) : "",
	failures?.count ? make("p", "warning",
		plural(failures.count, "document") + " cannot be indexed. The last is ",
		keyLink(route, failures.key), ": ", showShort(failures.reason)) : ""];
}

/**
 * The buttons that turn the pages. The position is part of the route, so that
 * the way back from a hit leads to its page.
 * @param {Route} route
 */
function pageButtons(route) {
	/** @type {(number | undefined)[]} */
	let targets = [];
	const buttons = ["Previous", "Next"].map((text, i) => button(text, () => {
		if (targets[i] !== undefined)
			navigate({...route, position: targets[i]});
	}));
	/** @type {(position: number, count: number) => void} */
	function update(position, count) {
		const end = position + PAGE_HITS;
		targets = [position > 0 ? Math.max(0, position - PAGE_HITS) : undefined,
			end < count ? end : undefined];
		buttons.forEach((element, i) => {
			element.ariaDisabled = String(targets[i] === undefined);
		});
	}
	update(0, 0);
	return {element: make("div", "turns", ...buttons), update};
}

/** @type {(route: Route, signal: AbortSignal) => Node[]} */
export function queryView(route, signal) {
	const choice = Object.assign(document.createElement("select"),
		{name: "index", ariaLabel: "Index"});
	const text = input({name: "query", ariaLabel: "Query",
		placeholder: "Query, such as @price:[10 20] chair",
		value: toPlain(route.search, false) ?? toEscaped(route.search, false)});
	const form = make("form", "row", choice, text, make("button", "", "Run"));
	const [status, results] = [statusLine(), make("div", "hits")];
	const about = make("div", "fields");
	const turns = pageButtons(route);
	/** @type {string[]} */
	let names = [];
	/** @type {(error: unknown) => void} */
	const fail = (error) => {
		status.textContent = "";
		results.replaceChildren(errorMessage(error));
	};
	/** @type {(index: Index, position: number) => Promise<void>} */
	async function showPage(index, position) {
		status.textContent = "Searching…";
		const {count, hits} = await search(route, index, position, signal);
		const last = Math.max(0, Math.ceil(count / PAGE_HITS) - 1) * PAGE_HITS;
		// Documents may have been deleted since the position was chosen.
		if (position > 0 && position >= count)
			return showPage(index, last);
		const end = position + hits.length;
		status.textContent = plural(count, "document") +
			(hits.length < count ? `, showing ${position + 1} to ${end}` : "");
		turns.update(position, count);
		results.replaceChildren(describeHits(route, index, hits));
	}
	form.addEventListener("submit", (event) => {
		event.preventDefault();
		navigate({...route, index: names[choice.selectedIndex] ?? route.index,
			search: fromText(text.value), position: 0});
	});
	get("indexes", {db: route.db}, signal).then(async ({indexes}) => {
		names = indexes.map((/** @type {Json} */ row) => bytesOf(row, "name"));
		choice.append(
			...names.map((name) => new Option(toEscaped(name, false))));
		choice.selectedIndex = names.indexOf(route.index || names[0]);
		if (names.length === 0) {
			status.textContent = "No index is available. FT.CREATE makes one.";
			return;
		}
		const index =
			await readIndex(route.db, route.index || names[0], signal);
		about.replaceChildren(...describeIndex(route, index));
		await showPage(index, route.position ?? 0);
	}).catch(fail);
	return [make("section", "wide", form,
		make("div", "row", status, turns.element), about, results)];
}
