// Shows a string or a document, and edits it.

import {isConflict, newestOnly, read, write} from "./api.js";
import {bytes, make} from "./common.js";
import {Confirmation, button, openAfter, showValue} from "./forms.js";
import {EDIT_BYTES_MAX, FORMS, editRow, overwriteConfirmation}
	from "./row_dialogs.js";
import {DOCUMENT, changeValue, createKey, parseEntry} from "./values.js";

/**
 * @typedef {import("./key_view.js").View} View
 * @typedef {import("./values.js").Entry} Entry
 */

/**
 * After a conflict, the next attempt replaces the value that the dialog shows.
 * @param {View} view
 * @param {Entry} shown
 */
function openEditor({route: {db, key}, commit}, shown) {
	const {type} = shown;
	/** @type {Entry | null} */
	let old = shown;
	editRow(type, shown.rows[0], async (row) => {
		try {
			await commit(write(db, key, old ? changeValue(old, row, Date.now())
				: createKey(type, row, undefined)),
			`The ${FORMS[type].noun} was saved.`);
		} catch (error) {
			if (!isConflict(error))
				throw error;
			const text = await read(db, key).catch(() => Promise.reject(error));
			const entry = parseEntry(text, Date.now());
			if (entry !== null && entry.type !== type)
				throw new Error("Nothing was written: this key has another " +
					"type now.");
			old = entry;
			throw entry ? overwriteConfirmation(type, entry.rows[0])
				: new Confirmation("Nothing was written: this key no longer " +
					"exists. You can create it again, without a TTL.",
				"Create it again");
		}
	});
}

/**
 * @param {View} view
 * @param {string} type
 * @returns {import("./key_view.js").Content}
 */
export function valueView(view, type) {
	const {route: {db, key}, signal} = view;
	const body = make("div");
	const nextLoad = newestOnly(signal);
	/** @type {Promise<Entry | null>} */
	let reading = Promise.resolve(null);
	// The button is there from the start, so that its neighbours do not move.
	const edit = button("Edit", () => openAfter("Edit", reading, signal,
		(entry) => entry?.type === type && !edit.hasAttribute("disabled") &&
			openEditor(view, entry)));
	async function load() {
		reading = read(db, key, nextLoad())
			.then((text) => parseEntry(text, Date.now()));
		const entry = await reading;
		if (entry?.type !== type)
			return view.reload();
		const [[value]] = entry.rows;
		edit.title = edit.toggleAttribute("disabled",
			value.length > EDIT_BYTES_MAX)
			? "The console edits up to " + bytes(EDIT_BYTES_MAX) : "";
		body.replaceChildren(
			showValue(FORMS[type].labels[0], value, type === DOCUMENT));
	}
	return {elements: [body], load, action: edit};
}
