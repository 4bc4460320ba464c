/**
 * What a browser with JavaScript adds to a mailbox: frames as high as the mail in them, and days as the clock on the wall has them.
 * Everything works without it.
 */
const language = document.documentElement.lang;
const words = (options) => new Intl.DateTimeFormat(language === 'en' ? 'en-GB' : language, options);

/** As mailbox/texts.ts, for this place. */
function formatRelativeDay(date, now) {
  const midnight = (one) => new Date(one.getFullYear(), one.getMonth(), one.getDate());
  const days = Math.round((midnight(now) - midnight(date)) / 86_400_000);
  if (days === 0) return words({ hour: '2-digit', minute: '2-digit' }).format(date);
  if (days === 1) return new Intl.RelativeTimeFormat(language, { numeric: 'auto' }).format(-1, 'day');
  if (days > 1 && days < 7) return words({ weekday: 'long' }).format(date);
  const year = date.getFullYear() === now.getFullYear() ? {} : { year: 'numeric' };
  return words({ day: 'numeric', month: 'long', ...year }).format(date);
}
for (const time of document.querySelectorAll('time[data-day]'))
  time.textContent = formatRelativeDay(new Date(time.dateTime), new Date());

const HEIGHT_MAX = 60_000;
/** Of a mail whose text hangs in its window and so has no height. */
const HANGING = { below: 24, height: 400 };
/** The mail in a frame runs no script; this page asks how high it is. */
function fit(frame) {
  const inner = frame.contentDocument?.documentElement;
  if (!inner) return;
  // What is as high as its window would grow with it.
  frame.style.height = '0';
  const measured = Number(inner.scrollHeight) || 0;
  const height = measured < HANGING.below ? HANGING.height : measured;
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
  if (innerWidth === width) return; // A phone hides its address bar.
  width = innerWidth;
  for (const frame of frames) fit(frame);
});
