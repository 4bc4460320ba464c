/**
 * Describes a change for its approver, as labelled fields. The text is stored in the event log, so secrets and files are
 * replaced; they are recognised by the names of their fields.
 *
 *       Domain: example.org
 *     - Policy › Delivery: sender
 *     + Policy › Delivery: messenger
 *     + Policy › Hosts:
 *     +   Host: mx.example.org
 *     +   TLS: none
 *
 * The admin UI parses these lines, and translates them by their English text (`change-fields.json` in `locales/`).
 * A label never contains a colon, and nothing contains a line break.
 */
import { hash } from 'node:crypto';
import { diffTextLines } from '#node/admin/audit/line-difference.ts';

export const CHANGE_CHARS_MAX = 300_000; // With the stored input, the request still fits in one event.

/** `commands.password` is the name of a subject command. */
const SECRET_FIELD = /(?:(?<!commands\.)password|passphrase|secret|token|identity|pem|(?<!signing)key)$/i;
const FILE_FIELD = /base64$/i;
const PRIVATE_KEY = /-----BEGIN [A-Z ]*PRIVATE KEY/;
/** In `//name\user@host`, the backslash ends the host as a slash does, so `name` stays visible. */
const URL_CREDENTIALS = /(?<=\/\/)([\w.-]+(?::\d+)?\\)?[^\s/?#@]*@(?:[^\s/\\?#]*@)?/g;
/** Characters with which a value could pass for further lines, or hide a part of itself. */
const INVISIBLE = /[\p{Cc}\p{Cf}\u2028\u2029]/gu;

function maskValue(name: string, value: unknown): unknown {
  if (typeof value === 'number' && /\b(?:from|until)\w*Ms$/.test(name)) return new Date(value).toISOString();
  if (typeof value !== 'string' || value === '') return value;
  if (SECRET_FIELD.test(name) || PRIVATE_KEY.test(value)) return '(hidden)';
  if (!FILE_FIELD.test(name)) return value.replace(URL_CREDENTIALS, '$1***@');
  const bytes = Buffer.from(value, 'base64');
  return `file of ${bytes.length} bytes, SHA-256 ${hash('sha256', bytes)}`;
}

/** Whether the description leaves out a secret or a file. */
export function hasHiddenValues(value: unknown, name = ''): boolean {
  if (typeof value === 'string') return maskValue(name, value) !== value;
  if (typeof value !== 'object' || value === null) return false;
  return Object.entries(value).some(([key, item]) =>
    hasHiddenValues(item, Array.isArray(value) ? name : `${name}.${key}`),
  );
}

const isRecord = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Events and inputs may order the same fields differently. */
const withSortedFields = (value: unknown): unknown =>
  isRecord(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value;

const escapeChar = (char: string): string =>
  char === '\n' ? '\\n' : `\\u{${char.codePointAt(0)?.toString(16)}}`;

/** Abbreviations, and words that the manual calls by another name. */
const LABEL_WORDS = new Map([
  ...'ca dn dns hsm id ip ldap pdf pem sha256 sms smtp tls url'
    .split(' ')
    .map((word) => [word, word.toUpperCase()] as const),
  ...Object.entries({ base64: 'file', deputy: 'delegate', oauth: 'OAuth', ms: '(ms)', mb: '(MB)' }),
]);

const escapeLabel = (name: string): string =>
  name.replace(INVISIBLE, escapeChar).replace(/^\s|:/g, escapeChar);

/** `messengerUrl` becomes `Messenger URL`. A name that is data, such as a domain, is kept. */
function toLabel(name: string): string {
  if (!/^[a-z][a-zA-Z\d ]*$/.test(name)) return escapeLabel(name);
  const words = name
    .replace(/^((?:from|until)\w*)Ms$/, '$1') // Shown as a date.
    .split(/(?<=[a-z\d])(?=[A-Z][a-z])/)
    .map((word) => word.replace(/^[A-Z]/, (first) => first.toLowerCase()));
  const label = words.map((word) => LABEL_WORDS.get(word) ?? word).join(' ');
  return label.charAt(0).toUpperCase() + label.slice(1);
}

function formatScalar(path: string, value: unknown): string {
  if (typeof value === 'boolean') return value ? 'yes' : 'no';
  if (value === '' || typeof value === 'object') return '(none)';
  return String(maskValue(path, value)).replace(INVISIBLE, escapeChar);
}

/** A list repeats its label for each item. The fields of an object are indented below its label. */
function fieldLines(label: string, path: string, value: unknown): string[] {
  if (value === undefined) return [];
  if (Array.isArray(value) && value.length > 0)
    return value.flatMap((item) => fieldLines(label, path, item ?? null));
  const fields = isRecord(value)
    ? Object.entries(withSortedFields(value) as object).flatMap(([name, item]) =>
        fieldLines(toLabel(name), `${path}.${name}`, item),
      )
    : [];
  if (fields.length === 0) return [`${label}: ${formatScalar(path, value)}`];
  return [`${label}:`, ...fields.map((line) => `  ${line}`)];
}

/** The lines of a field that is added (`+`), removed (`-`) or only shown. None if `value` is undefined. */
export const formatMarkedField = (mark: '+' | '-' | ' ', label: string, value: unknown): string[] =>
  fieldLines(escapeLabel(label), '', value).map((line) => `${mark} ${line}`);

/** A field, or one item of a list. */
interface Entry {
  readonly path: string;
  /** Unmasked, so that a change within a hidden value is noticed. For comparison only. */
  readonly comparisonKey: string;
  readonly shown: readonly string[];
}

/** In a comparison, an empty list is the same as none. */
function flattenEntries(
  value: unknown,
  purpose: 'comparison' | 'display',
  names: readonly string[] = [],
): Entry[] {
  if (value === undefined || value === '') return [];
  if (isRecord(value))
    return Object.entries(value).flatMap(([name, item]) => flattenEntries(item, purpose, [...names, name]));
  const path = names.join('.');
  const items = Array.isArray(value) && (purpose === 'comparison' || value.length > 0) ? value : [value];
  return items.map((item) => ({
    path,
    comparisonKey: JSON.stringify([path, item], (_, part) => withSortedFields(part)),
    shown: fieldLines(names.map(toLabel).join(' › '), path, item),
  }));
}

function diffFields(before: object, after: object) {
  const fields = Object.entries(after);
  const compared = Object.fromEntries(fields.filter(([name]) => name in before));
  const context = Object.fromEntries(fields.filter(([name]) => !(name in before)));
  const previous = flattenEntries(before, 'comparison');
  const current = flattenEntries(compared, 'comparison');
  const lines = new Map([...previous, ...current].map((line) => [line.comparisonKey, line]));
  // The order of list items matters, but the order of fields does not.
  const toSortedText = (side: readonly Entry[]): string =>
    side
      .toSorted((a, b) => a.path.localeCompare(b.path, 'en'))
      .map(({ comparisonKey }) => comparisonKey)
      .join('\n');
  const changes = diffTextLines(toSortedText(previous), toSortedText(current));
  return {
    context: flattenEntries(context, 'display'),
    changes: changes.map(({ kind, text }) => ({ kind, ...lines.get(text)! })),
  };
}

/** Fields that `before` has are compared with it; the others are listed as they are. */
export function describeChange(before: object, after: object): string {
  const { context, changes } = diffFields(before, after);
  return [
    ...context.flatMap(({ shown }) => shown.map((line) => `  ${line}`)),
    ...changes.flatMap(({ kind, shown }) => shown.map((line) => `${kind === 'added' ? '+' : '-'} ${line}`)),
  ].join('\n');
}

/** The dotted paths at which the fields of `before` differ. */
export const changedPaths = (before: object, after: object): string[] =>
  diffFields(before, after).changes.map(({ path }) => path);
