// The lines that name this node's shard, and link to the others' consoles.

import {get, newestOnly} from "./api.js";
import {at, make} from "./common.js";
import {shardLink} from "./forms.js";

/** @typedef {import("./api.js").Json} Json */

/** Returns true if the console shows only a part of a deployment's keys. */
export const isOneOfSeveralShards = () => !at("shards").hidden;

/**
 * This node's shard, and the others, from the latest showShards().
 * @type {Promise<{own: number | null, others: Json[]}>}
 */
let shards = Promise.resolve({own: null, others: []});
const nextRead = newestOnly();

/** @type {(others: Json[], fragment: string) => (Node | string)[]} */
const linksTo = (others, fragment) => others.flatMap(({shard, origin}) =>
	[" ", origin === null ? make("span", "", String(shard))
		: shardLink(origin, String(shard), fragment)]);

/** A failure hides the line. The views report it, or ask for a login. */
export async function showShards() {
	const signal = nextRead();
	shards = get("shards", {}, signal)
		.catch(() => ({shard: null, shards: []}))
		.then((map) => ({own: map.shard, others: map.shards.filter(
			(/** @type {Json} */ {shard}) => shard !== map.shard)}));
	const {own, others} = await shards;
	if (signal.aborted)
		return;
	at("shards").hidden = others.length === 0;
	at("shards").replaceChildren(
		`This console shows only the keys of shard ${own}. Other shards:`,
		...linksTo(others, ""));
}

/**
 * A warning that a search misses the keys of other shards, if there are any.
 * @param {string} fragment of the search's URL
 */
export function searchScope(fragment) {
	const element = make("p", "warning scope");
	element.hidden = true;
	shards.then(({own, others}) => {
		element.hidden = others.length === 0;
		element.append(`This search covers only shard ${own}. Repeat it on ` +
			(others.length > 1 ? "shards" : "shard"),
		...linksTo(others, fragment), ".");
	});
	return element;
}
