// Keys and values are arbitrary bytes. This module converts them to and from
// text without loss.

/**
 * A string with one character, from U+0000 to U+00FF, for each byte.
 * @typedef {string} Bytes
 */

/** A UTF-8 sequence of several bytes, or a byte that is not printable ASCII. */
const NOT_ASCII = new RegExp([
	"[\xc2-\xdf][\x80-\xbf]",
	"(?:\xe0[\xa0-\xbf]|\xed[\x80-\x9f]|[\xe1-\xec\xee\xef][\x80-\xbf])" +
		"[\x80-\xbf]",
	"(?:\xf0[\x90-\xbf]|\xf4[\x80-\x8f]|[\xf1-\xf3][\x80-\xbf])[\x80-\xbf]{2}",
	"[^ -~]",
].join("|"), "g");

/** Characters that are invisible or reorder text, except for the joiners. */
const INVISIBLE = /(?![\u200c\u200d])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u;

/** decode() represents a byte as a lone surrogate, which no text contains. */
const RAW_BASE = 0xdc00;
const RAW_RUN = /([\udc00-\udcff]+)/u;

/** @type {Map<string, Bytes>} */
const ESCAPES = new Map([["a", "\x07"], ["b", "\b"], ["t", "\t"], ["n", "\n"],
	["r", "\r"], ['"', '"'], ["\\", "\\"]]);

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", {fatal: true, ignoreBOM: true});

/** @type {(character: string) => string} */
const hex = (character) =>
	(character.charCodeAt(0) & 0xff).toString(16).padStart(2, "0");

/**
 * Encodes text as UTF-8.
 * @type {(text: string) => Bytes}
 */
export const fromText = (text) => text.replace(/[\u0080-\u{10ffff}]{1,4096}/gu,
	(run) => String.fromCharCode(...encoder.encode(run)));

/**
 * Percent-encodes bytes for a query or a fragment.
 * @type {(bytes: Bytes) => string}
 */
export const toUrl = (bytes) =>
	bytes.replace(/[^\w.:/-]/g, (byte) => "%" + hex(byte));

/** @type {(text: string) => Bytes} */
export const fromUrl = (text) => fromText(text).replace(/%([0-9a-f]{2})/gi,
	(_, digits) => String.fromCharCode(parseInt(digits, 16)));

/**
 * Decodes the printable text, and leaves all other bytes as lone surrogates.
 * @param {Bytes} bytes
 * @param {boolean} isMultiline whether tabs and line feeds are printable
 */
function decode(bytes, isMultiline) {
	return bytes.replace(NOT_ASCII, (sequence) => {
		if (isMultiline && (sequence === "\n" || sequence === "\t"))
			return sequence;
		const text = sequence.length > 1 && decodeURIComponent(toUrl(sequence));
		return text && !INVISIBLE.test(text) ? text : Array.from(sequence,
			(byte) => String.fromCharCode(RAW_BASE + byte.charCodeAt(0)))
			.join("");
	});
}

/**
 * Splits bytes into runs. Those at even indexes are text, and those at odd
 * indexes are escapes, such as \xff.
 * @type {(bytes: Bytes, isMultiline: boolean) => string[]}
 */
export const toRuns = (bytes, isMultiline) =>
	decode(bytes, isMultiline).split(RAW_RUN).map((run, i) => i % 2 === 0 ? run
		: Array.from(run, (byte) => "\\x" + hex(byte)).join(""));

/**
 * Returns the bytes as text that a text area keeps unchanged, or null if they
 * need escapes. A stored JSON document never needs them.
 * @param {Bytes} bytes
 * @param {boolean} isMultiline whether tabs and line feeds are allowed
 */
export function toPlain(bytes, isMultiline) {
	if ((isMultiline ? /[^\t\n -\xff]/ : /[^ -\xff]/).test(bytes))
		return null;
	try {
		return decoder.decode(
			Uint8Array.from(bytes, (byte) => byte.charCodeAt(0)));
	} catch {
		return null;
	}
}

/**
 * The inverse of fromEscaped().
 * @type {(bytes: Bytes, isMultiline: boolean) => string}
 */
export const toEscaped = (bytes, isMultiline) =>
	toRuns(bytes.replaceAll("\\", "\\\\"), isMultiline).join("");

/**
 * Parses text with C's escapes. Throws at an unknown escape.
 * @type {(text: string) => Bytes}
 */
export const fromEscaped = (text) => fromText(text).replace(
	/\\(?:x([0-9a-fA-F]{2})|(.?))/gs, (_, digits, letter) => {
		const byte = digits ? String.fromCharCode(parseInt(digits, 16))
			: ESCAPES.get(letter);
		if (byte === undefined)
			throw new Error("A backslash must begin an escape, such as \\xff " +
				"or \\n. Write a backslash itself as \\\\.");
		return byte;
	});
