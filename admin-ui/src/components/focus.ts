/**
 * Keeps the focus in the page (WCAG 2.2, 2.4.3). Browsers drop the focus when its element is removed or disabled, which
 * sends keyboard users back to the top. This module restores it to the control that opened a dialog, to a button whose
 * action has finished, or to whatever replaced the removed element.
 */

/** Overlays. When one closes, the focus returns to where it came from. */
const OVERLAY_SELECTOR = '[role=dialog], [role=menu], .mantine-Notification-root';

interface FocusRecord {
  readonly element: HTMLElement;
  readonly overlay: Element | null;
  /** Innermost first. Recorded because a removed element no longer knows its position. */
  readonly ancestors: readonly { readonly parent: Element; readonly previousSibling: Element | null }[];
}

/** The last focused element in the page and in each overlay. */
let records: FocusRecord[] = [];
let isFocusLost = false;
let usesKeyboard = false;

const isFocusable = (element: Element | null | undefined): element is HTMLElement =>
  element instanceof HTMLElement && element.getClientRects().length > 0 && !element.matches(':disabled');

/** Can also focus an element that is not a control, so that Tab continues from there. */
function moveFocus(element: HTMLElement): void {
  if (element.tabIndex < 0 && !element.hasAttribute('tabindex')) {
    element.tabIndex = -1;
    element.addEventListener('blur', () => {
      if (document.hasFocus()) element.removeAttribute('tabindex');
    });
  }
  element.focus({ preventScroll: true });
}

/** Scrolls only for keyboard users. */
function scrollIntoView(element: HTMLElement): void {
  if (usesKeyboard && element.offsetHeight < innerHeight) element.scrollIntoView({ block: 'nearest' });
}

function rememberFocus({ target: element }: FocusEvent): void {
  if (!(element instanceof HTMLElement)) return;
  const ancestors = [];
  for (let node: Element = element; node.parentElement; node = node.parentElement)
    ancestors.push({ parent: node.parentElement, previousSibling: node.previousElementSibling });
  const overlay = element.closest(OVERLAY_SELECTOR);
  records = [
    ...records.filter((record) => overlay !== null && record.overlay !== overlay),
    { element, overlay, ancestors },
  ];
  isFocusLost = false;
  if (overlay?.role === 'dialog') scrollIntoView(element); // A long dialog may open with the focus on a field near its end.
}

function findFocusTarget({ element, ancestors }: FocusRecord): HTMLElement | undefined {
  const sameLabel = `[aria-label="${CSS.escape(element.ariaLabel ?? '')}"]:not(button)`;
  if (isFocusable(element)) return element;
  const { parent, previousSibling } = ancestors.find((ancestor) => isFocusable(ancestor.parent)) ?? {};
  const successor = previousSibling ? previousSibling.nextElementSibling : parent?.firstElementChild;
  // Never another control, which a repeated key press would activate.
  const area = [successor, parent]
    .filter(isFocusable)
    .find((candidate) => candidate === parent || candidate.tabIndex < 0);
  return [area?.querySelector(`[data-autofocus], ${sameLabel}`), area].find(isFocusable);
}

function restoreFocus(): void {
  const focused = document.activeElement;
  if (focused !== document.body && !focused?.matches(':disabled')) return;
  const last = records.at(-1);
  // The user moved the focus away deliberately, by clicking elsewhere or going to the address bar.
  if (!isFocusLost && isFocusable(last?.element)) return;
  isFocusLost = true;
  const record = records.findLast(({ overlay }) => overlay === null || isFocusable(overlay));
  if (!record || (record.element.isConnected && record.element.matches('[data-loading]'))) return;
  const target = findFocusTarget(record);
  if (!target) return;
  moveFocus(target);
  scrollIntoView(target);
}

function rememberInputDevice({ type }: Event): void {
  usesKeyboard = type === 'keydown';
}

/** Call once at start-up. */
export function installFocusRestoration(): void {
  document.addEventListener('focusin', rememberFocus);
  for (const type of ['keydown', 'pointerdown']) addEventListener(type, rememberInputDevice, true);
  new MutationObserver(restoreFocus).observe(document.body, {
    subtree: true,
    childList: true,
    attributeFilter: ['disabled', 'data-loading'],
  });
}

/**
 * Use as the `ref` of a page's heading, so that screen readers announce it. A freshly loaded page starts at the skip
 * link instead, and a control beside the heading that switches the view keeps the focus.
 */
export function focusHeading(heading: HTMLElement | null): void {
  if (!heading || heading.parentElement?.contains(document.activeElement)) return;
  if (records.length > 0) moveFocus(heading);
}
