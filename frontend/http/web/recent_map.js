// A map that forgets its oldest entries, for state that outlives a view.

const ENTRIES_MAX = 200;

/**
 * @template Value
 * @extends {Map<string, Value>}
 */
export class RecentMap extends Map {
	/**
	 * @override
	 * @param {string} key
	 * @param {Value} value
	 */
	set(key, value) {
		// A map iterates in the order of insertion.
		this.delete(key);
		if (this.size === ENTRIES_MAX)
			this.delete(this.keys().next().value);
		return super.set(key, value);
	}
}
