// Formats JSON without parsing its values. Only the white space between tokens
// changes, so numbers, escapes, and the order and repetition of names survive.

/**
 * @typedef {import("./bytes.js").Bytes} Bytes
 * @typedef {{gap: Bytes, text: Bytes}} Token with the white space before it
 */

const JSON_BYTES_MAX = 1 << 20;
/** Deep nesting can make the indentation far larger than the value. */
const FORMATTED_BYTES_MAX = 8 << 20;
const INDENT = "  ";
/** A longer array, such as an embedding, is shown with only a few items. */
const FOLD_ABOVE_ITEMS = 20;
const FOLDED_ITEMS = 5;

/** The last token is empty, and has the white space at the end. */
const TOKEN = /([ \t\r\n]*)("[^"\\]*(?:\\.[^"\\]*)*"|[\w.+-]+|[^]|$)/g;

/**
 * Returns null unless the bytes are a JSON object or array.
 * @param {Bytes} data
 * @returns {Token[] | null}
 */
function tokenize(data) {
	if (!/^[ \t\r\n]*[[{]/.test(data))
		return null;
	try {
		JSON.parse(data);
	} catch {
		return null;
	}
	const tokens = Array.from(data.matchAll(TOKEN),
		([, gap, text]) => ({gap, text}));
	return tokens.slice(0, tokens.findIndex(({text}) => text === "") + 1);
}

/** @type {(data: Bytes) => boolean} */
export const isJson = (data) => tokenize(data) !== null;

/**
 * Replaces the items of each long array, but for its first ones, by a note.
 * @param {Token[]} tokens
 * @returns {Token[]}
 */
function foldArrays(tokens) {
	/** @type {Token[]} */
	const kept = [];
	/** @type {{commas: number, cut: number}[]} */
	const open = [];
	for (const token of tokens) {
		const last = open[open.length - 1];
		if (token.text === "[" || token.text === "{")
			open.push({commas: 0, cut: 0});
		else if (token.text === "," && ++last.commas === FOLDED_ITEMS)
			last.cut = kept.length + 1;
		if (token.text === "]" && last.commas >= FOLD_ABOVE_ITEMS) {
			kept.length = last.cut;
			kept.push({gap: "", text: `... ${(last.commas + 1 - FOLDED_ITEMS)
				.toLocaleString("en")} more items`});
		}
		if (token.text === "]" || token.text === "}")
			open.pop();
		kept.push(token);
	}
	return kept;
}

/**
 * Returns the indented JSON, or null for other and for very large values.
 * @param {Bytes} data
 * @param {{folds?: boolean}} options a folded result is only for reading
 * @returns {Bytes | null}
 */
export function formatJson(data, {folds} = {}) {
	const tokens = data.length > JSON_BYTES_MAX ? null : tokenize(data);
	if (tokens === null)
		return null;
	let formatted = "";
	let previous = "";
	let depth = 0;
	for (const {text} of folds ? foldArrays(tokens) : tokens) {
		const hasOpened = previous === "{" || previous === "[";
		const closes = text === "}" || text === "]";
		depth += Number(hasOpened) - Number(closes);
		if (hasOpened !== closes || previous === ",")
			formatted += "\n" + INDENT.repeat(depth);
		formatted += previous === ":" ? " " + text : text;
		previous = text;
		if (formatted.length > FORMATTED_BYTES_MAX)
			return null;
	}
	return formatted;
}

/**
 * Returns the tokens of `edited` with the white space of `original`. If tokens
 * were added or removed, those from the first change to the last have none.
 * Throws unless both are JSON objects or arrays.
 * @param {Bytes} original
 * @param {Bytes} edited
 * @returns {Bytes}
 */
export function applyJsonEdit(original, edited) {
	const [old, tokens] = [tokenize(original), tokenize(edited)];
	if (old === null || tokens === null)
		throw new Error("This is not a valid JSON object or array. Correct " +
			"it, or turn off \"Format JSON\" to save it as it is.");
	const added = tokens.length - old.length;
	const shared = Math.min(tokens.length, old.length);
	let head = 0;
	let tail = 0;
	while (head < shared &&
		(added === 0 || tokens[head].text === old[head].text))
		head++;
	while (head + tail < shared &&
		tokens.at(-1 - tail)?.text === old.at(-1 - tail)?.text)
		tail++;
	return tokens.map(({text}, i) => (i < head ? old[i].gap
		: i >= tokens.length - tail ? old[i - added].gap : "") + text).join("");
}
