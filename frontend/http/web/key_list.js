// Lists and searches keys, and deletes all keys with a prefix.

import {countPrefix, deletePrefix, listKeys} from "./api.js";
import {fromText, toRuns} from "./bytes.js";
import {duration, make} from "./common.js";
import {breadcrumbs, button, hrefOf, input, link, listingError, navigate,
	number, openAfter, openDialog, plural, prefixForm, showLong, showResult,
	showShort, statusLine} from "./forms.js";
import {keepPlace, namedRow} from "./list_place.js";
import {searchKeys} from "./pages.js";
import {typeName} from "./values.js";
import {openNewKey} from "./row_dialogs.js";
import {isOneOfSeveralShards, searchScope} from "./shard_bar.js";

/**
 * @typedef {import("./api.js").Listed} Listed
 * @typedef {import("./forms.js").Route} Route
 * @typedef {ReturnType<typeof prefixForm>} PrefixForm
 */

const PAGE_ROWS = 100;

/** The URL of the key that is open. */
let openHref = "";

/** @type {(count: number) => string} */
const countKeys = (count) => plural(count, "key");

/**
 * @param {Route} route of the list
 * @param {import("./bytes.js").Bytes} prefix
 * @param {number} count
 */
function confirmDeletion(route, prefix, count) {
	const {db} = route;
	openDialog({title: `Delete ${countKeys(count)}?`,
		content: [make("p", "", `This deletes all keys of database ${db} ` +
			"that begin with ", make("code", "", showLong(prefix, 256, false)),
		isOneOfSeveralShards() ? ", on this shard only" : "",
		". It cannot be undone.")],
		action: "Delete " + countKeys(count), isDestructive: true,
		submit: () => deletePrefix(db, prefix).then(
			(deleted) => showResult(`Deleted ${countKeys(deleted)}.`)),
		done: () => navigate({...route, key: ""})});
}

/** @type {(type: string, time?: string) => string} */
const tagOf = (type, time) => (time ? time + " · " : "") + typeName(type);

/**
 * @param {Route} route
 * @param {Listed} listed
 */
function describeKey(route, {name, type, ttl}) {
	const rest = !route.search && name.slice(route.prefix.length) || name;
	if (type === "prefix")
		return link({...route, prefix: name, key: ""}, showShort(rest),
			make("span", "tag", "›"));
	const element = link({...route, key: name}, showShort(rest), make("span",
		"tag", tagOf(type, ttl === undefined ? "" : duration(ttl))));
	element.ariaCurrent = String(element.getAttribute("href") === openHref);
	return element;
}

/** @type {() => HTMLElement | null} */
export const openKeyRow = () =>
	document.querySelector(".keys [aria-current=true]");

/**
 * Highlights the key that is open.
 * @param {Route} route
 */
export function markOpenKey(route) {
	openHref = hrefOf(route);
	for (const element of document.querySelectorAll(".keys a"))
		element.ariaCurrent = String(element.getAttribute("href") === openHref);
}

/**
 * Updates the row of the open key, so that it agrees with the key's view.
 * @param {string} type
 * @param {string} [time] until the key expires
 */
export function tagOpenKey(type, time) {
	openKeyRow()?.querySelector(".tag")?.replaceChildren(tagOf(type, time));
}

/**
 * Appends keys to a list, a page at a time. A search reports its progress, and
 * can be stopped and continued.
 * @param {Route} route
 * @param {HTMLElement} list
 * @param {AsyncGenerator<Listed | number, void>} keys
 */
function keyLoader(route, list, keys) {
	const status = statusLine();
	const more = button("Stop", async () => {
		const next = list.childElementCount;
		isStopped = isRunning;
		if (isRunning)
			return;
		await load(PAGE_ROWS);
		if (element.contains(document.activeElement))
			list.children[next]?.querySelector("a")
				?.focus({preventScroll: true});
	});
	const element = make("div", "row more", status, more);
	let isRunning = false;
	let isStopped = false;
	let examined = 0;
	const found = () => `${number(list.childElementCount)} found in ` +
		countKeys(examined);
	/**
	 * Returns true at the end of the keys.
	 * @param {number} end the number of rows that the list shall have
	 */
	async function loadUpTo(end) {
		while (list.childElementCount < end && !isStopped) {
			status.textContent =
				route.search ? "Searching… " + found() : "Loading…";
			const {done, value} = await keys.next();
			if (done)
				return true;
			if (typeof value === "number")
				examined = value;
			else
				list.append(namedRow(value.name, describeKey(route, value)));
		}
		return false;
	}
	/** @param {number} rows */
	async function load(rows) {
		isRunning = true;
		more.textContent = "Stop";
		try {
			const isEnd = await loadUpTo(list.childElementCount + rows);
			more.hidden = isEnd;
			more.textContent = isStopped ? "Continue" : "Show more";
			status.textContent = route.search
				? (isEnd ? "" : "So far ") + found()
				: list.childElementCount > 0 ? "" : route.prefix === ""
					? "This database is empty." : "No key has this prefix.";
		} catch (error) {
			element.replaceChildren(...listingError(error));
		}
		isRunning = false;
	}
	return {element, load};
}

/**
 * @param {Route} route
 * @param {PrefixForm} prefixes
 */
function searchForm(route, {withTyped}) {
	const field = input({type: "search", name: "search", ariaLabel: "Search",
		placeholder: "Text or pattern, as *:failed",
		value: toRuns(route.search, false).join("")});
	const form = make("form", "row", field, make("button", "", "Search"));
	form.addEventListener("submit", (event) => {
		event.preventDefault();
		withTyped(
			(typed) => navigate({...typed, search: fromText(field.value)}));
	});
	return form;
}

/**
 * The actions on the prefix that is typed, which need not be the listed one.
 * @param {Route} route
 * @param {PrefixForm} prefixes
 * @param {AbortSignal} signal
 */
function prefixActions(route, {field, withTyped}, signal) {
	const groups = input({type: "checkbox", name: "grouped",
		checked: !route.flat});
	const status = make("div");
	const remove = button("Delete prefix", () => withTyped(async ({prefix}) => {
		status.replaceChildren(make("p", "note", "Counting the keys…"));
		await openAfter("Delete prefix", countPrefix(route.db, prefix), signal,
			(count) => confirmDeletion(route, prefix, count));
		status.replaceChildren();
	}));
	remove.hidden = route.prefix === "";
	field.addEventListener("input", () => {
		remove.hidden = field.value === "";
	});
	groups.addEventListener("change", () =>
		withTyped((typed) => navigate({...typed, flat: !groups.checked})));
	return [make("div", "row", make("label", "check", groups, "Group by colon"),
		remove, button("New key", () => withTyped(openNewKey))), status];
}

/** @param {KeyboardEvent} event */
function moveFocus(event) {
	const row = /** @type {Element} */ (event.target).closest("li");
	const other = event.key === "ArrowDown" ? row?.nextElementSibling
		: event.key === "ArrowUp" ? row?.previousElementSibling : null;
	if (other) {
		event.preventDefault();
		other.querySelector("a")?.focus();
	}
}

/**
 * @param {Route} route
 * @param {AbortSignal} signal
 */
export function keyList(route, signal) {
	const {db, prefix, search} = route;
	const list = make("ul", "keys");
	const prefixes = prefixForm(route, "List");
	list.addEventListener("keydown", moveFocus);
	const loader = keyLoader(route, list, search
		? searchKeys(db, search, prefix, signal)
		: listKeys(db, prefix, !route.flat, signal));
	const forms = [prefixes.element, searchForm(route, prefixes)];
	const box = make("div", "scroll", list, search ? "" : loader.element);
	keepPlace(route, box, signal,
		(rows) => loader.load(Math.max(rows, PAGE_ROWS)));
	// "Delete prefix" would seem to delete only the matches.
	if (search)
		return [...forms, breadcrumbs(route),
			searchScope(hrefOf({...route, key: ""})), loader.element, box];
	return [...forms, ...prefixActions(route, prefixes, signal),
		breadcrumbs(route), box];
}
