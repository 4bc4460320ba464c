/** Fields of a form in memory: one text may be long, and nothing else is, however many there are. */
const CHARS_MAX = 2_000; // An address, a subject, a token.

export function keepField(fields: URLSearchParams, name: string, value: string): void {
  if (name === 'message' && fields.has(name)) return;
  fields.append(name, name === 'message' ? value : value.slice(0, CHARS_MAX));
}
