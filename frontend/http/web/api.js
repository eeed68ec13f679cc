// The console's client of the HTTP API. Keys are never part of a path, because
// a browser would rewrite keys such as "..".

import {fromText, toUrl} from "./bytes.js";

/**
 * @typedef {import("./bytes.js").Bytes} Bytes
 * @typedef {Record<string, any>} Json
 * @typedef {Record<string, Bytes | number | boolean | undefined>} Query
 * @typedef {{name: Bytes, type: string, ttl?: number}} Listed
 *     a key, or a group of keys if the type is "prefix"
 */

const PAGE_KEYS = 100;
const RETRY_MS = 1000;
const SEPARATOR = ":";

export class ApiError extends Error {
	/**
	 * @param {number} status 0 if there was no response
	 * @param {string} message
	 * @param {string} [origin] of the other shard that has the key
	 */
	constructor(status, message, origin) {
		super(message);
		this.status = status;
		this.origin = origin;
	}
}

/**
 * Returns true if a write was refused because its target had changed.
 * @param {unknown} error
 */
export const isConflict = (error) =>
	error instanceof ApiError && error.status === 412;

/**
 * Like isConflict(), but also true if the target is gone, or is in the way.
 * @param {unknown} error
 */
export const isRefusal = (error) =>
	error instanceof ApiError && [404, 409, 412].includes(error.status);

/**
 * Only this page knows the secret. The browser does not store it, and so cannot
 * add it to the requests of other sites.
 * @type {Record<string, string>}
 */
let credentials = {};

/** Dispatches the events "401" and "403" for responses with that status. */
export const denials = new EventTarget();

/** @param {Response} response */
async function errorOf(response) {
	const problem = await response.json().catch(() => ({}));
	if (problem.origin !== undefined)
		return new ApiError(response.status, "This data is on shard " +
			problem.shard + ", which has its own console.", problem.origin);
	const detail = problem.detail || "the server responded with status " +
		response.status;
	return new ApiError(response.status, detail[0].toUpperCase() +
		detail.slice(1) + ".");
}

/**
 * Sends a request, and throws unless it succeeds.
 * @param {string} path relative to /-/
 * @param {RequestInit} options
 */
async function request(path, options) {
	const sent = credentials;
	const headers = {...sent, ...options.headers,
		Accept: "application/json; login=form; redirect=none; touch=none"};
	const response = await fetch(path, {...options, headers}).catch(() => {
		throw new ApiError(0, "The node did not respond.");
	});
	if (response.ok)
		return response;
	// A denial that was sent before the latest login says nothing about it.
	if (sent === credentials)
		denials.dispatchEvent(new Event(String(response.status)));
	throw await errorOf(response);
}

/**
 * Sends a write, whose outcome is unknown if the response is lost.
 * @param {string} path
 * @param {RequestInit} options
 * @returns {Promise<Json>}
 */
async function requestWrite(path, options) {
	try {
		return await (await request(path, options)).json();
	} catch (error) {
		if (error instanceof ApiError && error.status !== 0)
			throw error;
		throw new ApiError(0, "The node did not respond. The write may or " +
			"may not have been applied.");
	}
}

/**
 * For reads of which only the newest counts. Each call of the result aborts the
 * signal that it returned before.
 * @param {AbortSignal} [parent] aborts all of them
 */
export function newestOnly(parent) {
	let requests = new AbortController();
	parent?.addEventListener("abort", () => requests.abort());
	return () => {
		requests.abort();
		if (!parent?.aborted)
			requests = new AbortController();
		return requests.signal;
	};
}

export function logOut() {
	credentials = {};
}

/**
 * Throws, and changes nothing, if the node does not accept the secret.
 * @param {string} name empty if the secret is a token
 * @param {string} secret
 * @param {AbortSignal} signal
 */
export async function logIn(name, secret, signal) {
	const headers = {Authorization: name === "" ? "Bearer " + fromText(secret)
		: "Basic " + btoa(fromText(name + ":" + secret))};
	await request("shards", {headers, signal});
	credentials = headers;
}

/**
 * Returns a member that the API sends as text, or else in base64.
 * @param {Json} json
 * @param {string} name
 * @returns {Bytes}
 */
export const bytesOf = (json, name) => name in json ? fromText(json[name])
	: atob(json[name + "_b64"] ?? "");

/** @type {(path: string, db: number, prefix: Bytes) => string} */
export const withPrefix = (path, db, prefix) =>
	`${path}?db=${db}&local=true&prefix=${toUrl(prefix)}`;

/**
 * Reads a route that returns JSON. Undefined parameters are left out.
 * @param {string} route
 * @param {Query} query
 * @param {AbortSignal} [signal]
 * @returns {Promise<Json>}
 */
export async function get(route, query, signal) {
	const pairs = Object.entries(query).flatMap(([name, value]) =>
		value === undefined ? [] : [name + "=" + toUrl(String(value))]);
	return (await request(route + "?" + pairs.join("&"), {signal})).json();
}

/**
 * Lists keys in order. If `isGrouped`, the keys that have a colon after the
 * prefix are listed as groups, and the rest of a large group is skipped.
 * @param {number} db
 * @param {Bytes} prefix
 * @param {boolean} isGrouped
 * @param {AbortSignal} signal
 * @returns {AsyncGenerator<Listed, void>}
 */
export async function* listKeys(db, prefix, isGrouped, signal) {
	let after = "";
	let group = "";
	for (;;) {
		const page = await get("keys",
			{db, prefix, local: true, limit: PAGE_KEYS, start_after: after},
			signal);
		for (const entry of page.keys) {
			after = bytesOf(entry, "key");
			const end =
				isGrouped ? after.indexOf(SEPARATOR, prefix.length) : -1;
			const previous = group;
			group = after.slice(0, end + 1);
			if (group === "")
				yield {name: after, type: entry.type ?? "string",
					ttl: entry.ttl};
			else if (group !== previous)
				yield {name: group, type: "prefix"};
		}
		if (page.next === null)
			return;
		const groupEnd = group + "\xff".repeat(8);
		if (group !== "" && groupEnd > after)
			after = groupEnd;
	}
}

/**
 * Returns the JSON text of the response, for parseEntry() of values.js.
 * @param {number} db
 * @param {Bytes} key
 * @param {AbortSignal} [signal]
 */
export async function read(db, key, signal) {
	const body = JSON.stringify({get: [{key_b64: btoa(key)}]});
	return (await request("batch?db=" + db, {method: "POST", body, signal}))
		.text();
}

/** @type {(value: any) => any} */
const decodeResult = (value) => Array.isArray(value) ? value.map(decodeResult)
	: typeof value === "string" ? atob(value) : value;

/**
 * Runs a Redis command that reads, and returns its result with Bytes.
 * @param {number} db
 * @param {(Bytes | number)[]} words
 * @param {AbortSignal} [signal]
 * @returns {Promise<any>}
 */
export async function runCommand(db, words, signal) {
	const body =
		JSON.stringify(words.map((word) => ({b64: btoa(String(word))})));
	const response = await request("command?db=" + db, {method: "POST", body,
		signal, headers: {"Upstash-Encoding": "base64"}});
	return decodeResult((await response.json()).result);
}

/**
 * The member "json" of an operation is the valid text of a document.
 * @type {(key: Bytes, operation: Json) => Bytes}
 */
const encodeOperation = (key, {json, ...rest}) =>
	fromText(JSON.stringify({...rest, key_b64: btoa(key)})).slice(0, -1) +
		(json === undefined ? "" : ',"json":' + json) + "}";

/**
 * Applies the operations of a batch to one key, atomically.
 * @param {number} db
 * @param {Bytes} key
 * @param {Json[]} operations
 * @param {string} conflict what it means if their condition fails
 */
export function write(db, key, operations,
	conflict = "another client has written this key") {
	const body = Uint8Array.from(`{"write":[${operations.map(
		(operation) => encodeOperation(key, operation))}]}`,
	(byte) => byte.charCodeAt(0));
	return requestWrite("batch?db=" + db, {method: "POST", body})
		.catch((error) => {
			if (isConflict(error))
				error.message = `Nothing was written: ${conflict}.`;
			throw error;
		});
}

/**
 * Sends a request to /-/edit.
 * @type {(db: number, key: Bytes, edit: Json) => Promise<Json>}
 */
export const editElement = (db, key, edit) => requestWrite("edit?db=" + db,
	{method: "POST", body: JSON.stringify({...edit, key_b64: btoa(key)})})
	.catch((error) => {
		if (isRefusal(error))
			error.message += " Nothing was written.";
		throw error;
	});

/** @type {(db: number, prefix: Bytes) => Promise<number>} */
export const countPrefix = async (db, prefix) => (await (await request(
	withPrefix("keys", db, prefix) + "&dry_run=true", {method: "DELETE"}))
	.json()).would_delete;

/** @type {(db: number, prefix: Bytes) => Promise<number>} */
export const deletePrefix = async (db, prefix) => (await requestWrite(
	withPrefix("keys", db, prefix), {method: "DELETE"})).deleted;

/**
 * @param {Response} response
 * @param {(line: string) => void} onLine
 */
async function readLines(response, onLine) {
	const reader = /** @type {ReadableStream} */ (response.body)
		.pipeThrough(new TextDecoderStream()).getReader();
	let rest = "";
	for (;;) {
		const {value, done} = await reader.read();
		if (done)
			return;
		const lines = (rest + value).split(/\r?\n/);
		rest = lines.pop() ?? "";
		lines.forEach((line) => onLine(line));
	}
}

/**
 * Reads an endless response, and reconnects until the signal aborts. Throws if
 * the node refuses the request for a reason that a retry does not change.
 * @param {() => string} path called for each attempt
 * @param {AbortSignal} signal
 * @param {(line: string) => void} onLine
 * @param {(isConnected: boolean, reason?: string) => void} onState
 */
export async function follow(path, signal, onLine, onState) {
	while (!signal.aborted) {
		let reason;
		try {
			const response = await request(path(), {signal});
			onState(true);
			await readLines(response, onLine);
		} catch (error) {
			if (error instanceof ApiError) {
				if ([400, 401, 403, 421].includes(error.status))
					throw error;
				reason = error.message;
			}
		}
		onState(false, reason);
		await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
	}
}
