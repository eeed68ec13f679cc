// A table that shows one page of a list of any length, with its controls.

import {ApiError, newestOnly} from "./api.js";
import {make} from "./common.js";
import {button, errorMessage, input, number, statusLine} from "./forms.js";
import {readPage} from "./pages.js";
import {RecentMap} from "./recent_map.js";

/**
 * @typedef {import("./api.js").Query} Query
 * @typedef {import("./pages.js").Page} Page
 *
 * @typedef {object} PagerOptions
 * @property {string} route of the HTTP API
 * @property {Query} query
 * @property {string} [type] of the key; another type makes it another list
 * @property {string} emptyText
 * @property {boolean} [hasIds] whether "Go to" also accepts a stream ID
 * @property {(page: Page) => HTMLElement} describe
 * @property {(page: Page) => void} [onPage]
 * @property {AbortSignal} signal
 */

const PAGE_SIZES = [50, 200, 1000];

/** @type {Record<string, (page: Page) => Query | null>} */
const TURNS = {
	First: ({before}) => before === null ? null : {},
	Previous: ({before}) =>
		before === null ? null : {cursor: before, reverse: true},
	Next: ({after}) => after === null ? null : {cursor: after},
	Last: ({after}) => after === null ? null : {reverse: true},
};

/** @type {RecentMap<Query>} where the last page of each list began */
const starts = new RecentMap();

export class Pager {
	/** @param {PagerOptions} options */
	constructor(options) {
		this.options = options;
		this.query = options.query;
		this.listId =
			JSON.stringify([options.route, options.query, options.type]);
		/** @type {Query} */
		this.start = starts.get(this.listId) ?? {};
		/** @type {Page | null} */
		this.page = null;
		this.isEstimate = false;
		this.isStopped = false;
		this.nextLoad = newestOnly(options.signal);
		this.status = statusLine();
		this.stop = button("Stop", () => {
			this.isStopped = true;
		});
		// The controls are never replaced or disabled, so they keep the focus.
		this.turns = Object.entries(TURNS).map(([text, startOf]) => ({startOf,
			element: button(text, () => {
				const start = this.page && startOf(this.page);
				return start && this.load(start);
			})}));
		this.size = Object.assign(document.createElement("select"),
			{name: "rows", ariaLabel: "Rows on a page"});
		this.size.append(...PAGE_SIZES.map(
			(rows) => new Option(rows + " rows", String(rows))));
		this.size.addEventListener("change", () => this.load());
		this.bar = make("div", "row pager", this.status, this.stop,
			make("div", "turns", ...this.turns.map(({element}) => element)),
			this.jumpForm(), this.size);
		this.bar.hidden = true;
		this.body = make("div", "", make("p", "note", "Loading…"));
		this.element = make("div", "fields", this.bar, this.body);
	}

	jumpForm() {
		const {hasIds} = this.options;
		const label = hasIds ? "Go to index or ID" : "Go to index";
		const field = input({name: "position", placeholder: label,
			ariaLabel: label, title: label, required: true,
			pattern: "[\\d,]{1,15}" + (hasIds ? "|\\d+-\\d+" : "")});
		const form = make("form", "jump", field);
		form.addEventListener("submit", (event) => {
			event.preventDefault();
			this.load(field.value.includes("-") ? {id: field.value}
				: {position: Number(field.value.replaceAll(",", ""))});
		});
		return form;
	}

	/**
	 * Shows the first page, with further parameters.
	 * @param {Query} filter
	 */
	filter(filter) {
		this.query = {...this.options.query, ...filter};
		return this.load({});
	}

	/**
	 * Without a start, reloads the page.
	 * @param {Query} start
	 * @returns {Promise<void>}
	 */
	async load(start = this.start) {
		const signal = this.nextLoad();
		this.isStopped = false;
		const pages = readPage(this.options.route,
			{...this.query, limit: this.size.value}, start, signal);
		try {
			let step = await pages.next();
			for (; !step.done && !this.isStopped; step = await pages.next())
				this.showProgress(step.value, start);
			const page = step.value;
			if (signal.aborted)
				return;
			// The list has shrunk, or the position is beyond its end.
			if (page.items.length === 0 && step.done && !this.query.contains &&
				(page.before ?? page.after) !== null)
				return this.load(start.reverse ? {} : {reverse: true});
			this.show(page, start, !step.done);
		} catch (error) {
			if (signal.aborted)
				return;
			// The key has another type now.
			if (error instanceof ApiError && error.status === 400 &&
				start.cursor)
				return this.load({});
			this.bar.hidden = true;
			this.body.replaceChildren(errorMessage(error));
		}
	}

	/**
	 * @param {Page} page
	 * @param {Query} start
	 */
	showProgress(page, start) {
		const {head: {count}, items, reached} = page;
		const done = start.reverse ? count - reached : reached;
		this.status.textContent =
			`Searching… ${Math.floor(100 * done / count)}%`;
		this.bar.hidden = this.stop.hidden = false;
		if (items.length === 0)
			this.body.replaceChildren();
		else if (this.body.querySelector("tbody")?.rows.length !== items.length)
			this.body.replaceChildren(this.options.describe(page));
	}

	/**
	 * The node estimates positions in a hash or set. Those of adjacent pages
	 * are counted here, so that they follow each other.
	 * @param {Page} page
	 * @param {Query} start
	 */
	locate(page, start) {
		const {head, items} = page;
		const old = this.page;
		if (old === null || !head.estimated || !start.cursor) {
			this.isEstimate = Boolean(head.estimated);
		} else {
			// A start is a boundary of the old page: its own, or the other one.
			const isAtEnd = start === this.start ? start.reverse
				: !start.reverse;
			page.first = old.first + (isAtEnd ? old.items.length : 0) -
				(start.reverse ? items.length : 0);
			this.isEstimate = this.isEstimate || head.etag !== old.head.etag;
		}
		const last = head.count - items.length;
		page.first = page.before === null ? 0 : page.after === null ? last
			: Math.max(0, Math.min(page.first, last));
	}

	/**
	 * @param {Page} page
	 * @param {Query} start
	 * @param {boolean} isStopped
	 */
	show(page, start, isStopped) {
		const {describe, emptyText, onPage} = this.options;
		const {head, items} = page;
		const hadFocus = document.activeElement === this.stop;
		this.locate(page, start);
		this.page = page;
		this.start = start;
		starts.set(this.listId, this.query.contains ? {} : start);
		this.status.textContent = this.query.contains
			? `${isStopped ? "Stopped. " : ""}${items.length} found`
			: `${this.isEstimate ? "About " : ""}${number(page.first + 1)}–` +
				`${number(page.first + items.length)} of ${number(head.count)}`;
		for (const {element, startOf} of this.turns)
			element.ariaDisabled = String(startOf(page) === null);
		this.stop.hidden = true;
		if (hadFocus)
			this.turns[start.reverse ? 1 : 2].element.focus();
		this.bar.hidden = page.before === null && page.after === null &&
			items.length <= PAGE_SIZES[0];
		this.body.replaceChildren(items.length > 0 ? describe(page)
			: make("p", "note", !this.query.contains ? emptyText : isStopped
				? "No match so far." : "No match."));
		onPage?.(page);
	}
}
