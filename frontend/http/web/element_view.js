// Shows the elements of a collection page by page, and edits them.

import {ApiError, isConflict} from "./api.js";
import {fromText} from "./bytes.js";
import {bytes, make, table} from "./common.js";
import {addElement, currentRow, removeElement, replaceElement}
	from "./edits.js";
import {Confirmation, button, input, openAfter, showShort, timeLeft}
	from "./forms.js";
import {Pager} from "./pager.js";
import {rowOf, wholeElement} from "./pages.js";
import {EDIT_BYTES_MAX, FORMS, deleteRow, editRow, overwriteConfirmation,
	viewRow} from "./row_dialogs.js";

/**
 * @typedef {import("./api.js").Json} Json
 * @typedef {import("./edits.js").Shown} Shown
 * @typedef {import("./key_view.js").View} View
 * @typedef {import("./pages.js").Page} Page
 */

const CELL_BYTES = 160;
const CELL_FIELDS = 8;
const FILTER_DELAY_MS = 200;

/**
 * A field or member whose value has changed is deleted after a confirmation.
 * @param {View} view
 * @param {string} type
 * @param {Shown} shown
 */
function confirmRemoval({route: {db, key}, commit}, type, shown) {
	let old = shown;
	deleteRow(type, shown.row, async () => {
		try {
			await commit(removeElement({db, key, type}, old),
				`The ${FORMS[type].noun} was deleted.`);
		} catch (error) {
			if (!isConflict(error))
				throw error;
			old = {row: shown.row.slice(0, 1)};
			throw new Confirmation(/** @type {Error} */ (error).message,
				"Delete anyway");
		}
	});
}

/**
 * After a conflict, the next attempt replaces the value that the dialog shows,
 * or adds the element if it is gone.
 * @param {View} view
 * @param {string} type
 * @param {Shown} shown
 */
function openEditor({route: {db, key}, commit}, type, shown) {
	const collection = {db, key, type};
	const {noun} = FORMS[type];
	/** @type {Shown | null} */
	let old = shown;
	editRow(type, shown.row, async (row) => {
		if (old === null)
			return commit(addElement(collection, row),
				`The ${noun} was added.`);
		try {
			await commit(replaceElement(collection, old, row),
				`The ${noun} was saved.`);
		} catch (error) {
			if (error instanceof ApiError && error.status === 404) {
				old = null;
				throw new Confirmation(error.message,
					type === "list" ? "Append it" : "Add it again");
			}
			const current = isConflict(error) &&
				await currentRow(collection, old.row[0]).catch(() => null);
			if (!current)
				throw error;
			old = {row: current};
			throw overwriteConfirmation(type, current);
		}
	});
}

/**
 * @param {View} view
 * @param {string} type
 * @param {Json} element
 */
function rowActions(view, type, element) {
	const {route: {db, key}, signal} = view;
	const load = () => wholeElement({db, key}, type, element, signal);
	/** @type {(text: string, open: typeof openEditor) => HTMLElement} */
	const action = (text, open) => button(text, () => openAfter(text, load(),
		signal, (shown) => open(view, type, shown)), "link");
	const canEdit = type !== "stream" && (element.bytes ?? 0) <= EDIT_BYTES_MAX;
	// A ref or an ID identifies an element without the rest of its content.
	const remove = type === "list" || type === "stream"
		? button("Delete", () => confirmRemoval(view, type,
			{row: rowOf(type, element), ref: element.ref}), "link")
		: action("Delete", confirmRemoval);
	return make("span", "",
		button("View", () => viewRow(type, load().then(({row}) => row)),
			"link"),
		canEdit ? action("Edit", openEditor) : "", remove);
}

/**
 * @param {string} type
 * @param {Json} element
 * @returns {(Node | string)[]}
 */
function describeCells(type, element) {
	const row = rowOf(type, element);
	const [first, ...rest] = row.slice(0, 1 + 2 * CELL_FIELDS)
		.map((cell) => showShort(cell, CELL_BYTES));
	const cells = type !== "stream" ? [first, ...rest] : [first,
		make("div", "", make("dl", "", ...rest.map(
			(cell, i) => make(i % 2 === 0 ? "dt" : "dd", "", cell))),
		row.length > 1 + rest.length ? make("span", "escape", "…") : "")];
	if (element.bytes !== undefined)
		cells[type === "zset" ? 0 : cells.length - 1]
			.append(" ", make("span", "tag", bytes(element.bytes)));
	return type === "list" ? [String(element.index), ...cells] : cells;
}

/**
 * @param {View} view
 * @param {Page} page
 */
function describePage(view, {head, items}) {
	const {type} = head;
	const hasTtls = items.some((element) => element.deadline_ms);
	const heads = type === "stream" ? ["ID", "Fields"]
		: [...type === "list" ? ["Index"] : [], ...FORMS[type].labels];
	return table([...heads, ...hasTtls ? ["TTL"] : [], ""],
		items.map((element) => [...describeCells(type, element),
			...!hasTtls ? []
				: [element.deadline_ms ? timeLeft(element.deadline_ms) : ""],
			rowActions(view, type, element)]));
}

/**
 * @param {View} view
 * @param {string} type
 * @returns {import("./key_view.js").Content}
 */
export function elementView(view, type) {
	const {route: {db, key}, signal} = view;
	const filter = input({type: "search", placeholder: "Filter",
		ariaLabel: "Filter"});
	const {noun} = FORMS[type];
	const add = button("Add " + noun, () => editRow(type, undefined,
		(row) => view.commit(addElement({db, key, type}, row),
			`The ${noun} was added.`)));
	const pager = new Pager({route: "elements", query: {db, key, refs: true},
		type, signal, emptyText: "No elements.", hasIds: type === "stream",
		describe: (page) => describePage(view, page),
		onPage: ({head}) => view.onHead(head)});
	let timer = 0;
	filter.addEventListener("input", () => {
		clearTimeout(timer);
		timer = setTimeout(() => pager.filter(
			{contains: fromText(filter.value)}), FILTER_DELAY_MS);
	});
	pager.element.classList.add("elements", type);
	return {elements: [make("div", "row", filter, add), pager.element],
		load: () => pager.load()};
}
