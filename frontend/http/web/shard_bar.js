// The line that names this node's shard, and links to the others' consoles.

import {get} from "./api.js";
import {at, make} from "./common.js";
import {shardLink} from "./forms.js";

/** @typedef {import("./api.js").Json} Json */

/** Returns true if the console shows only a part of a deployment's keys. */
export const isOneOfSeveralShards = () => !at("shards").hidden;

/** @type {(shard: Json) => Node} */
const describeShard = ({shard, origin}) => origin === null
	? make("span", "", String(shard)) : shardLink(origin, String(shard), "");

/** A failure hides the line. The views report it, or ask for a login. */
export async function showShards() {
	const map = await get("shards", {}, new AbortController().signal)
		.catch(() => ({shard: null, shards: []}));
	/** @type {Json[]} */
	const others = map.shards.filter(
		(/** @type {Json} */ {shard}) => shard !== map.shard);
	at("shards").hidden = others.length === 0;
	at("shards").replaceChildren(
		`This console shows only the keys of shard ${map.shard}. Other shards:`,
		...others.flatMap((shard) => [" ", describeShard(shard)]));
}
