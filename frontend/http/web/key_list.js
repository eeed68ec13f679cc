// Lists and searches keys, and deletes all keys with a prefix.

import {countPrefix, deletePrefix, listKeys} from "./api.js";
import {fromText, toRuns} from "./bytes.js";
import {duration, make} from "./common.js";
import {breadcrumbs, button, hrefOf, input, link, listingError, navigate,
	number, openAfter, openDialog, plural, prefixForm, showLong, showResult,
	showShort, statusLine} from "./forms.js";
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
		submit: async () =>
			showResult(`Deleted ${countKeys(await deletePrefix(db, prefix))}.`),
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
		return make("li", "", link({...route, prefix: name, key: ""},
			showShort(rest), make("span", "tag", "›")));
	const element = link({...route, key: name}, showShort(rest),
		make("span", "tag", tagOf(type, ttl === undefined ? "" : duration(ttl))));
	element.ariaCurrent = String(name === route.key);
	return make("li", "", element);
}

/**
 * Highlights the key that is open.
 * @param {Route} route
 */
export function markOpenKey(route) {
	for (const element of document.querySelectorAll(".keys a"))
		element.ariaCurrent =
			String(element.getAttribute("href") === hrefOf(route));
}

/**
 * Updates the row of the open key, so that it agrees with the key's view.
 * @param {string} type
 * @param {string} [time] until the key expires
 */
export function tagOpenKey(type, time) {
	document.querySelector(".keys [aria-current=true] .tag")
		?.replaceChildren(tagOf(type, time));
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
	const more = button("Stop", () => {
		isStopped = isRunning;
		return isRunning || load();
	});
	const element = make("div", "row more", status, more);
	let isRunning = false;
	let isStopped = false;
	let examined = 0;
	const found = () => `${number(list.childElementCount)} found in ` +
		countKeys(examined);
	/** Returns true at the end of the keys. */
	async function loadPage() {
		const end = list.childElementCount + PAGE_ROWS;
		while (list.childElementCount < end && !isStopped) {
			status.textContent =
				route.search ? "Searching… " + found() : "Loading…";
			const {done, value} = await keys.next();
			if (done)
				return true;
			if (typeof value === "number")
				examined = value;
			else
				list.append(describeKey(route, value));
		}
		return false;
	}
	async function load() {
		isRunning = true;
		more.textContent = "Stop";
		try {
			const isEnd = more.hidden = await loadPage();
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
	load();
	return element;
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
	// "Delete prefix" would seem to delete only the matches.
	if (search)
		return [...forms, breadcrumbs(route),
			searchScope(hrefOf({...route, key: ""})), loader,
			make("div", "scroll", list)];
	return [...forms, ...prefixActions(route, prefixes, signal),
		breadcrumbs(route), make("div", "scroll", list, loader)];
}
