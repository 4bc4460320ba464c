/** Scripts that run in the page to detect keyboard focus defects (WCAG 2.2: 2.1.1, 2.4.7, 2.4.11). */

const NAME_OF = `((one) => one.tagName.toLowerCase() + ' "' +
  (one.ariaLabel ?? one.labels?.[0]?.textContent ?? one.textContent).slice(0, 50) + '"')`;

/**
 * Evaluates to an empty string if the focus is visible. A field's focus ring is on its frame, and a switch's is on its
 * visible proxy.
 */
export const FOCUS_FAULT = `(() => {
  const focused = document.activeElement;
  if (focused === document.body) return 'nothing has the focus';
  const name = ${NAME_OF}(focused);
  const ringed = [focused, focused.nextElementSibling, focused.closest('.mantine-Input-input')].find((one) => {
    const style = one && getComputedStyle(one);
    return style && style.outlineStyle !== 'none' && style.opacity !== '0' && one.getBoundingClientRect().width > 1;
  });
  if (!ringed && focused.matches('h1[tabindex="-1"]')) return ''; // Not a control, and not a Tab stop.
  if (!ringed) return name + ' has no ring';
  const [box] = ringed.getClientRects();
  const reach = parseFloat(getComputedStyle(ringed).outlineOffset) + 1;
  for (let around = ringed.parentElement; around !== document.body; around = around.parentElement) {
    if (getComputedStyle(around).overflowX === 'visible') continue;
    const edge = around.getBoundingClientRect();
    if (box.left - reach < edge.left && box.right + reach > edge.right) return name + ' has its ring cut off';
  }
  const middle = (from, to, most) => (Math.max(from, 0) + Math.min(to, most)) / 2;
  const above = document.elementFromPoint(middle(box.left, box.right, innerWidth), middle(box.top, box.bottom, innerHeight));
  const isSeen = above && box.right > 0 && box.bottom > 0 && (ringed.parentElement.contains(above) || above.contains(ringed));
  return isSeen ? '' : name + ' is hidden';
})()`;

/** Starts recording each Tab stop and its defect in `stops`. */
export const NOTE_STOPS = `window.stops = new Map();
  addEventListener('keyup', ({ key }) => key === 'Tab' && stops.set(document.activeElement, ${FOCUS_FAULT}), true)`;

/** Everything that a pointer can operate or scroll in the open dialog, or else in the page. */
export const CONTROLS = `[...(document.querySelector('[role=dialog]') ?? document.querySelector('main')).querySelectorAll('*')]
  .filter((one) => {
    if (!one.checkVisibility({ visibilityProperty: true }) || one.matches(':disabled')) return false;
    if (one.matches('[role=tab][aria-selected=false], [type=radio]:not(:checked), .mantine-NumberInput-control')) return false; // By the arrow keys.
    if (one.matches('a[href], button, input, select, textarea, summary')) return !one.matches('.mantine-Pill-remove'); // By Backspace.
    if (one.closest('a, button, label, summary, [aria-hidden=true]') || one.querySelector('a, button, label, input, select, textarea')) return false;
    const { cursor, overflowX, overflowY } = getComputedStyle(one);
    const scrolls = (overflow, more) => more > 1 && ['auto', 'scroll'].includes(overflow);
    return (cursor === 'pointer' && getComputedStyle(one.parentElement).cursor !== 'pointer') ||
      scrolls(overflowX, one.scrollWidth - one.clientWidth) || scrolls(overflowY, one.scrollHeight - one.clientHeight);
  })`;

/** Evaluate this after a full Tab cycle that started with `controls`. */
export const ROUND_FAULTS = `[
  ...[...stops].filter(([one, fault]) => fault && one !== document.body).map(([, fault]) => fault),
  ...controls.filter((one) => one.isConnected && !one.disabled && !stops.has(one)).map((one) => ${NAME_OF}(one) + ' is not reached'),
]`;
