// The list of the keys with a prefix, and the deletion of all of them.

import {ApiError, countPrefix, deletePrefix, listKeys} from "./api.js";
import {duration, make} from "./common.js";
import {button, errorMessage, hrefOf, input, link, navigate, openDialog,
	prefixForm, showLong, showShort} from "./forms.js";
import {openNewKey} from "./key_view.js";

/**
 * @typedef {import("./api.js").Listed} Listed
 * @typedef {import("./forms.js").Route} Route
 */

const PAGE_ROWS = 100;

/** @type {(count: number) => string} */
const countKeys = (count) =>
	count.toLocaleString("en") + (count === 1 ? " key" : " keys");

/**
 * @param {Route} route
 * @param {HTMLElement} status
 */
async function confirmDeletion(route, status) {
	const {db, prefix} = route;
	status.replaceChildren(make("p", "note", "Counting the keys…"));
	try {
		const count = await countPrefix(db, prefix);
		// The user may have gone to another prefix meanwhile.
		if (!status.isConnected)
			return;
		status.replaceChildren();
		openDialog({title: `Delete ${countKeys(count)}?`,
			content: [make("p", "", `This deletes all keys of database ${db} ` +
				"that begin with ",
					make("code", "", showLong(prefix, 256, false)),
			". It cannot be undone.")],
			action: "Delete " + countKeys(count), isDestructive: true,
			submit: async () => {
				await deletePrefix(db, prefix);
				navigate({...route, key: ""});
			}});
	} catch (error) {
		status.replaceChildren(errorMessage(error));
	}
}

/**
 * Links to the prefix up to each of its colons.
 * @param {Route} route
 */
function breadcrumbs(route) {
	let prefix = "";
	const parts = route.prefix.match(/[^:]*:|[^:]+/g) ?? [];
	return make("nav", "crumbs", link({...route, prefix, key: ""}, "All keys"),
		...parts.slice(0, 32).map((part) =>
			link({...route, prefix: prefix += part, key: ""},
				showShort(part))));
}

/**
 * @param {Route} route
 * @param {Listed} listed
 */
function describeKey(route, {name, type, ttl}) {
	const rest = name.slice(route.prefix.length) || name;
	return make("li", "", type === "prefix"
		? link({...route, prefix: name, key: ""}, showShort(rest),
			make("span", "tag", "›"))
		: link({...route, key: name}, showShort(rest), make("span", "tag",
			(ttl === undefined ? "" : duration(ttl) + " · ") + type)));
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
 * @param {Route} route
 * @param {HTMLElement} list
 * @param {HTMLElement} status
 * @param {AsyncGenerator<Listed, void>} keys
 */
async function loadPage(route, list, status, keys) {
	status.replaceChildren(make("p", "note", "Loading…"));
	try {
		for (let i = 0; i < PAGE_ROWS; i++) {
			const next = await keys.next();
			if (next.done) {
				status.replaceChildren(list.childElementCount > 0 ? ""
					: make("p", "note", route.prefix === ""
						? "This database is empty."
							: "No key has this prefix."));
				return;
			}
			const row = describeKey(route, next.value);
			if (next.value.name === route.key && next.value.type !== "prefix")
				row.children[0].ariaCurrent = "true";
			list.append(row);
		}
		status.replaceChildren(
			button("Show more", () => loadPage(route, list, status, keys)));
	} catch (error) {
		status.replaceChildren(errorMessage(error));
		if (error instanceof ApiError && error.status === 403)
			status.append(make("p", "note",
				"If this user is limited to a prefix, enter that prefix."));
	}
}

/**
 * @param {Route} route
 * @param {AbortSignal} signal
 */
export function keyList(route, signal) {
	const list = make("ul", "keys");
	const status = make("div", "more");
	const deletion = make("div");
	const groups = input({type: "checkbox", checked: !route.flat});
	groups.addEventListener("change",
		() => navigate({...route, key: "", flat: !groups.checked}));
	loadPage(route, list, status,
		listKeys(route.db, route.prefix, !route.flat, signal));
	return [prefixForm(route, "List"),
		make("div", "row", make("label", "check", groups, "Group by colon"),
			route.prefix === "" ? "" : button("Delete prefix",
				() => confirmDeletion(route, deletion)),
			button("New key", () => openNewKey(route))),
		deletion, breadcrumbs(route), make("div", "scroll", list, status)];
}
