// The console's entry point: the login, and the view that the URL selects.

import {activityView} from "./activity.js";
import {denials, logIn, logOut, newestOnly} from "./api.js";
import {fromUrl} from "./bytes.js";
import {changesView} from "./changes.js";
import {at, make} from "./common.js";
import {keepFocusIn} from "./focus.js";
import {errorMessage, hrefOf, navigate, showResult} from "./forms.js";
import {keyList, markOpenKey, openKeyRow} from "./key_list.js";
import {keyView} from "./key_view.js";
import {queryView} from "./query_view.js";
import {showShards} from "./shard_bar.js";
import {sizesView} from "./size_view.js";

/** @typedef {import("./forms.js").Route} Route */

/** @type {Record<string, (route: Route, signal: AbortSignal) => Node[]>} */
const OPENERS = {
	keys: (route, signal) => [
		make("section", "browser", ...keyList(route, signal)),
		make("section", "value")],
	query: queryView,
	sizes: sizesView,
	changes: changesView,
	activity: activityView,
};
const VIEWS = Object.keys(OPENERS);

/** @type {(id: string) => HTMLInputElement} */
const inputAt = (id) => /** @type {HTMLInputElement} */ (at(id));

const nextView = newestOnly();
const nextKey = newestOnly();
const nextLogin = newestOnly();
/** The route of the view that is shown, without its key. */
let shownHref = "";
/** @type {Map<string, Route>} what each view showed last */
const lastRoutes = new Map();
let isLoggedIn = false;
/** @type {HTMLDialogElement | null} was open when the login ended */
let suspendedDialog = null;

/** @returns {Route} */
function currentRoute() {
	const [view, ...pairs] = location.hash.slice(1).split("&");
	/** @param {string} name */
	const find = (name) => pairs.find((pair) => pair.startsWith(name + "="));
	/** @param {string} name */
	const parameter = (name) =>
		fromUrl(find(name)?.slice(name.length + 1) ?? "");
	return {view: VIEWS.includes(view) ? view : VIEWS[0],
		db: parseInt(parameter("db"), 10) || 0, prefix: parameter("prefix"),
		search: parameter("search"), flat: parameter("flat") !== "",
		key: parameter("key"), index: parameter("index"),
		position: Math.max(0, parseInt(parameter("position"), 10) || 0),
		hasGroups: Boolean(find("groups") ?? find("group")),
		group: find("group") && parameter("group")};
}

function closeView() {
	nextView();
	nextKey();
	shownHref = "";
	at("view").replaceChildren();
}

/** @param {Route} route */
function openView(route) {
	closeView();
	at("view").append(
		...OPENERS[route.view]({...route, hasGroups: false}, nextView()));
}

/** @param {Route} route */
function openKey(route) {
	const previous = openKeyRow();
	document.querySelector(".value")?.replaceChildren(
		...keyView(route, nextKey()));
	markOpenKey({...route, hasGroups: false});
	// On a phone, this also scrolls the list back to where it was.
	(route.key ? at("view").querySelector("h2") : previous)?.focus();
}

/**
 * A tab returns to what its view showed last, unless the user has chosen
 * another database or prefix since. A query does not depend on the prefix.
 * @type {(view: string, route: Route) => Route}
 */
function tabRoute(view, route) {
	const last = lastRoutes.get(view);
	if (view === route.view)
		return {...route, key: ""};
	return last?.db === route.db &&
		(view === "query" || last.prefix === route.prefix)
		? {...last, prefix: route.prefix}
		: {...route, view, search: "", key: ""};
}

function show() {
	const route = currentRoute();
	const href = hrefOf({...route, key: ""});
	if (!at("login").hidden)
		return;
	lastRoutes.set(route.view, route);
	for (const view of VIEWS) {
		at("tab-" + view).setAttribute("href", hrefOf(tabRoute(view, route)));
		at("tab-" + view).ariaCurrent = String(view === route.view);
	}
	inputAt("db").value = String(route.db);
	at("database").hidden = route.view === "activity";
	at("view").className = "view-" + route.view + (route.key && " has-key");
	if (href !== shownHref)
		openView(route);
	shownHref = href;
	if (route.view === "keys")
		openKey(route);
}

function reload() {
	shownHref = "";
	show();
}

/** A dialog belongs to the view that has opened it. */
function closeDialogs() {
	suspendedDialog = null;
	document.querySelectorAll("dialog").forEach((dialog) => dialog.close());
}

/** Takes the open dialog off the page, with what the user has typed. */
function suspendDialog() {
	suspendedDialog = document.querySelector("dialog[open]");
	suspendedDialog?.remove();
}

/** The dialog's own view is gone, so the new one reloads after its write. */
function resumeDialog() {
	const dialog = suspendedDialog;
	if (dialog === null)
		return;
	suspendedDialog = null;
	dialog.removeAttribute("open");
	dialog.addEventListener("close", reload);
	document.body.append(dialog);
	dialog.showModal();
}

/** @param {boolean} isShown */
function showLogin(isShown) {
	at("login").hidden = !isShown;
	at("tools").hidden = isShown;
}

function askForLogin() {
	if (!at("login").hidden)
		return;
	logOut();
	isLoggedIn = false;
	closeView();
	suspendDialog();
	showLogin(true);
	inputAt("secret").focus();
}

/** @param {Event} event */
async function submitLogin(event) {
	const name = inputAt("name").value;
	const secret = inputAt("secret").value;
	const signal = nextLogin();
	event.preventDefault();
	at("login-error").replaceChildren();
	try {
		await logIn(name, secret, signal);
	} catch (error) {
		if (!signal.aborted)
			at("login-error").replaceChildren(errorMessage(error));
		return;
	}
	isLoggedIn = true;
	inputAt("secret").value = "";
	// A token begins with the name of its user.
	at("user").textContent = name || secret.replace(/\.?[^.]*$/, "");
	at("account").textContent = "Log out";
	at("account").hidden = false;
	showLogin(false);
	showShards();
	reload();
	resumeDialog();
}

denials.addEventListener("401", askForLogin);
// The default user may have fewer permissions than others.
denials.addEventListener("403", () => {
	at("account").hidden = false;
});
at("account").addEventListener("click",
	() => isLoggedIn ? location.reload() : askForLogin());
at("login").addEventListener("submit", submitLogin);
at("db").addEventListener("change", () => navigate({...currentRoute(),
	db: Number(inputAt("db").value), key: "", index: "", position: 0}));
addEventListener("hashchange", () => {
	closeDialogs();
	showResult("");
	show();
});
addEventListener("click", () => showResult(""));
addEventListener("reload", reload);
at("view").addEventListener("keydown", (event) => {
	if (event.key === "Escape" && !(event.target instanceof HTMLInputElement))
		openKeyRow()?.focus();
});
keepFocusIn(at("view"));
at("host").textContent = location.host;
document.title = location.host + " – kvstore console";
showShards();
show();
