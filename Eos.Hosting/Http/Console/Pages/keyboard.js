// Shortens the way through lists for keyboard users.

const CONTROLS = "a[href], button, input";

/** @param {Element | null | undefined} parent */
const controlsIn = (parent) =>
    /** @type {HTMLElement[]} */ (Array.from(parent?.querySelectorAll(CONTROLS) ?? [])).filter(
        (control) => control.offsetParent !== null,
    );

/** @param {KeyboardEvent} event The up and down arrows move the focus to the same control of the adjacent row. */
export function moveBetweenRows(event) {
    const target = /** @type {HTMLElement} */ (event.target);
    const cell = target.closest("td");
    if (!cell || target.closest("form") || !["ArrowUp", "ArrowDown"].includes(event.key)) return;

    const row = cell.parentElement;
    const next = event.key === "ArrowUp" ? row?.previousElementSibling : row?.nextElementSibling;
    const controls = controlsIn(next?.children[cell.cellIndex]);
    const fromEnd = controlsIn(cell).reverse().indexOf(target);
    const control = controls.at(-1 - fromEnd) ?? controls[0] ?? controlsIn(next)[0];
    if (!control) return;
    event.preventDefault();
    control.focus();
}

export function skipToList() {
    const row = document.querySelector("main tbody tr");
    (controlsIn(row?.querySelector("td.text"))[0] ?? controlsIn(row)[0] ?? document.querySelector("main")).focus();
}
