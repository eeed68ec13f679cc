// Elements and number formats that the console and the status page share.

/** @type {(id: string) => HTMLElement} */
export const at = (id) =>
	/** @type {HTMLElement} */ (document.getElementById(id));

/**
 * An element with a class, and text or elements in it: never HTML.
 * @param {string} tag
 * @param {string} [name]
 * @param {(Node | string)[]} content
 */
export function make(tag, name, ...content) {
	const element = document.createElement(tag);
	if (name)
		element.className = name;
	element.append(...content);
	return element;
}

/**
 * Replaces only those descendants that differ. The others keep their selection
 * and focus, and a click that has begun. The new ones must have no listeners.
 * @param {Node} parent
 * @param {Node[]} children
 */
export function renew(parent, children) {
	children.forEach((child, i) => {
		const old = parent.childNodes[i];
		if (old === undefined)
			parent.appendChild(child);
		else if (old.cloneNode().isEqualNode(child.cloneNode()))
			renew(old, [...child.childNodes]);
		else
			old.replaceWith(child);
	});
	while (parent.childNodes.length > children.length)
		parent.childNodes[children.length].remove();
}

/**
 * Three digits, as 1,240 or 12.4k.
 * @param {number} value
 */
export function count(value) {
	const units = ["", "k", "M", "G", "T"];
	let unit = 0;
	if (value < 10000)
		return value.toLocaleString("en",
			{maximumFractionDigits: value < 10 ? 1 : 0});
	for (; value >= 1000 && unit < units.length - 1; unit++)
		value /= 1000;
	return Number(value.toPrecision(3)) + units[unit];
}

/** @param {number} value */
export const rate = (value) => count(value) + "/s";

/** @param {number} value */
export function bytes(value) {
	const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
	let unit = 0;
	for (; value >= 1000 && unit < units.length - 1; unit++)
		value /= 1024;
	return Number(value.toPrecision(3)) + " " + units[unit];
}

/** @param {number} seconds */
export function duration(seconds) {
	const units = /** @type {[number, string][]} */ (
		[[86400, "d"], [3600, "h"], [60, "min"]]);
	if (seconds === 0)
		return "0 s";
	if (seconds < 1e-3)
		return Number((seconds * 1e6).toPrecision(2)) + " µs";
	if (seconds < 1)
		return Number((seconds * 1e3).toPrecision(2)) + " ms";
	for (const [size, unit] of units) {
		if (seconds >= size)
			return count(seconds / size) + " " + unit;
	}
	return Number(seconds.toPrecision(2)) + " s";
}

/**
 * A table whose first column names its rows. Each cell also has the head of its
 * column, for layouts that show a row in several lines.
 * @param {string[]} heads
 * @param {(Node | string)[][]} rows
 */
export function table(heads, rows) {
	const head = make("tr", "", ...heads.map((text) => {
		const cell = make("th", "", text);
		cell.setAttribute("scope", "col");
		return cell;
	}));
	return make("table", "", make("thead", "", head),
		make("tbody", "", ...rows.map((row) => make("tr", "",
			...row.map((cell, i) => {
				const element = make(i === 0 ? "th" : "td", "", cell);
				if (i === 0)
					element.setAttribute("scope", "row");
				element.dataset.head = heads[i];
				return element;
			})))));
}
