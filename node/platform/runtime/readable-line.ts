/** Formats a JSON log line for a terminal: `09:30:00 warn  send: deferred host=mx.example.org error="timed out"`. */
import pino from 'pino';

/** Values come from other hosts, and must not control the terminal or forge a line. */
const CONTROL = /[\p{Cc}\p{Cf}\u2028\u2029]/gu;
const BARE_VALUE = /^[^\s"=]+$/;

const escapeControls = (text: string): string =>
  text.replace(CONTROL, (char) => `\\u${char.codePointAt(0)?.toString(16).padStart(4, '0')}`);

const formatValue = (value: unknown): string =>
  typeof value === 'string' && BARE_VALUE.test(value) ? value : JSON.stringify(value);

function parseEntry(line: string): Record<string, unknown> | null {
  try {
    return line.startsWith('{"level":') ? JSON.parse(line) : null;
  } catch {
    return null; // Cut off by a crash.
  }
}

/** Any other line, such as a stack trace, is returned unchanged. Both include the line break. */
export function formatReadableLine(line: string): string {
  const entry = parseEntry(line);
  if (entry === null) return line;
  const { level, time, name, process: processName, msg = '', ...fields } = entry;
  const timeOfDay = new Date(String(time)).toTimeString().slice(0, 8);
  const label = pino.levels.labels[Number(level)] ?? String(level);
  // The supervisor uses `process` for the process that a line is about.
  const details = Object.entries({ ...(processName !== name && { process: processName }), ...fields }).map(
    ([key, value]) => ` ${key}=${formatValue(value)}`,
  );
  return `${escapeControls(`${timeOfDay} ${label.padEnd(5)} ${name}: ${msg}${details.join('')}`)}\n`;
}
