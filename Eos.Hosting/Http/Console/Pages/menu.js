// A menu of actions that opens below its button. It lives outside the page's lists, which redraw at any time.
import { h } from "./dom.js";

const MARGIN = 8;

/**
 * Returns a button that opens a menu.
 * @param {string} label The name of the button for screen readers.
 * @param {() => unknown[]} items Returns the buttons and links.
 */
export function menuButton(label, items) {
    /** @param {MouseEvent} event */
    const onclick = (event) => openMenu(/** @type {HTMLElement} */ (event.currentTarget), items());
    return h("button.more", { type: "button", "aria-label": label, "aria-haspopup": "true", onclick }, "⋯");
}

/** @param {HTMLElement} button @param {unknown[]} items */
function openMenu(button, items) {
    const menu = h("div.menu", { popover: "auto" }, items);
    menu.addEventListener("toggle", () => menu.matches(":popover-open") || menu.remove());
    // The menu closes before an item acts, so that a dialog returns the focus to the button.
    menu.addEventListener("click", () => menu.hidePopover(), { capture: true });
    menu.addEventListener("keydown", (/** @type {KeyboardEvent} */ event) => {
        const choices = [...menu.children];
        const index = choices.indexOf(document.activeElement);
        /** @type {Record<string, number>} */
        const targets = { ArrowDown: (index + 1) % choices.length, ArrowUp: index - 1, Home: 0, End: -1 };
        if (!(event.key in targets)) return;
        event.preventDefault();
        choices.at(targets[event.key])?.focus();
    });
    document.body.append(menu);
    menu.showPopover();

    const { right, bottom } = button.getBoundingClientRect();
    menu.style.left = `${scrollX + Math.max(MARGIN, right - menu.offsetWidth)}px`;
    menu.style.top = `${scrollY + Math.max(MARGIN, Math.min(bottom, innerHeight - menu.offsetHeight - MARGIN))}px`;
    menu.querySelector("a, button")?.focus({ preventScroll: true });
}
