// Shows the consumer groups of a stream, and the consumers and pending entries
// of one group. Acknowledges and claims pending entries.

import {bytesOf} from "./api.js";
import {fromEscaped} from "./bytes.js";
import {duration, make, table} from "./common.js";
import {settlePending} from "./edits.js";
import {button, input, labelled, link, number, openDialog, showShort}
	from "./forms.js";
import {Pager} from "./pager.js";
import {streamEntry} from "./pages.js";
import {viewRow} from "./row_dialogs.js";

/**
 * @typedef {import("./api.js").Json} Json
 * @typedef {import("./bytes.js").Bytes} Bytes
 * @typedef {import("./key_view.js").Content} Content
 * @typedef {import("./key_view.js").View} View
 */

/** @type {(name: Bytes) => HTMLElement} */
const showName = (name) =>
	name === "" ? make("span", "note", "(empty name)") : showShort(name);

/** @type {(ms: number | undefined) => string} */
const ago = (ms) => ms === undefined ? "never" : duration(ms / 1000) + " ago";

const FIGURES = ["Lag", "Pending", "Consumers", "Last delivered"];

/** @type {(group: Json) => string[]} */
const figuresOf = (group) => [number(group.lag), number(group.pending),
	number(group.consumers), group.last_id];

/**
 * @param {View} view
 * @returns {Content}
 */
export function groupList({route, signal}) {
	/** @param {Json} item */
	function describeGroup(item) {
		const group = bytesOf(item, "name");
		return [link({...route, group}, showName(group)), ...figuresOf(item)];
	}
	const pager = new Pager({route: "groups", signal,
		query: {db: route.db, key: route.key},
		emptyText: "This stream has no consumer groups.",
		describe: ({items}) =>
			table(["Group", ...FIGURES], items.map(describeGroup))});
	pager.element.classList.add("groups", "figures");
	return {elements: [pager.element], load: () => pager.load()};
}

/**
 * @param {View} view
 * @param {Bytes} group
 * @param {Json} item a pending entry
 */
function pendingActions({route: {db, key}, commit}, group, item) {
	const describe = () => make("p", "", make("span", "bytes", item.id),
		" is pending for ", showName(bytesOf(item, "consumer")), ".");
	const acknowledge = () => openDialog({title: "Acknowledge this entry?",
		content: [describe(), make("p", "note", "The group will not deliver " +
			"the entry again. This does not delete it from the stream.")],
		action: "Acknowledge",
		submit: () => commit(settlePending({db, key, group}, item),
			`Entry ${item.id} was acknowledged.`)});
	function claim() {
		const consumer = input({name: "Consumer", required: true});
		openDialog({title: "Claim this entry", action: "Claim",
			content: [describe(), labelled("New consumer", consumer),
				make("p", "note", "The consumer gets the entry when it reads " +
					"its own pending entries. A consumer that does not exist " +
					"is created.")],
			submit: () => commit(settlePending({db, key, group}, item,
				fromEscaped(consumer.value)),
			`Entry ${item.id} was claimed.`)});
	}
	return make("span", "actions", button("Acknowledge", acknowledge, "link"),
		button("Claim", claim, "link"));
}

/**
 * @param {View} view
 * @param {Bytes} group
 */
function pendingPager(view, group) {
	const {route: {db, key}, signal} = view;
	const pager = new Pager({route: "pending", query: {db, key, group}, signal,
		emptyText: "No entry is pending.", hasIds: true,
		describe: ({items}) => table(
			["ID", "Consumer", "Delivered", "Deliveries", ""],
			items.map((item) => [
				button(item.id, () => viewRow("stream",
					streamEntry({db, key}, item.id, signal)), "link bytes"),
				showName(bytesOf(item, "consumer")), ago(item.idle_ms),
				number(item.deliveries), pendingActions(view, group, item)]))});
	pager.element.classList.add("pending", "figures");
	return pager;
}

/**
 * @param {View} view
 * @param {Bytes} group
 * @returns {Content}
 */
export function groupView(view, group) {
	const {route: {db, key}, signal} = view;
	const figures = make("dl", "tiles");
	const owner = make("span");
	const heading = make("h3", "", "Pending entries", owner);
	const pending = pendingPager(view, group);
	const all = button("All consumers", () => choose(undefined));
	/** @param {Bytes | undefined} consumer */
	function choose(consumer) {
		owner.replaceChildren(
			...consumer === undefined ? [] : [" of ", showName(consumer)]);
		all.hidden = consumer === undefined;
		heading.focus();
		pending.filter({consumer});
	}
	/** @param {Json} item */
	function describeConsumer(item) {
		const name = button("", () => choose(bytesOf(item, "name")), "link");
		name.append(showName(bytesOf(item, "name")));
		return [name, number(item.pending), ago(item.idle_ms),
			ago(item.inactive_ms)];
	}
	const consumers = new Pager({route: "consumers", query: {db, key, group},
		signal, emptyText: "This group has no consumers.",
		describe: ({items}) => table(
			["Consumer", "Pending", "Last seen", "Last received"],
			items.map(describeConsumer)),
		onPage: ({head}) => figures.replaceChildren(
			...figuresOf(head.group).map((figure, i) => make("div", "",
				make("dt", "", FIGURES[i]), make("dd", "", figure))))});
	consumers.element.classList.add("consumers", "figures");
	heading.tabIndex = -1;
	all.hidden = true;
	return {load: () => Promise.all([consumers.load(), pending.load()]),
		elements: [make("h3", "", "Group ", showName(group)), figures,
			make("h3", "", "Consumers"), consumers.element,
			make("div", "row", heading, all), pending.element]};
}
