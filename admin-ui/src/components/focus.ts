/**
 * Keeps the focus in the page (WCAG 2.2, 2.4.3). A browser drops it when its element goes away or is disabled, and the keyboard
 * starts at the top again. Here it goes back to what opened a dialog, to a button that has done its work, or to what stands
 * in the place of what is gone.
 */

/** These lie over the page; when one is gone, the focus goes back to where it came from. */
const LAYERS = '[role=dialog], [role=menu], .mantine-Notification-root';

interface Place {
  readonly element: HTMLElement;
  readonly layer: Element | null;
  /** From the element upwards: once it is removed, it no longer knows where it was. */
  readonly ancestors: readonly { readonly parent: Element; readonly before: Element | null }[];
}

/** The last place in the page, and in each layer over it. */
let places: Place[] = [];
let isDropped = false;
let usesKeyboard = false;

const isFocusable = (one: Element | null | undefined): one is HTMLElement =>
  one instanceof HTMLElement && one.getClientRects().length > 0 && !one.matches(':disabled');

/** Also to what is no control: Tab goes on from there. */
function moveFocus(element: HTMLElement): void {
  if (element.tabIndex < 0 && !element.hasAttribute('tabindex')) {
    element.tabIndex = -1;
    element.addEventListener('blur', () => document.hasFocus() && element.removeAttribute('tabindex'));
  }
  element.focus({ preventScroll: true });
}

/** Who uses a pointer keeps the view as it is. */
function reveal(element: HTMLElement): void {
  if (usesKeyboard && element.offsetHeight < innerHeight) element.scrollIntoView({ block: 'nearest' });
}

function rememberFocus({ target: element }: FocusEvent): void {
  if (!(element instanceof HTMLElement)) return;
  const ancestors = [];
  for (let one: Element = element; one.parentElement; one = one.parentElement)
    ancestors.push({ parent: one.parentElement, before: one.previousElementSibling });
  const layer = element.closest(LAYERS);
  places = [...places.filter((one) => layer !== null && one.layer !== layer), { element, layer, ancestors }];
  isDropped = false;
  if (layer?.role === 'dialog') reveal(element); // A long one may begin with a field at its end.
}

function findFocusTarget({ element, ancestors }: Place): HTMLElement | undefined {
  const twin = `[aria-label="${CSS.escape(element.ariaLabel ?? '')}"]:not(button)`;
  if (isFocusable(element)) return element;
  const { parent, before } = ancestors.find((one) => isFocusable(one.parent)) ?? {};
  const successor = before ? before.nextElementSibling : parent?.firstElementChild;
  // Not another control: a key that is pressed twice would set it off.
  const area = [successor, parent].filter(isFocusable).find((one) => one === parent || one.tabIndex < 0);
  return [area?.querySelector(`[data-autofocus], ${twin}`), area].find(isFocusable);
}

function restore(): void {
  const focused = document.activeElement;
  if (focused !== document.body && !focused?.matches(':disabled')) return;
  const last = places.at(-1);
  // The operator has left it: by a click beside it, or for the browser's own bar.
  if (!isDropped && isFocusable(last?.element)) return;
  isDropped = true;
  const place = places.findLast(({ layer }) => layer === null || isFocusable(layer));
  if (!place || (place.element.isConnected && place.element.matches('[data-loading]'))) return;
  const target = findFocusTarget(place);
  if (!target) return;
  moveFocus(target);
  reveal(target);
}

/** Once, at the start. */
export function keepFocus(): void {
  document.addEventListener('focusin', rememberFocus);
  for (const type of ['keydown', 'pointerdown'])
    addEventListener(
      type,
      () => {
        usesKeyboard = type === 'keydown';
      },
      true,
    );
  new MutationObserver(restore).observe(document.body, {
    subtree: true,
    childList: true,
    attributeFilter: ['disabled', 'data-loading'],
  });
}

/** The `ref` of a page's heading, so that it is read out. A page that was just loaded begins at its top, with the skip link. */
export function focusHeading(heading: HTMLElement | null): void {
  if (heading && places.length > 0) moveFocus(heading);
}
