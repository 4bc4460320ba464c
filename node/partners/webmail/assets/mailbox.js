/**
 * Progressive enhancement for the mailbox: fits frames to their content and shows dates in the local time zone.
 * Everything works without this script.
 */
const language = document.documentElement.lang;
const dateFormat = (options) => new Intl.DateTimeFormat(language === 'en' ? 'en-GB' : language, options);

/** Like the function in mailbox/texts.ts, but in the local time zone. */
function formatRelativeDay(date, now) {
  const midnight = (one) => new Date(one.getFullYear(), one.getMonth(), one.getDate());
  const days = Math.round((midnight(now) - midnight(date)) / 86_400_000);
  if (days === 0) return dateFormat({ hour: '2-digit', minute: '2-digit' }).format(date);
  if (days === 1) return new Intl.RelativeTimeFormat(language, { numeric: 'auto' }).format(-1, 'day');
  if (days > 1 && days < 7) return dateFormat({ weekday: 'long' }).format(date);
  const year = date.getFullYear() === now.getFullYear() ? {} : { year: 'numeric' };
  return dateFormat({ day: 'numeric', month: 'long', ...year }).format(date);
}
for (const time of document.querySelectorAll('time[data-day]'))
  time.textContent = formatRelativeDay(new Date(time.dateTime), new Date());

const HEIGHT_MAX = 60_000;
/** The height to use if the content is positioned out of the flow and so measures almost nothing. */
const FALLBACK = { below: 24, height: 400 };
/** A frame cannot run scripts, so this page measures its content. */
function fit(frame) {
  const inner = frame.contentDocument?.documentElement;
  if (!inner) return;
  // Collapse the frame first, or content sized to the viewport would grow with it.
  frame.style.height = '0';
  const measured = Number(inner.scrollHeight) || 0;
  const height = measured < FALLBACK.below ? FALLBACK.height : measured;
  const bar = frame.offsetHeight - frame.clientHeight + (inner.scrollWidth > inner.clientWidth ? 18 : 0);
  frame.style.height = `${Math.min(HEIGHT_MAX, height + bar)}px`;
}
const frames = [...document.querySelectorAll('iframe.foreign')];
for (const frame of frames) {
  frame.addEventListener('load', () => fit(frame));
  if (frame.contentDocument?.readyState === 'complete') fit(frame);
}
let width = innerWidth;
addEventListener('resize', () => {
  if (innerWidth === width) return; // Only the height changed, as when a phone hides its address bar.
  width = innerWidth;
  for (const frame of frames) fit(frame);
});
