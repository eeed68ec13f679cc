// Keeps the keyboard's focus nearby when a redraw removes or hides the control
// that has it. The focus goes to the control that has taken its place. If there
// is none, it is parked on the closest container, so that Tab continues there.

/** @typedef {{element: HTMLElement, index: number}} Step */

/** @type {HTMLElement | null} */
let parking = null;

/** Returns true if the focus waits for a view to put it somewhere better. */
export const isFocusParked = () => document.activeElement === parking;

/**
 * Returns the steps from the root down to an element, or none if it is outside.
 * @param {HTMLElement} root
 * @param {HTMLElement} element
 * @returns {Step[]}
 */
function pathTo(root, element) {
	const parent = element.parentElement;
	return parent === null || !root.contains(parent) ? []
		: [...pathTo(root, parent),
			{element, index: [...parent.children].indexOf(element)}];
}

/**
 * Follows a path for as long as visible elements of the same kind are on it.
 * @param {HTMLElement} root
 * @param {Step[]} path
 */
function followPath(root, path) {
	let reached = root;
	for (const {element, index} of path) {
		const next = element.parentElement === reached ? element
			: reached.children[index] ?? reached.lastElementChild;
		if (!(next instanceof HTMLElement) ||
			next.tagName !== element.tagName ||
			next.className !== element.className ||
			next.getClientRects().length === 0)
			break;
		reached = next;
	}
	return reached;
}

/** @param {HTMLElement} root contains everything that is redrawn */
export function keepFocusIn(root) {
	/** @type {Step[]} to the control that was used last, outside of dialogs */
	let path = [];
	/** @param {Event} event */
	function remember({target}) {
		const control = /** @type {Element} */ (target)
			.closest("a, button, input, select, [tabindex]");
		if (control instanceof HTMLElement && !control.closest("dialog"))
			path = pathTo(root, control);
	}
	function restore() {
		const control = path.at(-1)?.element;
		if (control === undefined || document.querySelector("dialog[open]") ||
			(control.isConnected && !control.hidden))
			return;
		const successor = followPath(root, path);
		if (successor.tabIndex < 0) {
			successor.tabIndex = -1;
			parking = successor;
		}
		path = pathTo(root, successor);
		successor.focus({preventScroll: true});
	}
	document.addEventListener("focusin", remember);
	// Safari does not focus a link or a button that is clicked.
	document.addEventListener("click", remember, true);
	// A write redraws the view while its dialog still has the focus.
	document.addEventListener("close", restore, true);
	new MutationObserver(restore).observe(root,
		{subtree: true, childList: true, attributeFilter: ["hidden"]});
}
