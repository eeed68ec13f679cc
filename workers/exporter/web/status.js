// @ts-check
// Draws the status page from status.json, anew every two seconds.
/**
 * One moment: milliseconds since 1970, then the values that `names` names.
 * @typedef {(number | null)[]} Sample
 * @typedef {{interval_ms: number, samples: Sample[]}} Track
 * @typedef {"fine" | "coarse"} Span
 * @typedef {{names: string[], fine: Track, coarse: Track}} History
 * @typedef {{about: string, text: string, command: string,
 *     is_severe: boolean}} Advice
 * @typedef {{name: string, is_up: boolean, pid?: number, restarts?: number,
 *     started_ms?: number, cpu_ms?: number, memory_bytes?: number}} Worker
 * @typedef {{reads: number, writes: number, hits: number, misses: number,
 *     connections: number}} Load
 * @typedef {{database: number, phase: string, offset: number,
 *     failed: number}} Import
 * @typedef {{name: string, calls: number, ns: number}} Command
 * @typedef {{name: string, self: boolean, up: boolean, role: string,
 *     lag_ms: number, round_trip_us: number, data: string, health: string,
 *     space: string, version: string, status_addr?: string,
 *     load?: Load}} Member
 * @typedef {{name: string, address: string}} Stranger
 * @typedef {{role: string, node: string, leader: string, members: Member[],
 *     strangers: Stranger[]}} Cluster
 * @typedef {{name: string, up: boolean, is_leader: boolean,
 *     status_addr: string}} ShardNode
 * @typedef {{number: number, slots: number, ranges: [number, number][],
 *     nodes: ShardNode[], age_ms: number, problem?: string}} Shard
 * @typedef {{stage: string, slots: number, peer: number, keys: number,
 *     bytes: number}} Move
 * @typedef {{id: string, number: number, is_waiting: boolean,
 *     is_map_frozen: boolean, shards: Shard[], move?: Move}} Deployment
 * @typedef {{slots: {slot: number, keys: number, bytes: number}[],
 *     measured_ms: number}} LargestSlots
 * @typedef {{verified_s: number, memory_entries: number, memory_bytes: number,
 *     tables: number, table_bytes: number, debt_bytes: number}} Store
 * @typedef {{database: number, bytes?: number,
 *     limit_bytes: number, target_bytes: number, is_shared: boolean,
 *     is_full: boolean, policy: string, hits: number, misses: number,
 *     evicted_keys: number}} Database
 * @typedef {{database: number, keys: number, is_exact: boolean}} KeyCount
 * @typedef {{target: string, restorable_s: number, files_checked_s: number,
 *     problem: string}} Target
 * @typedef {{count: number, first: {name: string, db: number, state: string,
 *     documents: number, failures: number, disk_bytes: number, lag_ms: number,
 *     note?: string}[]}} Indexes
 * @typedef {{is_ready: boolean, node: string, version: string,
 *     commit: string, store_id: string, now_ms: number, advice: Advice[],
 *     workers: Worker[], store: Store, databases: Database[],
 *     commands: Command[], imports: Import[], key_counts: KeyCount[],
 *     http_addr?: string, largest_slots?: LargestSlots, indexes?: Indexes,
 *     backup: {last_s: number, archived_s?: number, bucket_checked_s?: number,
 *         targets: Target[]},
 *     is_in_cluster: boolean, cluster: Cluster | null,
 *     deployment: Deployment | null, history: History}} Status
 *
 * @typedef {{label: string, leader?: string, name: string,
 *     cluster?: boolean}} Line
 * @typedef {{title: string, lines: Line[], format: (value: number) => string,
 *     stacked?: boolean, wide?: boolean, empty?: string, command?: string,
 *     cluster?: boolean, scope?: string, top?: number}} Chart
 *     `scope` follows the title in a cluster; `top` fixes the scale
 */

import {at, bytes, count, duration, make, rate, renew, table}
	from "./common.js";

const POLL_MS = 2000;
const PATIENCE_MS = 5000;
/** @type {Record<Span, number>} */
const SPANS_MS = {fine: 300000, coarse: 3600000};
/** A new node's first moments fill the charts, too. */
const SHORTEST_MS = 60000;
const COMMANDS_WINDOW_MS = 30000;
const COMMANDS_MAX = 8;
const RANGES_MAX = 3;

/** @param {number} ratio */
const percent = (ratio) => Math.round(ratio * 100) + " %";

/** @param {{hits: number, misses: number}} lookups */
const hitRatio = ({hits, misses}) =>
	hits + misses === 0 ? "–" : percent(hits / (hits + misses));

/** @type {(http: string) => Line[]} */
const byProtocol = (direction) => [
	{label: "Redis", name: direction + "_resp"},
	{label: "HTTP", name: direction + "_http"},
	{label: "binary", name: direction + "_binary"},
	{label: "other nodes", name: direction + "_peers", cluster: true},
];

/** @type {(direction: string) => Line[]} */
const quantiles = (direction) => [
	{label: "median", name: direction + "_median_s"},
	{label: "99th percentile", name: direction + "_p99_s"},
];

/** @type {Chart[]} */
const charts = [
	{title: "Reads", lines: byProtocol("reads"), format: rate, wide: true,
		stacked: true, scope: "all nodes", empty: "No reads.",
		command: "kvctl get mykey"},
	{title: "Writes", lines: byProtocol("writes"), format: rate, wide: true,
		stacked: true, scope: "all nodes", empty: "No writes.",
		command: "kvctl put mykey myvalue"},
	{title: "Read latency", lines: quantiles("read"), format: duration,
		wide: true, scope: "this node", empty: "No reads on this node."},
	{title: "Write latency", lines: quantiles("write"), format: duration,
		wide: true, scope: "this node", empty: "No writes on this node."},
	{title: "Hit ratio", format: percent, top: 1, scope: "all nodes",
		lines: [{label: "reads that found their key", name: "hit_ratio"}]},
	{title: "Stored", format: bytes,
		lines: [{label: "keys and values", name: "stored_bytes"}]},
	{title: "Free disk space", format: bytes,
		lines: [{label: "data directory", name: "free_bytes"}]},
	{title: "Replication lag", format: duration, cluster: true,
		lines: [{label: "this node", name: "lag_s",
			leader: "slowest member"}]},
	{title: "Connections", format: count, cluster: false,
		lines: [{label: "open client connections", name: "connections"}]},
];

/** @type {Status | null} */
let status = null;
/** @type {Record<Span, Sample[]>} */
const samples = {fine: [], coarse: []};
/** @type {Span} */
let span = "fine";
/**
 * Where the pointer is in the charts, from 0 to 1.
 * @type {number | null}
 */
let cursor = null;
/**
 * CPU time of processes, as of the poll before.
 * @type {Map<string, number>}
 */
let usedMs = new Map();
let usedAtMs = 0;
let heardMs = Date.now();
/**
 * The counts of commands at the polls of the last COMMANDS_WINDOW_MS.
 * @type {{atMs: number, commands: Command[]}[]}
 */
const commandCounts = [];

/**
 * Where a scale ends that has to reach `value`.
 * @param {number} value
 */
function roundUp(value, isBytes = false) {
	const base = isBytes ? 1024 ** Math.floor(Math.log2(value) / 10) : 1;
	const power = 10 ** Math.floor(Math.log10(value / base));
	const step = [1, 1.5, 2, 3, 4, 5, 6, 8].find(
		(n) => n * power * base >= value) || 10;
	return isBytes && step * power === 1000 ? 1024 * base
		: step * power * base;
}

/**
 * An SVG path, 100 wide and high, that breaks where nothing is known.
 * @param {[number, number | null][]} points
 * @param {number} gap how far apart two of one line may be
 * @param {boolean} isArea down to the ground
 */
function trace(points, gap, isArea) {
	/** @type {string[][]} */
	const lines = [];
	let last = -Infinity;
	for (const [x, y] of points) {
		if (y === null)
			continue;
		if (x - last > gap)
			lines.push([]);
		lines[lines.length - 1].push(x.toFixed(2) + " " + y.toFixed(2));
		last = x;
	}
	// Without "h0" a line of one point would not be seen.
	return lines.map((line) => "M" + line.join("L") +
		(isArea ? "V100H" + parseFloat(line[0]) + "Z" : "h0")).join("");
}

/** @param {string} name @param {string} path */
function pathOf(name, path) {
	const element = document.createElementNS("http://www.w3.org/2000/svg",
		"path");
	element.setAttribute("class", name);
	element.setAttribute("d", path);
	return element;
}

/** @param {Status} now */
const leads = (now) =>
	now.cluster !== null && now.cluster.leader === now.cluster.node;

/**
 * The samples that a chart shows: their places from 0 to 100, and of each the
 * values of the chart's lines; stacked ones stand on those before them.
 * @param {Chart} chart
 * @param {Status} now
 */
function lay(chart, now) {
	const list = samples[span];
	const ageMs = now.now_ms - Number(list.length > 0 ? list[0][0] : 0);
	const lengthMs = Math.min(SPANS_MS[span], Math.max(ageMs, SHORTEST_MS));
	const startMs = now.now_ms - lengthMs;
	const columns = chart.lines.map(
		(line) => now.history.names.indexOf(line.name) + 1);
	const shown = list.filter((sample) => Number(sample[0]) >= startMs);
	const heights = shown.map((sample) => {
		let sum = 0;
		return columns.map((column) => {
			const value = sample[column];
			sum += value || 0;
			return chart.stacked ? sum : value;
		});
	});
	return {
		intervalMs: now.history[span].interval_ms,
		lengthMs,
		heights,
		most: Math.max(0, ...heights.flat().map(Number)),
		values: shown.map((sample) => columns.map((column) => sample[column])),
		times: shown.map((sample) => Number(sample[0])),
		places: shown.map(
			(sample) => (Number(sample[0]) - startMs) / lengthMs * 100),
	};
}

/**
 * @param {Chart} chart
 * @param {ReturnType<typeof lay>} view
 * @param {number} top what the upper edge stands for
 */
function drawLines(chart, view, top) {
	const svg = document.createElementNS("http://www.w3.org/2000/svg", "svg");
	svg.setAttribute("viewBox", "0 0 100 100");
	svg.setAttribute("preserveAspectRatio", "none");
	svg.setAttribute("aria-hidden", "true");
	// Of two samples that are farther apart one is missing.
	const gap = view.intervalMs * 2.5 / view.lengthMs * 100;
	/** @type {Element[]} */
	const lines = [];
	chart.lines.forEach((_, i) => {
		/** @type {[number, number | null][]} */
		const points = view.places.map((x, k) => {
			const height = view.heights[k][i];
			return [x, height === null ? null : 100 - height / top * 100];
		});
		const tone = chart.lines.length > 1 ? " tone" + i : "";
		if (chart.stacked || chart.lines.length === 1)
			svg.prepend(pathOf("area" + tone, trace(points, gap, true)));
		lines.unshift(pathOf("line" + tone, trace(points, gap, false)));
	});
	// The line of an idle protocol must not hide the one that it is stacked on.
	svg.append(...lines);
	return svg;
}

/** @param {Chart} chart @param {Status} now */
function draw(chart, now) {
	const view = lay(chart, now);
	const isEmpty = chart.empty !== undefined && view.most === 0;
	const isNew = now.store.memory_entries + now.store.tables === 0;
	const top = chart.top ??
		(view.most > 0 ? roundUp(view.most, chart.format === bytes) : 1);
	const svg = drawLines(isEmpty ? {...chart, lines: []} : chart, view, top);

	let which = view.places.length - 1;
	let moment = "now";
	if (cursor !== null && which >= 0) {
		const x = cursor * 100;
		which = view.places.reduce((best, place, k) =>
			Math.abs(place - x) < Math.abs(view.places[best] - x) ? k : best,
			0);
		moment = new Date(view.times[which]).toLocaleTimeString();
		svg.append(pathOf("cursor", "M" + view.places[which] + " 0V100"));
	}
	/** @param {number | null | undefined} value */
	const tell = (value) => typeof value === "number"
		? chart.format(value) : "–";
	const values = view.values[which] || [];
	const total = chart.stacked ? view.heights[which]?.at(-1) : values[0];

	const plot = make("div", "plot", svg,
		make("span", "time", duration(view.lengthMs / 1000) + " ago"),
		make("span", "time", moment));
	if (view.most > 0)
		plot.append(make("span", "top", chart.format(top)));
	else if (chart.empty)
		plot.append(make("p", "empty", chart.empty,
			...(isNew && chart.command
				? [" Try ", make("code", "", chart.command)] : [])));
	const key = make("ul", "key", ...chart.lines.map((line, i) =>
		chart.lines.length === 1
			? make("li", "", leads(now) && line.leader || line.label)
			: make("li", "", make("i", "tone" + i), line.label + " ",
				make("b", "", tell(values[i])))));
	return make("figure", chart.wide ? "wide" : "",
		make("figcaption", "", make("span", "", chart.title +
			(now.is_in_cluster && chart.scope ? ", " + chart.scope : "")),
			make("b", "", tell(total))), plot, key);
}

function drawCharts() {
	const now = status;
	if (now === null)
		return;
	/** @param {Chart | Line} part */
	const applies = (part) => part.cluster === undefined ||
		part.cluster === now.is_in_cluster;
	renew(at("charts"), charts.filter(applies).map(
		(chart) => draw({...chart, lines: chart.lines.filter(applies)}, now)));
}

/**
 * A class, and words.
 * @param {Member} member
 * @param {string} leader
 * @returns {[string, string]}
 */
function stateOf(member, leader) {
	const role = member.name === leader ? "leader"
		: member.role === "voter" ? "follower" : member.role;
	if (!member.up)
		return ["bad", "unreachable"];
	if (member.health === "healing")
		return ["warn", role + ", repairing its data"];
	if (member.data === "wrong" || member.health !== "sound")
		return ["warn", role + ", data damaged"];
	if (member.space === "soft" || member.space === "hard")
		return ["warn", role + ", low disk space"];
	return ["good", role];
}

/**
 * Returns a link, or the text alone if this browser cannot reach the address.
 * @param {string} text
 * @param {string} address
 * @param {string} path
 */
function linkTo(text, address, path) {
	const loopback = /^(localhost|127\.[\d.]+|\[::1\])(:|$)/;
	if (!/^([\w.-]+|\[[\da-f:.]+\]):\d+$/i.test(address) ||
		(loopback.test(address) && !loopback.test(location.host)))
		return text;
	const link = make("a", "", text);
	link.setAttribute("href", "//" + address + path);
	return link;
}

/** @param {Pick<Member, "name" | "self" | "up" | "status_addr">} member */
function nameOf({name, self, up, status_addr: address = ""}) {
	if (self)
		return make("b", "", name);
	return up ? linkTo(name, address, "/") : name;
}

/** @param {Status} now */
function describeConsole({http_addr: configured}) {
	if (configured === undefined)
		return [];
	const address = configured.replace(/^(|0\.0\.0\.0|\[::\]):(?=\d+$)/,
		location.hostname + ":");
	return [make("p", "note", "To browse and edit keys, open the console: ",
		linkTo(address + "/-/", address, "/-/"))];
}

/** @param {Load | undefined} load */
const describeLoad = (load) => load === undefined ? ["–", "–", "–", "–"]
	: [rate(load.reads), rate(load.writes), hitRatio(load),
		count(load.connections)];

/** @param {Member[]} members */
function totalLoad(members) {
	/** @param {keyof Load} name */
	const sum = (name) => members.reduce((total, member) =>
		total + (member.up && member.load ? member.load[name] : 0), 0);
	return {reads: sum("reads"), writes: sum("writes"), hits: sum("hits"),
		misses: sum("misses"), connections: sum("connections")};
}

/** @param {Status} now @returns {Element[]} */
function describeMembers(now) {
	const cluster = now.cluster;
	if (cluster === null)
		return [make("p", "note", "Unknown: this node's replicator has not ",
			"reported the members recently.")];
	if (cluster.members.length === 0)
		return [make("p", "note", "This node is not in a cluster yet: ",
			make("code", "", "kvctl cluster status"))];
	const isLeader = leads(now);
	const rows = cluster.members.map((member) => {
		const [tone, words] = stateOf(member, cluster.leader);
		const behind = member.lag_ms > 0 ? duration(member.lag_ms / 1000)
			: "none";
		return [nameOf(member), make("span", "state " + tone, words),
			...describeLoad(member.up ? member.load : undefined),
			...(isLeader ? [member.self ? "" : behind] : []),
			member.self || !member.up ? ""
				: duration(member.round_trip_us / 1e6)];
	});
	const heads = ["Node", "Role", "Reads", "Writes", "Hits", "Clients",
		...(isLeader ? ["Lag"] : []), "Round trip"];
	const up = cluster.members.filter((member) => member.up);
	const total = ["Total", `${up.length} of ${rows.length} up`,
		...describeLoad(totalLoad(up)), ...(isLeader ? [""] : []), ""];
	const note = cluster.leader === "" ? "There is no leader." : isLeader ? ""
		: "Only the leader reports the lag of other members.";
	return [table(heads, [...rows, total]),
		...(up.every((member) => member.load) ? [] : [make("p", "note",
			"The totals omit nodes that have just started.")]),
		...cluster.strangers.map((stranger) => make("p", "note",
			stranger.name + " is waiting to join: ",
			make("code", "", "kvctl cluster add " + stranger.name))),
		...(note ? [make("p", "note", note)] : [])];
}

/** @param {Shard} shard */
function describeSlots({ranges, slots}) {
	const shown = ranges.slice(0, RANGES_MAX).map(
		([first, last]) => first === last ? String(first) : first + "–" + last);
	if (ranges.length > RANGES_MAX)
		shown.push("…");
	return slots === 0 ? "none" : `${shown.join(", ")} (${slots})`;
}

/**
 * Returns a class and a description.
 * @param {Shard} shard
 * @param {Deployment} deployment
 * @returns {[string, string]}
 */
function shardState(shard, deployment) {
	const upCount = shard.nodes.filter((node) => node.up).length;
	if (shard.number === deployment.number)
		return deployment.is_waiting ? ["bad", "this shard, waiting to rejoin"]
			: ["good", "this shard"];
	if (deployment.is_map_frozen)
		return ["warn", "unknown"];
	if (shard.problem !== undefined)
		return ["bad", shard.problem.replaceAll("_", " ")];
	return [upCount < shard.nodes.length ? "warn" : "good",
		`${upCount} of ${shard.nodes.length} up`];
}

/** @param {Move} move */
function describeMove(move) {
	const {stage, slots, peer, keys} = move;
	switch (stage) {
	case "exporting":
		return `This shard is copying ${slots} slots to shard ${peer}. `;
	case "released":
		return `This shard is handing ${slots} slots over to shard ${peer}. `;
	case "cancelled":
		return `The move to shard ${peer} was cancelled, which that shard ` +
			"has not confirmed yet. ";
	case "importing":
		return `This shard is receiving ${slots} slots from shard ${peer}: ` +
			`${count(keys)} keys and ${bytes(move.bytes)} so far. `;
	default:
		return `This shard is deleting its copy of ${slots} slots: ` +
			`${count(keys)} keys so far. `;
	}
}

/** @param {Status} now */
function describeLargestSlots(now) {
	if (now.largest_slots === undefined)
		return [];
	const {slots, measured_ms: measuredMs} = now.largest_slots;
	const age = duration(Math.max(now.now_ms - measuredMs, 0) / 1000);
	const sizes = slots.map((each) => `${each.slot} (${bytes(each.bytes)}, ` +
		`${count(each.keys)} ${each.keys === 1 ? "key" : "keys"})`);
	return [make("p", "note",
		`This shard's largest slots, ${age} ago: ${sizes.join(", ")}.`)];
}

/** @param {Deployment} deployment @param {Status} now */
function describeShards(deployment, now) {
	const rows = deployment.shards.map((shard) => {
		const [tone, words] = shardState(shard, deployment);
		const isOwn = shard.number === deployment.number;
		const leader = shard.nodes.find((node) => node.is_leader);
		const ownLeader = now.is_in_cluster ? now.cluster?.leader : now.node;
		return ["Shard " + shard.number, make("span", "state " + tone, words),
			describeSlots(shard),
			(isOwn ? ownLeader : leader && nameOf({...leader, self: false})) ||
				"–",
			deployment.is_map_frozen && !isOwn ? "–"
				: shard.problem === undefined ? "now"
				: duration(shard.age_ms / 1000) + " ago"];
	});
	return [table(["Shard", "State", "Slots", "Leader", "Last read"], rows),
		...(deployment.move ? [make("p", "note", describeMove(deployment.move),
			"See ", make("code", "", "kvctl shard status"), ".")] : []),
		...describeLargestSlots(now),
		make("p", "note", "The rest of this page shows only shard " +
			deployment.number + ".")];
}

/** @param {Database} database */
function describeLimit(database) {
	if (database.limit_bytes === 0)
		return "none";
	const isConfined = database.target_bytes < database.limit_bytes;
	const words = [bytes(database.limit_bytes) +
		(database.is_shared ? " shared" : ""), database.policy];
	if (database.is_full)
		words.push("full");
	else if (isConfined)
		words.push("the disk has room for " + bytes(database.target_bytes));
	return make("span", "state " +
		(database.is_full ? "bad" : isConfined ? "warn" : "good"),
		words.join(", "));
}

/**
 * @param {Status} now
 * @param {number} number the database
 */
function describeKeys(now, number) {
	const found = now.key_counts.find(({database}) => database === number);
	if (found === undefined || found.is_exact)
		return count(found?.keys ?? 0);
	// After many deletions, the samples can miss all remaining keys.
	return found.keys === 0 ? "unknown" : "about " + count(found.keys);
}

/** @param {Status} now */
function describeDatabases(now) {
	const numbers = new Set([...now.databases, ...now.key_counts]
		.map(({database}) => database));
	if (numbers.size === 0)
		return [make("p", "note", "There are no keys.")];
	const rows = [...numbers].sort((a, b) => a - b).map((number) => {
		const database = now.databases.find((each) => each.database === number);
		const keys = describeKeys(now, number);
		return database === undefined
			? [String(number), "none", "–", keys, "–", "0"]
			: [String(number), describeLimit(database),
				database.bytes === undefined ? "–" : bytes(database.bytes),
				keys, hitRatio(database), count(database.evicted_keys)];
	});
	return [table(["DB", "Limit", "Size", "Keys", "Hits", "Evicted"], rows),
		make("p", "note", "Hits are those of this node since its start. ",
			"The size of a database without a limit is updated occasionally.")];
}

/** @param {Indexes} indexes */
function describeIndexes({count: total, first}) {
	const rows = first.map((index) => [index.name,
		make("span", index.state === "ready" && index.failures === 0
			? "state good" : "state warn",
		index.state + (index.note ? ": " + index.note : "")), String(index.db),
		count(index.documents), count(index.failures), bytes(index.disk_bytes),
		duration(index.lag_ms / 1000)]);
	return [table(["Index", "State", "DB", "Documents", "Failures", "On disk",
		"Lag"], rows), make("p", "note", total > first.length
		? `kvctl index list shows all ${total}.` : "")];
}

/** @param {Status} now */
function describeImports(now) {
	return table(["DB", "State", "Progress"], now.imports.map(
		({database, phase, offset, failed}) => [String(database),
			failed > 0 ? make("span", "state bad",
				"stopped, failed commands: " + count(failed))
				: make("span", "state good", phase === "copying"
					? "copying the snapshot" : "applying changes"),
			phase === "copying" ? describeKeys(now, database) + " keys stored"
				: "at offset " + bytes(offset)]));
}

/** @param {Status} now */
function describeCommands(now) {
	commandCounts.push({atMs: now.now_ms, commands: now.commands});
	while (commandCounts[0].atMs < now.now_ms - COMMANDS_WINDOW_MS ||
		commandCounts[0].atMs > now.now_ms)
		commandCounts.shift();
	const [{atMs, commands}] = commandCounts;
	const seconds = (now.now_ms - atMs) / 1000;
	const busiest = now.commands.map(({name, calls, ns}) => {
		const before = commands.find((command) => command.name === name);
		return {name, calls: calls - (before?.calls ?? 0),
			ns: ns - (before?.ns ?? 0)};
	}).filter(({calls}) => calls > 0).sort((a, b) => b.calls - a.calls);
	if (busiest.length === 0)
		return make("p", "note", seconds === 0 ? "Measuring…"
			: "No Redis command on this node in the last " +
				duration(seconds) + ".");
	return table(["On this node, last " + duration(seconds),
		"Calls", "Average"],
		busiest.slice(0, COMMANDS_MAX).map(({name, calls, ns}) =>
			[name.replace("|", " ").toUpperCase(), rate(calls / seconds),
				duration(ns / calls / 1e9)]));
}

/** @param {Status} now */
function describeWorkers(now) {
	const passedMs = now.now_ms - usedAtMs;
	const rows = now.workers.map((worker) => {
		const key = worker.name + " " + worker.pid;
		const before = usedMs.get(key);
		return [
			make("span", "state " + (worker.is_up ? "good" : "bad"),
				worker.name),
			!worker.is_up ? "down" : worker.started_ms
				? duration(Math.max(0, now.now_ms - worker.started_ms) / 1000)
				: "",
			worker.restarts === undefined ? "" : String(worker.restarts),
			worker.cpu_ms === undefined || before === undefined ? "–"
				: Math.round((worker.cpu_ms - before) / passedMs * 100) + " %",
			worker.memory_bytes === undefined ? "–"
				: bytes(worker.memory_bytes),
		];
	});
	usedMs = new Map(now.workers.map((worker) =>
		[worker.name + " " + worker.pid, worker.cpu_ms || 0]));
	usedAtMs = now.now_ms;
	return table(["Process", "Uptime", "Restarts", "CPU", "Memory"], rows);
}

/** @param {Status} now */
function describeStore(now) {
	const store = now.store;
	/** @param {number} number @param {number} size */
	const amount = (number, size) => number === 0 ? "none"
		: count(number) + " (" + bytes(size) + ")";
	/** @type {[string, string][]} */
	const facts = [
		["Tables on disk", amount(store.tables, store.table_bytes)],
		["Memtables", bytes(store.memory_bytes)],
		["Compaction backlog", store.debt_bytes === 0 ? "none"
			: bytes(store.debt_bytes)],
		["Tables last verified", store.verified_s === 0 ? "not yet"
			: duration(now.now_ms / 1000 - store.verified_s) + " ago"],
	];
	return facts.flatMap(([name, value]) =>
		[make("dt", "", name), make("dd", "", value)]);
}

/**
 * @param {Target} target
 * @param {number} nowS
 */
function describeTarget(target, nowS) {
	/** @param {number} timeS */
	const age = (timeS) => duration(Math.max(1, nowS - timeS)) + " ago";
	const claim = target.restorable_s === 0 ? ""
		: ` Restores up to ${age(target.restorable_s)}, ` +
			`checked ${age(target.files_checked_s)}.`;
	return make("p", "", make("code", "", target.target), claim,
		make("b", "", target.problem && ` Problem: ${target.problem}.`));
}

/** @param {Status} now */
function describeBackup(now) {
	const {last_s: lastS, archived_s: archivedS} = now.backup;
	const checkedS = now.backup.bucket_checked_s;
	const nowS = now.now_ms / 1000;
	const check = checkedS === undefined ? ""
		: checkedS === 0 ? " Its bucket has not been checked."
		: " Its bucket was checked " +
			duration(Math.max(1, nowS - checkedS)) + " ago.";
	const lines = [lastS === 0
		? make("p", "note", "No backup yet. ",
			make("code", "", "kvctl backup create DIR"), " creates one.")
		: make("p", "", "The last successful backup was made " +
			duration(nowS - lastS) + " ago.")];
	lines.push(...now.backup.targets.map((each) => describeTarget(each, nowS)));
	lines.push(archivedS === undefined
		? make("p", "note", "Set ", make("code", "", "backup.archive"),
			" to archive every write, for point-in-time recovery.")
		: make("p", "", "The archive has every write up to " +
			duration(Math.max(1, nowS - archivedS)) + " ago." + check));
	return lines;
}

/** @param {Advice} advice */
const describeAdvice = (advice) => make("li", advice.is_severe ? "severe" : "",
	make("span", "", make("b", "", advice.about), ": " + advice.text),
	make("code", "", advice.command));

/**
 * Changes only what differs: it is read aloud.
 * @param {string} text
 * @param {string} tone
 */
function tellVerdict(text, tone) {
	const verdict = at("verdict");
	if (verdict.textContent !== text)
		verdict.textContent = text;
	verdict.className = tone;
	document.title = (tone === "good" ? "" : "! ") +
		at("node").textContent + " – kvstore";
}

/** @param {Status} now */
function show(now) {
	status = now;
	at("node").textContent = now.node;
	at("product").textContent = now.cluster !== null && now.cluster.leader
		? "kvstore cluster, led by " + now.cluster.leader
		: now.is_in_cluster || now.deployment ? "kvstore"
		: "kvstore, standalone";
	if (now.deployment)
		at("product").append(", shard " + now.deployment.number);
	at("release").textContent = "Version " + now.version + " (commit " +
		now.commit + "), store " + now.store_id +
		(now.deployment ? ", deployment " + now.deployment.id : "");
	if (!now.is_ready)
		tellVerdict("Not ready", "bad");
	else if (now.advice.length > 0)
		tellVerdict("Needs attention", "warn");
	else
		tellVerdict("Healthy", "good");
	renew(at("advice"), now.advice.map(describeAdvice));
	renew(at("databases"),
		[...describeDatabases(now), ...describeConsole(now)]);
	at("deployment").hidden = !now.deployment;
	renew(at("shards"),
		now.deployment ? describeShards(now.deployment, now) : []);
	at("cluster").hidden = !now.is_in_cluster;
	renew(at("members"), describeMembers(now));
	at("search").hidden = !now.indexes?.count;
	renew(at("indexes"), now.indexes ? describeIndexes(now.indexes) : []);
	at("importing").hidden = now.imports.length === 0;
	renew(at("imports"), [describeImports(now)]);
	renew(at("commands"), [describeCommands(now)]);
	renew(at("workers"), [describeWorkers(now)]);
	renew(at("store"), describeStore(now));
	renew(at("backup"), describeBackup(now));
	drawCharts();
	at("contact").textContent = "Live";
	at("contact").className = "good";
	document.body.className = "";
	at("main").hidden = false;
}

/** What is shown stays, as what was. */
function showSilence() {
	const silence = Math.round((Date.now() - heardMs) / 1000);
	tellVerdict("Not responding", "bad");
	renew(at("advice"), [describeAdvice({about: "Stale data", is_severe: true,
		text: "this page shows the node's last response. It resumes " +
			"automatically when the node responds again.",
		command: "systemctl status kvstore"})]);
	at("contact").textContent = "No response for " + duration(silence);
	at("contact").className = "bad";
	document.body.className = "away";
}

/**
 * Adds what is new to what is known.
 * @param {History} history
 */
function remember(history) {
	for (const name of /** @type {Span[]} */ (["fine", "coarse"])) {
		samples[name] = samples[name].concat(history[name].samples)
			.slice(-SPANS_MS[name] / history[name].interval_ms - 1);
	}
}

/**
 * Null where the node does not answer.
 * @param {number} afterMs of the newest sample that is known
 * @returns {Promise<Status | null>}
 */
async function ask(afterMs) {
	const stop = new AbortController();
	const timer = setTimeout(() => stop.abort(), PATIENCE_MS);
	try {
		const answer = await fetch("status.json?after=" + afterMs,
			{signal: stop.signal});
		return answer.ok ? await answer.json() : null;
	} catch {
		return null;
	} finally {
		clearTimeout(timer);
	}
}

async function poll() {
	const newestMs = Number(samples.fine.at(-1)?.[0] || 0);
	const now = await ask(newestMs);
	if (now === null) {
		showSilence();
		return;
	}
	// Another build may have another page.
	if (status !== null &&
		(status.version !== now.version || status.commit !== now.commit))
		location.reload();
	// Its clock was set back: what is known is of its future.
	if (newestMs > now.now_ms)
		samples.fine = samples.coarse = [];
	remember(now.history);
	heardMs = Date.now();
	show(now);
}

async function run() {
	for (;;) {
		if (!document.hidden)
			await poll();
		await new Promise((resolve) => setTimeout(resolve, POLL_MS));
	}
}

at("spans").addEventListener("change", (event) => {
	span = /** @type {Span} */ (
		/** @type {HTMLInputElement} */ (event.target).value);
	drawCharts();
});
at("charts").addEventListener("pointermove", (event) => {
	const plot = /** @type {Element} */ (event.target).closest(".plot");
	const box = plot && plot.getBoundingClientRect();
	cursor = box && (event.clientX - box.left) / box.width;
	drawCharts();
});
at("charts").addEventListener("pointerleave", () => {
	cursor = null;
	drawCharts();
});
run();
